import { rescuesHeader, returnsHeader } from '@celeriac/celery'
import type { LineEntry } from '@celeriac/core'
import { encodeMessage, entryPrefixOf, messageOf, StoredCall } from '../limits/stored-call.ts'
import type { PlainTask } from '../worker/plain/plain-task.ts'
import type { CallJournal } from './call-journal.ts'
import type { DurableDeps } from './durable-deps.ts'
import { digest, waitedHeader } from './journal-records.ts'
import { findPlace, leadsGroup } from './kept-place.ts'
import { leftHeader } from './left-calls.ts'

/** Makes the entry with which a waiting call returns to the lines. It replaces the place that a leader has kept there. */
export function createParkedEntry(
  task: PlainTask,
  journal: CallJournal,
  { app, broker }: DurableDeps,
): LineEntry {
  const [delivery] = task.deliveries
  const claim = leadsGroup(task) ? StoredCall.of(delivery)?.claim : undefined
  const given = Math.min(255, Math.max(0, Math.trunc(task.call.priority) || 0))
  const priority = broker.isLowPriorityFirst === true ? given : 255 - given
  // The call has started and made progress, so neither its expiry nor its earlier crashes count any more.
  const {
    [returnsHeader]: _returns,
    [rescuesHeader]: _rescues,
    [leftHeader]: _left,
    ...kept
  } = delivery.headers ?? {}
  const headers = {
    ...kept,
    expires: null,
    [waitedHeader]: journal.key,
    ...(task.left !== null && { [leftHeader]: task.left }),
  }
  return {
    ...findPlace(task, priority),
    id: claim?.id ?? entryPrefixOf(task.id) + digest(journal.run),
    generation: claim === undefined ? 0 : claim.generation + 1,
    priority,
    message: encodeMessage({
      ...delivery,
      ...messageOf(delivery),
      headers,
      redelivered: false,
      deliveryCount: 0,
    }),
    hasCopy: claim !== undefined && app.limits?.needsCopies(broker) === true,
  }
}
