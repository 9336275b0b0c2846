import type { DagGridView, ChangedRunsView, ChangedRunView } from '@celeriac/contracts/http'
import { mergeOperatorLists, stateOfGridLetter, type OperatorTaskState } from '@celeriac/core'
import type { Io } from '../io.ts'
import { durationText, localTime } from './duration.ts'
import { oneLine } from './legible.ts'
import { stateColumn, stateSign, stateStyle } from './state-style.ts'
import { describeLaterWrites } from './plan-table.ts'
import { renderTable } from './table.ts'

type Run = DagGridView['items'][number]

/** Up to this many operators get a sign each in the line of a run. */
const mostSigns = 60

const dueColumn = () => ({
  title: `due (${Intl.DateTimeFormat().resolvedOptions().timeZone})`,
  value: ({ at }: { readonly at: string | null }) => localTime(at),
})

/** Without colour, the usual sign of `upstream_failed` cannot be told from a failure. */
const cellSign = (state: OperatorTaskState): string => (state === 'upstream_failed' ? '↑' : stateSign(state))

/** One line per run, so that each has room for its id. The signs are in the order of the list above them. */
export function gridLines({ versions, items, next_cursor: cursor }: DagGridView, io: Io): string[] {
  if (items.length === 0) return ['no runs']
  const operators = mergeOperatorLists(versions.map((each) => each.operators))
  const idsOf = (run: Run): readonly string[] =>
    versions.find(({ version }) => version === run.dag_version)?.operators ?? []
  const signsOf = (run: Run, isPainted: boolean): string =>
    operators
      .map((id) => stateOfGridLetter(run.cells?.states[idsOf(run).indexOf(id)]))
      .map((state) => {
        if (state === undefined) return '_'
        return isPainted ? io.paint(stateStyle(state), cellSign(state)) : cellSign(state)
      })
      .join('')
  const notesOf = (run: Run): string => {
    const failed = idsOf(run).filter(
      (_id, ordinal) => stateOfGridLetter(run.cells?.states[ordinal]) === 'failed',
    )
    const marks = [run.is_draft && 'trial', run.is_partial && 'partial', run.superseded_by && 'superseded']
    return [...marks, failed.length > 0 && `failed: ${failed.join(', ')}`].filter(Boolean).join('; ')
  }
  const signs = {
    title: 'operators',
    value: (run: Run) => signsOf(run, false),
    paint: (text: string, run: Run) => text.replace(signsOf(run, false), signsOf(run, true)),
  }
  const hasSigns = operators.length <= mostSigns
  const table = renderTable<Run>(
    [
      dueColumn(),
      stateColumn(io),
      ...(hasSigns ? [signs] : []),
      {
        title: 'took',
        align: 'right',
        value: ({ duration_ms: ms }) => (ms === null ? '' : durationText(ms)),
      },
      { title: 'version', align: 'right', value: (run) => String(run.dag_version) },
      { title: 'run', value: ({ id }) => id, shrinksTo: 14 },
      { title: 'notes', value: notesOf, shrinksTo: 12 },
    ],
    items,
    io,
  )
  return [
    ...(hasSigns ? [oneLine(`operators: ${operators.join(', ')}`), ''] : []),
    table,
    ...(cursor === null ? [] : [`older runs: --cursor ${cursor}`]),
  ]
}

const reasons: Record<NonNullable<ChangedRunView['reason']>, string> = {
  open: 'it has not finished',
  finished: 'it has finished',
  succeeded: 'nothing in it failed',
  cancelling: 'it is being cancelled',
  superseded: 'a later run covers its due time',
  not_replaceable: 'a trial, partial or child run cannot move to the newest version',
  time_limit: 'the request ran out of time; repeat the command',
}

const valuesText = ({ parameters = {} }: ChangedRunView): string =>
  Object.entries(parameters)
    .map(([name, value]) => `${name}=${typeof value === 'string' ? value : JSON.stringify(value)}`)
    .join(' ')

const aboutReplacements =
  'a replacement runs the whole DAG on the current data sets, keeps the trigger of its run, and starts its followers'

export function runChangeLines({ items, dry_run: isPlan }: ChangedRunsView, io: Io): string[] {
  if (items.length === 0) return ['no runs match']
  const noteOf = ({ reason, error, other_run_id: other }: ChangedRunView): string =>
    [error?.message ?? (reason && reasons[reason]), other].filter(Boolean).join(': ')
  const hasOtherValues = new Set(items.map(valuesText)).size > 1
  const table = renderTable<ChangedRunView>(
    [
      dueColumn(),
      { title: 'run', value: ({ run_id: id }) => id, shrinksTo: 14 },
      ...(hasOtherValues ? [{ title: 'values', value: valuesText, shrinksTo: 16 }] : []),
      { title: 'outcome', value: ({ outcome }) => outcome },
      { title: 'note', value: noteOf, shrinksTo: 20 },
    ],
    items,
    io,
  )
  const counts = [...new Set(items.map(({ outcome }) => outcome))].map(
    (outcome) => `${items.filter((item) => item.outcome === outcome).length} ${outcome}`,
  )
  const notes = isPlan && items.some(({ outcome }) => outcome === 'replaced') ? [aboutReplacements] : []
  const warnings = items.flatMap(({ at, effects = [] }) =>
    describeLaterWrites(effects).map((each) => oneLine(`warning: for ${at}, ${each}`)),
  )
  return [table, ...warnings, ...notes, `${isPlan ? 'plan (nothing was changed): ' : ''}${counts.join(', ')}`]
}
