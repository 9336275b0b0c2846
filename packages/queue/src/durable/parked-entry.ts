import { rescuesHeader, returnsHeader } from '@celeriac/celery'
import type { CallPlace, LineClaim, LineEntry } from '@celeriac/core'
import { readNote } from '../limits/call-note.ts'
import { encodeMessage, entryPrefixOf, messageOf, StoredCall } from '../limits/stored-call.ts'
import { freeLine } from '../limits/stores/line-text.ts'
import type { PlainTask } from '../worker/plain/plain-task.ts'
import type { CallJournal } from './call-journal.ts'
import type { DurableDeps } from './durable-deps.ts'
import { digest, waitedHeader } from './journal-records.ts'
import { leftHeader } from './left-calls.ts'

function findPlace(task: PlainTask, priority = 0): CallPlace {
  const { limited, call } = task
  if (limited !== null) return limited.findPlace()
  const { group, note } = findForeignClaim(task) ?? {}
  if (group === undefined || note === undefined)
    return { line: freeLine, delayMs: 0, group: '', rank: 0, note: JSON.stringify(readNote(call)) }
  return { line: '', delayMs: 0, group, rank: group.startsWith('unique:') ? 0 : priority, note }
}

/** A call that is left keeps its group, even if this code declares no such limit. */
function findForeignClaim({ limited, left, deliveries }: PlainTask): LineClaim | undefined {
  const claim = limited === null && left !== null ? StoredCall.of(deliveries[0])?.claim : undefined
  return claim?.group === '' ? undefined : claim
}

/** A unique or ordered call stays the leader of its group while it waits. */
export const leadsGroup = (task: PlainTask): boolean =>
  task.limited === null ? findForeignClaim(task) !== undefined : task.limited.group !== ''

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

/** Makes the acknowledgement of a stored call leave it in the store, until a review after this time. */
export function keepStored(task: PlainTask, delayMs: number): void {
  const place = { ...findPlace(task), line: '', delayMs }
  for (const delivery of task.deliveries) {
    const stored = StoredCall.of(delivery)
    if (stored !== undefined) stored.ending = { outcome: 'returned', place }
  }
}
