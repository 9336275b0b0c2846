/** Reads the batches of the history queue. */
import { decodeHistoryBatch, type HistoryRecord } from '@celeriac/contracts'
import type { CallReport, CallSteps, Delivery } from '@celeriac/core'
import type { DecodedHistory } from './recorder-buffer.ts'

/** @throws AppError BROKER_MESSAGE_MALFORMED */
export function readRecords(delivery: Delivery): DecodedHistory {
  const {
    id: batchId,
    at,
    worker,
    records,
    counts,
    needs_metrics: needsMetrics = false,
    purged = [],
    purged_delayed: dropsDelayed = false,
    purged_at_most: left = Infinity,
    invalidRecords,
  } = decodeHistoryBatch(delivery)
  return {
    reports: records.map(toReport),
    unrecorded: counts.flatMap(({ name, queue, outcome, unrecorded: count, ...all }) => {
      if (outcome !== 'succeeded' || count === 0) return []
      const meteredMs = needsMetrics ? all.runtime_ms / Math.max(all.count, count) : undefined
      return { batchId, at, name, queue, worker: worker ?? '', count, meteredMs }
    }),
    needsMetrics,
    purges: purged.map((queue) => ({ queue, at, dropsDelayed, left })),
    invalid: invalidRecords,
  }
}

function toReport(record: HistoryRecord): CallReport {
  const { exception_type: type, exception_message: message, traceback } = record
  return {
    taskId: record.id,
    source: 'record',
    attempt: record.retries,
    nesting: record.nesting || undefined,
    state: record.state === 'retried' ? 'retrying' : record.state,
    at: record.at,
    name: record.name || undefined,
    queue: record.queue ?? undefined,
    worker: record.worker ?? undefined,
    sentAt: record.sent_at ?? undefined,
    startedAt: record.started_at ?? undefined,
    runtimeMs: record.runtime_ms ?? undefined,
    eta: record.eta ?? undefined,
    expiresAt: record.expires ?? undefined,
    rootId: record.root_id ?? undefined,
    parentId: record.parent_id ?? undefined,
    groupId: record.group_id ?? undefined,
    args: record.args ?? undefined,
    kwargs: record.kwargs ?? undefined,
    tags: record.tags ?? undefined,
    result: record.result ?? undefined,
    error:
      type || message
        ? { type: type ?? 'Exception', message: message ?? '', traceback: traceback ?? null }
        : undefined,
    reason: record.reason ?? undefined,
    message: record.message ? JSON.stringify(record.message) : (record.message_omitted ?? undefined),
    retryOf: record.retry_of ?? undefined,
    scheduledAt: record.scheduled_at ?? undefined,
    log: record.log ?? undefined,
    steps: record.steps ? toSteps(record.steps) : undefined,
  }
}

const toSteps = ({ at, count, items }: NonNullable<HistoryRecord['steps']>): CallSteps => ({
  at,
  count,
  items: items.map(({ due_at: dueAt, child_ids: childIds, child_count: childCount, ...step }) => ({
    ...step,
    dueAt,
    childIds,
    childCount,
  })),
})
