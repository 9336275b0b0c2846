/** Compares the tables of a scheduled run with those of its earlier runs. */
import type { Instant } from '../encoding/json.ts'
import {
  describeUnchanged,
  findUnchangedInputs,
  recordRead,
  type ChangeHistory,
  type SourceContent,
} from './unchanged-inputs.ts'
import {
  addDayRange,
  findDeviations,
  significantRows,
  toDayRange,
  type DayRange,
  type Deviation,
  type TableFigures,
} from './usual-ranges.ts'

export interface ObservedTable extends TableFigures {
  readonly operatorId: string
  readonly port: string
  /** A hash of the operator and all that feed it. The table's history restarts when it changes. */
  readonly definition: string
  /** The ids of the operators that feed it, directly or not. */
  readonly upstream: readonly string[]
  readonly source?: SourceContent | undefined
}

export interface ObservedRun {
  /** The key under which the run's verdicts are acknowledged. */
  readonly key: string
  readonly at: Instant
  readonly tables: readonly ObservedTable[]
  /** Whether it also has sources whose content is not compared. */
  readonly hasOtherSources: boolean
}

interface TableHistory extends Pick<ObservedTable, 'operatorId' | 'port' | 'definition'> {
  readonly days: readonly DayRange[]
  readonly columns: readonly string[]
  /** Flagged runs stay out of `days`, where they would hide the next fault. */
  readonly flagged: readonly { readonly key: string; readonly range: DayRange }[]
  readonly flaggedInRow: number
  readonly changes?: ChangeHistory | undefined
}

/** The stored summary of a schedule's earlier runs. */
export interface OutputHistory {
  /** When the latest of them was created. */
  readonly at: Instant
  readonly tables: readonly TableHistory[]
}

export interface RunComparison {
  readonly history: OutputHistory
  readonly verdicts: readonly (Deviation & { readonly operatorId: string })[]
}

export const mostComparedTables = 50
const mostVerdictsPerTable = 5
const keptFlaggedRuns = 10
const runsUntilNormal = 3
const dayMs = 86_400_000

const isSameOutput = (a: TableHistory, b: ObservedTable): boolean =>
  a.operatorId === b.operatorId && a.port === b.port

function acceptFlagged(history: TableHistory, keys: ReadonlySet<string>): TableHistory {
  const accepted = history.flagged.filter(({ key }) => keys.has(key))
  return {
    ...history,
    days: accepted.reduce((days, { range }) => addDayRange(days, range), history.days),
    flagged: history.flagged.filter(({ key }) => !keys.has(key)),
  }
}

function findTableHistory(history: OutputHistory | null, table: ObservedTable): TableHistory {
  const { operatorId, port, definition } = table
  const found = history?.tables.find((each) => isSameOutput(each, table) && each.definition === definition)
  return found ?? { operatorId, port, definition, days: [], columns: [], flagged: [], flaggedInRow: 0 }
}

function recordTable(
  history: TableHistory,
  table: ObservedTable,
  run: ObservedRun,
  isFlagged: boolean,
): TableHistory {
  const range = toDayRange(Math.floor(run.at / dayMs), table)
  if (!isFlagged) {
    const hasShares = table.rows >= significantRows && table.columns.length > 0
    const columns = hasShares ? table.columns.map(({ name }) => name) : history.columns
    return { ...history, columns, days: addDayRange(history.days, range), flaggedInRow: 0 }
  }
  const flagged = [...history.flagged, { key: run.key, range }].slice(-keptFlaggedRuns)
  const flaggedInRow = history.flaggedInRow + 1
  if (flaggedInRow < runsUntilNormal) return { ...history, flagged, flaggedInRow }
  const keys = new Set(flagged.slice(-runsUntilNormal).map(({ key }) => key))
  return acceptFlagged({ ...history, flagged, flaggedInRow: 0 }, keys)
}

/** `acknowledged` has the keys of the flagged runs that somebody has accepted. */
export function compareRun(
  history: OutputHistory | null,
  run: ObservedRun,
  acknowledged: ReadonlySet<string>,
): RunComparison {
  const compared = run.tables.map((table) => {
    const earlier = acceptFlagged(findTableHistory(history, table), acknowledged)
    const deviations = findDeviations(table, earlier.days, earlier.columns)
    const changes = table.source && recordRead(earlier.changes, table.source, run.at)
    return {
      table,
      deviations,
      next: { ...recordTable(earlier, table, run, deviations.length > 0), changes },
    }
  })
  const deviating = compared.flatMap(({ table: { operatorId, upstream }, deviations }) => {
    // A change is reported only where it begins, so it needs silencing in one place.
    const inherited = compared.flatMap((each) =>
      upstream.includes(each.table.operatorId) ? each.deviations : [],
    )
    return deviations
      .filter(({ code, column }) => !inherited.some((each) => each.code === code && each.column === column))
      .slice(0, mostVerdictsPerTable)
      .map((deviation) => ({ ...deviation, operatorId }))
  })
  const inputs = compared.flatMap(({ table: { operatorId, rows, source }, next: { changes } }) =>
    source && changes ? { operatorId, rows, source, changes } : [],
  )
  const unchanged = findUnchangedInputs(inputs, run.hasOtherSources).map(
    (input) =>
      ({ operatorId: input.operatorId, code: 'input_unchanged', message: describeUnchanged(input) }) as const,
  )
  // A condition may have skipped an operator in this run only.
  const absent =
    history?.tables.filter((each) => !run.tables.some((table) => isSameOutput(each, table))) ?? []
  const tables = [...compared.map(({ next }) => next), ...absent].slice(0, mostComparedTables)
  return { history: { at: run.at, tables }, verdicts: [...deviating, ...unchanged] }
}
