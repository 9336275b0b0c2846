/** Turns the pages of the server into rows and columns. Cells are decoded only when they are drawn. */
import type { DagGridView, GridCellsView } from '@celeriac/contracts/http'
import { mergeOperatorLists, stateOfGridLetter, type OperatorTaskState } from '@celeriac/core'

export type GridRun = DagGridView['items'][number]

export type GridCell = Omit<GridCellsView['details'][number], 'ordinal'> & {
  readonly state: OperatorTaskState
  readonly durationMs: number | null
}

export interface GridModel {
  /** The earliest due time first. */
  readonly runs: readonly GridRun[]
  readonly operators: readonly string[]
  /** Null if the version of the run does not have the operator. */
  readonly cellOf: (run: GridRun, operator: string) => GridCell | null
  readonly isInNewest: (operator: string) => boolean
  /** The median and the longest duration among the runs in which the operator did its work. */
  readonly durationsOf: (operator: string) => { readonly medianMs: number | null; readonly longestMs: number }
}

export function buildGrid(pages: readonly Pick<DagGridView, 'dag' | 'versions' | 'items'>[]): GridModel {
  const versions = new Map(
    pages.flatMap((page) => page.versions.map((each) => [each.version, each.operators])),
  )
  const ordinals = new Map(
    [...versions].map(([version, ids]) => [version, new Map(ids.map((id, ordinal) => [id, ordinal]))]),
  )
  const runs = pages.flatMap(({ items }) => items).toReversed()
  const cellOf: GridModel['cellOf'] = ({ dag_version: version, cells }, operator) => {
    const ordinal = ordinals.get(version)?.get(operator) ?? -1
    const state = stateOfGridLetter(cells?.states[ordinal])
    if (state === undefined || cells === undefined) return null
    const details = cells.details.find((each) => each.ordinal === ordinal)
    return { ...details, state, durationMs: cells.durations_ms[ordinal] ?? null }
  }
  const durations = new Map<string, ReturnType<GridModel['durationsOf']>>()
  const measure = (operator: string) => {
    const cells = runs.flatMap((run) => cellOf(run, operator) ?? [])
    const worked = cells
      .flatMap(({ state, reuse, durationMs }) => (state === 'succeeded' && !reuse ? (durationMs ?? []) : []))
      .toSorted((a, b) => a - b)
    const longestMs = Math.max(1, ...cells.map(({ durationMs }) => durationMs ?? 0))
    const measured = { medianMs: worked[worked.length >> 1] ?? null, longestMs }
    durations.set(operator, measured)
    return measured
  }
  return {
    runs,
    operators: mergeOperatorLists([...versions.values()]),
    cellOf,
    isInNewest: (operator) => ordinals.get(pages[0]?.dag.version ?? 0)?.has(operator) === true,
    durationsOf: (operator) => durations.get(operator) ?? measure(operator),
  }
}

/** A failure needs somebody unless a later run has taken over its due time. */
export const needsRerun = ({ state, superseded_by: later, is_draft: isDraft }: GridRun): boolean =>
  state === 'failed' && later === undefined && isDraft === undefined

export interface Band {
  readonly label: string
  readonly start: number
  length: number
}

/** Joins neighbouring columns that have the same label. */
export function joinBands(labels: readonly string[]): Band[] {
  const bands: Band[] = []
  for (const [start, label] of labels.entries()) {
    const last = bands.at(-1)
    if (last?.label === label) last.length += 1
    else bands.push({ label, start, length: 1 })
  }
  return bands
}

const hourMs = 3_600_000

/** A column has room for two digits: the day, the hour or the minute, by how often the DAG runs. A band names the rest. */
export function labelTimes(runs: readonly Pick<GridRun, 'at'>[], language: string, timeZone: string) {
  const times = runs.map(({ at }) => Date.parse(at))
  const gaps = times
    .slice(1)
    .map((at, index) => at - (times[index] ?? at))
    .filter((gap) => gap > 0)
    .toSorted((a, b) => a - b)
  const gap = gaps[gaps.length >> 1] ?? Infinity
  const day = { month: 'short', day: 'numeric' } as const
  const [unit, rest]: ['day' | 'hour' | 'minute', Intl.DateTimeFormatOptions] =
    gap >= 20 * hourMs
      ? ['day', { year: 'numeric', month: 'short' }]
      : gap >= hourMs
        ? ['hour', day]
        : ['minute', { ...day, hour: '2-digit', minute: '2-digit' }]
  const ticks = new Intl.DateTimeFormat('en', {
    day: 'numeric',
    hour: '2-digit',
    minute: '2-digit',
    hourCycle: 'h23',
    timeZone,
  })
  const bands = new Intl.DateTimeFormat(language, { ...rest, hourCycle: 'h23', timeZone })
  const bandOf = (at: number): string =>
    bands
      .formatToParts(at)
      .map(({ type, value }) => (type === 'minute' ? '00' : value))
      .join('')
  const tickOf = (at: number): string =>
    ticks.formatToParts(at).find(({ type }) => type === unit)?.value ?? ''
  return {
    ticks: times.map((at) => (unit === 'minute' ? ':' : '') + tickOf(at)),
    bands: joinBands(times.map(bandOf)),
  }
}
