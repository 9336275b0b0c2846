import type { CallReport, Instant, RecordedCall, TaskHistoryStore } from '@celeriac/core'

export interface Purge {
  readonly queue: string
  readonly at: Instant
}

const callsAtOnce = 500

/**
 * Ends the calls that waited in a queue when it was purged. A worker may have fetched one just before, and its report then
 * replaces this end. Only Redis also drops delayed calls. Returns how many calls it marked.
 */
export async function markPurgedCalls(
  history: Pick<TaskHistoryStore, 'listCalls' | 'recordCalls'>,
  { queue, at }: Purge,
  dropsDelayed: boolean,
): Promise<number> {
  // The worker of a retrying call may be that of an earlier attempt. A purge also deletes the durable calls that wait.
  const wasInQueue = ({ state, worker, eta, finishedAt, waitsUntil }: RecordedCall): boolean =>
    finishedAt === null &&
    (waitsUntil !== undefined ||
      ((worker === null || state === 'retrying') && (dropsDelayed || (eta ?? 0) <= at)))
  const filter = { queue, states: ['waiting', 'retrying'], until: at + 1, limit: callsAtOnce } as const
  let marked = 0
  let cursor: string | null = null
  do {
    const page = await history.listCalls({ ...filter, ...(cursor !== null && { cursor }) })
    const recorded = await history.recordCalls(
      page.items.filter(wasInQueue).map(({ taskId, source, state }): CallReport => ({
        taskId,
        source,
        at,
        state: 'revoked',
        reason: 'purged',
        inferredFrom: state,
      })),
    )
    marked += recorded.length
    cursor = page.cursor
  } while (cursor !== null)
  return marked
}
