import type { AppLimits } from '../limits/app-limits.ts'
import type { CallNote } from '../limits/call-note.ts'
import type { CallLimits } from '../limits/task-limits.ts'
import type { PlainTask } from '../worker/plain/plain-task.ts'
import { hasRunBefore } from './journal-records.ts'

/** Only the store has this field. `declared` is the fingerprint of the task's limits. */
type KeepingNote = CallNote & { kept?: { readonly declared: string; readonly limits: CallLimits } }

/**
 * Resolves the limits of a call. A durable call keeps its keys, which may come from a random default, in its note until a
 * deploy changes the limits. It also keeps them if this code cannot read its arguments, so that it loses no key or place.
 * @throws what the task's schema or one of its key functions throws
 */
export function resolveKept(
  limits: AppLimits,
  { task, call, returns }: PlainTask,
  note: KeepingNote,
): CallLimits {
  if (task.options.durable !== true) return limits.resolve(call, note.key)
  const { kept } = note
  try {
    const declared = task.fingerprint?.('limits') ?? ''
    const accepted = { ...call, isAccepted: hasRunBefore(call, returns > 0) }
    const fresh = limits.resolve(accepted, note.key)
    if (kept?.declared === declared && kept.limits.keys.join() !== fresh.keys.join()) return kept.limits
    note.kept = { declared, limits: fresh }
    return fresh
  } catch (error) {
    if (kept === undefined) throw error
    return kept.limits
  }
}
