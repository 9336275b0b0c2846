import type { CallReport, Instant, RecordedCall, TaskHistoryStore } from '@celeriac/core'

export interface Purge {
  readonly queue: string
  readonly at: Instant
  readonly dropsDelayed?: boolean
  /** How many more calls it may mark. It is finite unless the purge has reached the limit store too. */
  left?: number
}

const callsAtOnce = 500

/**
 * Ends the calls that waited in a queue when it was purged. A worker may have fetched one just before, and its report then
 * replaces this end. Calls leave a queue for the limit store oldest first, so a purge that has missed that store marks
 * only the newest. Returns how many calls it marked.
 */
export async function markPurgedCalls(
  history: Pick<TaskHistoryStore, 'listCalls' | 'recordCalls'>,
  purge: Purge,
  isRedis: boolean,
): Promise<number> {
  const { queue, at } = purge
  const dropsDelayed = isRedis || purge.dropsDelayed === true
  purge.left ??= Infinity
  // The worker of a retrying call may be that of an earlier attempt. A purge also deletes the durable calls that wait.
  const wasInQueue = ({ state, worker, eta, finishedAt, waitsUntil }: RecordedCall): boolean =>
    finishedAt === null &&
    (waitsUntil === undefined
      ? (worker === null || state === 'retrying') && (dropsDelayed || (eta ?? 0) <= at)
      : purge.left === Infinity)
  const filter = { queue, states: ['waiting', 'retrying'], until: at + 1, limit: callsAtOnce } as const
  let marked = 0
  let cursor: string | null = null
  do {
    const page = await history.listCalls({ ...filter, ...(cursor !== null && { cursor }) })
    const recorded = await history.recordCalls(
      page.items
        .filter(wasInQueue)
        .slice(0, purge.left)
        .map(({ taskId, source, state }): CallReport => ({
          taskId,
          source,
          at,
          state: 'revoked',
          reason: 'purged',
          inferredFrom: state,
        })),
    )
    marked += recorded.length
    purge.left -= recorded.length
    cursor = page.cursor
  } while (cursor !== null && purge.left > 0)
  return marked
}
