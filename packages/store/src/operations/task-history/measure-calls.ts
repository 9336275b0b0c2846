import type { CallState, CallStatistics } from '@celeriac/core'
import { sql } from 'drizzle-orm'
import type { Operation } from '../../database.ts'
import { epochMsText } from '../../schema/columns.ts'
import { fromUnrecorded, matchesFilter, searchCalls } from './call-conditions.ts'

/** The calls of one task, interval and state whose run times are within 5 % of each other. */
interface Bin {
  readonly name: string | null
  readonly slot: number
  readonly state: CallState
  readonly calls: number
  readonly longestMs: number | null
  readonly waitMs: number | null
  readonly waits: number | null
}

/** Percentiles come from a logarithmic histogram: exact ones would sort every call. */
export const measureCalls: Operation<'measureCalls'> = async (database, query) => {
  const { since, intervalMs } = query
  const interval = sql`floor((${sql.raw(epochMsText('changed_at'))} - ${since}::float8) / ${intervalMs}::float8)`
  const bins = await searchCalls<Bin>(
    database,
    query,
    sql`select name, state,
        ${interval} as slot,
        floor(ln(runtime_ms + 0.001) * 21) as bin,
        count(*)::float8 as calls, max(runtime_ms) as "longestMs", sum(wait_ms) as "waitMs", count(wait_ms)::float8 as waits
      from task_calls where ${matchesFilter(query)}
      group by name, slot, bin, state
      union all
      select name, 'succeeded', ${interval} as slot, null, sum(calls)::float8, null, null, null
      ${fromUnrecorded(query)}
      group by name, slot
      order by name, slot, bin`,
  )
  const statistics: CallStatistics[] = []
  let start = 0
  for (const [index, { name, slot }] of bins.entries()) {
    const next = bins[index + 1]
    if (next?.name === name && next.slot === slot) continue
    statistics.push({ name, from: since + slot * intervalMs, ...summarizeBins(bins.slice(start, index + 1)) })
    start = index + 1
  }
  return statistics
}

const sum = (bins: readonly Bin[], field: 'calls' | 'waitMs' | 'waits'): number =>
  bins.reduce((total, bin) => total + (bin[field] ?? 0), 0)

function summarizeBins(bins: readonly Bin[]): Omit<CallStatistics, 'name' | 'from'> {
  const counts: Partial<Record<CallState, number>> = {}
  for (const { state, calls } of bins) counts[state] = (counts[state] ?? 0) + calls
  const timed = bins.filter(({ longestMs }) => longestMs !== null)
  const percentile = (share: number): number => {
    let left = share * sum(timed, 'calls')
    return timed.find(({ calls }) => (left -= calls) <= 0)?.longestMs ?? 0
  }
  const max = Math.max(...timed.map(({ longestMs }) => longestMs ?? 0))
  const waits = sum(bins, 'waits')
  return {
    counts,
    runtimeMs: timed.length === 0 ? null : { p50: percentile(0.5), p95: percentile(0.95), max },
    meanWaitMs: waits === 0 ? null : sum(bins, 'waitMs') / waits,
  }
}
