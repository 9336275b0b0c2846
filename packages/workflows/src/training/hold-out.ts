/** How a training request holds rows out: at random, by remainder, by group or by time. */
import type { TrainBody } from '@celeriac/contracts'
import type { DatasetColumn, JsonObject } from '@celeriac/core'
import type { AlgorithmManifest } from '@celeriac/dag'
import { textOf, type TrainingSplit } from './training.ts'
import type { Report } from './training-problems.ts'

export interface HoldOut {
  readonly split: TrainingSplit | null
  readonly group: string | null
  readonly time: string | null
  /** The trainer's parameters. They name the group or time column only if the trainer cuts folds of its own. */
  readonly params: JsonObject
}

/** The group and the time column may be given in the request or among the parameters. They apply to split and folds. */
export function readHoldOut(
  body: TrainBody,
  trainer: AlgorithmManifest | null,
  { report, warn }: { readonly report: Report; readonly warn: Report },
): HoldOut {
  const params = { ...(body.params as JsonObject) }
  const [group = null, time = null] = (['group_col', 'time_col'] as const).map((name) => {
    const asParam = textOf(params[name])
    const column = body[name] ?? asParam
    if (column === null) return null
    if (asParam !== null && asParam !== column)
      report('contradiction', `params.${name}`, `${name} is given twice, with different values`)
    if (Object.hasOwn(trainer?.params.properties ?? {}, name)) params[name] = column
    else delete params[name]
    return column
  })
  if (group !== null && time !== null)
    report('contradiction', 'time_col', 'rows are held out by group or by time, not both; remove one of them')
  const isByTime = time !== null || params['splitting'] === 'time'
  const given = typeof body.split === 'number' ? { test: body.split, seed: 0 } : body.split
  if (given === undefined) return { split: null, group, time, params }
  if ('column' in given) {
    if (given.remainder >= given.modulus)
      report('invalid_value', 'split.remainder', `must be less than the modulus ${given.modulus}`)
    if (isByTime || (group !== null && group !== given.column))
      warn(
        'leakage',
        'split',
        `a split by remainder does not follow ${isByTime ? 'time' : `the groups of ${JSON.stringify(group)}`}, so the metrics may be too optimistic; give a fraction instead`,
      )
    return { split: given, group, time, params }
  }
  if (!isByTime) return { split: { ...given, ...(group !== null && { group }) }, group, time, params }
  // Clients stratify by default, and do not look for a time among the trainer's parameters.
  if (given.stratify !== undefined && body.time_col !== undefined)
    report('contradiction', 'split.stratify', 'the latest rows are held out, so remove stratify')
  return { split: { test: given.test, seed: given.seed, time }, group, time, params }
}

/** Refuses what the split would fail on. Unknown columns are reported elsewhere. */
export function checkHoldOutTypes(
  { split, time }: HoldOut,
  columns: readonly DatasetColumn[],
  report: Report,
): void {
  const byRemainder = columns.find(({ name }) => split !== null && 'column' in split && name === split.column)
  if (byRemainder !== undefined && byRemainder.type !== 'integer')
    report(
      'invalid_value',
      'split.column',
      `a split by remainder needs whole numbers, but ${JSON.stringify(byRemainder.name)} is of type ${byRemainder.type}; to keep rows with the same value together, give a fraction and name the column in group_col (--group-col)`,
    )
  const ordered = columns.find(({ name }) => name === time)
  if (ordered === undefined) return
  const name = JSON.stringify(ordered.name)
  if (ordered.type === 'string')
    report(
      'invalid_value',
      'time_col',
      `${name} is text, not dates or numbers; upload the data set again with date_format`,
    )
  else if ((ordered.nulls ?? 0) > 0)
    report('invalid_value', 'time_col', `${name} has ${ordered.nulls} missing values; every row needs a time`)
}

/** The columns that the split reads. */
export function splitColumns(split: TrainingSplit | null): string[] {
  if (split === null) return []
  const names = 'column' in split ? [split.column] : [split.stratify, split.group, split.time]
  return names.filter((name) => typeof name === 'string')
}
