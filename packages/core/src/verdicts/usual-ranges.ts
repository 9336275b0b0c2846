/** The range of a table's figures on earlier days. `verdict-rates.itest.ts` measures these thresholds. */
import type { VerdictCode } from '../errors/warning-codes.ts'

export interface TableFigures {
  readonly rows: number
  readonly columns: readonly { readonly name: string; readonly nulls: number }[]
  /** Present for a join. */
  readonly matchedShare?: number | undefined
}

/** The extremes of one day's runs. Shares come only from tables with enough rows. */
export interface DayRange {
  readonly day: number
  readonly leastRows: number
  readonly mostRows: number
  readonly leastMatched: number | null
  /** The highest missing share of each column that had gaps. */
  readonly mostMissing: readonly (readonly [column: string, share: number])[]
}

export interface Deviation {
  readonly code: VerdictCode
  readonly message: string
  readonly column?: string
}

const keptDays = 28
const leastDays = 7
/** Smaller differences, and the shares of smaller tables, are mostly chance. */
export const significantRows = 50

export function toDayRange(day: number, { rows, columns, matchedShare }: TableFigures): DayRange {
  const isLarge = rows >= significantRows
  return {
    day,
    leastRows: rows,
    mostRows: rows,
    leastMatched: isLarge ? (matchedShare ?? null) : null,
    mostMissing: columns
      .filter(({ nulls }) => isLarge && nulls > 0)
      .map(({ name, nulls }) => [name, Math.round((nulls / rows) * 1_000) / 1_000]),
  }
}

function mergeRanges(ranges: readonly DayRange[]): Omit<DayRange, 'day'> {
  const missing = new Map<string, number>()
  for (const { mostMissing } of ranges)
    for (const [name, share] of mostMissing) missing.set(name, Math.max(share, missing.get(name) ?? 0))
  const matched = ranges.map(({ leastMatched }) => leastMatched).filter((share) => share !== null)
  return {
    leastRows: Math.min(...ranges.map(({ leastRows }) => leastRows)),
    mostRows: Math.max(...ranges.map(({ mostRows }) => mostRows)),
    leastMatched: matched.length === 0 ? null : Math.min(...matched),
    mostMissing: [...missing],
  }
}

export function addDayRange(days: readonly DayRange[], added: DayRange): readonly DayRange[] {
  const merged = { day: added.day, ...mergeRanges([added, ...days.filter(({ day }) => day === added.day)]) }
  return [...days.filter(({ day }) => day !== added.day), merged]
    .toSorted((a, b) => a.day - b.day)
    .slice(-keptDays)
}

const formatCount = (count: number): string => String(count).replaceAll(/\B(?=(\d{3})+$)/g, ',')
const formatShare = (share: number): string => `${Math.round(share * 100)}%`

/** Only `knownColumns` are compared, because a new column may be sparse by nature. */
export function findDeviations(
  { rows, columns, matchedShare }: TableFigures,
  days: readonly DayRange[],
  knownColumns: readonly string[],
): Deviation[] {
  if (days.length < leastDays) return []
  const { leastRows, mostRows, leastMatched, mostMissing } = mergeRanges(days)
  const found: Deviation[] = []
  const usual = [...new Set([leastRows, mostRows])].map(formatCount).join(' to ')
  const size = `${formatCount(rows)}, where earlier runs had ${usual}`
  if (rows === 0 ? leastRows >= 10 : rows < 0.7 * leastRows && leastRows - rows >= significantRows)
    found.push({
      code: 'fewer_rows',
      message: `far fewer rows than usual: ${size}. Check that the input is complete`,
    })
  if (rows > 1.5 * mostRows && rows - mostRows >= significantRows)
    found.push({ code: 'more_rows', message: `far more rows than usual: ${size}. Check for repeated rows` })
  if (rows < significantRows) return found
  // A fall in matches comes first, because it explains the lost rows or the gaps of its join.
  if (matchedShare !== undefined && leastMatched !== null && leastMatched - matchedShare >= 0.2)
    found.unshift({
      code: 'fewer_matches',
      message: `${formatShare(matchedShare)} of the rows have a match, where earlier runs had at least ${formatShare(leastMatched)}. Check the keys of both tables`,
    })
  const usualShares = new Map([...knownColumns.map((name) => [name, 0] as const), ...mostMissing])
  for (const { name, nulls } of columns) {
    const most = usualShares.get(name)
    if (most !== undefined && nulls / rows - most >= 0.3)
      found.push({
        code: 'column_emptied',
        column: name,
        message: `column ${JSON.stringify(name.slice(0, 200))} is empty in ${formatShare(nulls / rows)} of the rows, where earlier runs had at most ${formatShare(most)}. Check its source`,
      })
  }
  return found
}
