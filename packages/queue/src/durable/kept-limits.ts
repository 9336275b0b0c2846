import type { AppLimits } from '../limits/app-limits.ts'
import type { CallNote } from '../limits/call-note.ts'
import { StoredCall } from '../limits/stored-call.ts'
import type { CallLimits } from '../limits/task-limits.ts'
import type { PlainTask } from '../worker/plain/plain-task.ts'
import { hasRunBefore } from './journal-records.ts'

/** Only the store has this field. `declared` is the fingerprint of the task's limits. */
type KeepingNote = CallNote & { kept?: { readonly declared: string; readonly limits: CallLimits } }

/**
 * Resolves the limits of a call. A key may come from a random default, so the note keeps the keys until a deploy changes
 * the limits. A plain call notes them only after they have changed once. A durable call also keeps them if this code cannot
 * read its arguments, so that it loses no key or place.
 * @throws what the task's schema or one of its key functions throws
 */
export function resolveKept(
  limits: AppLimits,
  { task, call, returns, deliveries }: PlainTask,
  note: KeepingNote,
): CallLimits {
  const { kept } = note
  const isDurable = task.options.durable === true
  try {
    const isAccepted = isDurable && hasRunBefore(call, returns > 0)
    const fresh = limits.resolve(isAccepted ? { ...call, isAccepted } : call, note.key, note.found)
    const declared = task.fingerprint?.('limits') ?? ''
    if (kept?.declared === declared && kept.limits.keys.join() !== fresh.keys.join())
      return { ...kept.limits, merge: fresh.merge }
    const line = StoredCall.of(deliveries[0])?.claim.line || fresh.line
    if (isDurable || line !== fresh.line) note.kept = { declared, limits: fresh }
    return fresh
  } catch (error) {
    if (kept === undefined || !isDurable) throw error
    return kept.limits
  }
}
