/** The place that a call keeps in the limit store while it waits. */
import type { CallPlace, LineClaim } from '@celeriac/core'
import { readNote, type CallNote } from '../limits/call-note.ts'
import { StoredCall } from '../limits/stored-call.ts'
import { freeLine } from '../limits/stores/line-text.ts'
import type { PlainTask } from '../worker/plain/plain-task.ts'

export function findPlace(task: PlainTask, priority = 0): CallPlace {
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

/** Makes the acknowledgement of a stored call leave it in the store, until a review after this time. */
export function keepStored(task: PlainTask, delayMs: number, noted?: Partial<CallNote>): void {
  const own = findPlace(task)
  const note =
    noted === undefined ? own.note : JSON.stringify({ ...(JSON.parse(own.note) as CallNote), ...noted })
  const place = { ...own, note, line: '', delayMs }
  for (const delivery of task.deliveries) {
    const stored = StoredCall.of(delivery)
    if (stored !== undefined) stored.ending = { outcome: 'returned', place }
  }
}
