import type { PlainTask } from '../worker/plain/plain-task.ts'
import { finalFailure, type TaskEnd } from '../worker/plain/settling/settlement.ts'
import type { CallJournal } from './call-journal.ts'
import type { DurableDeps } from './durable-deps.ts'
import { refuseEvent } from './events.ts'
import { keptMs, type CallEnd, type JournalRecord } from './journal-records.ts'

/** Gives null if the call runs again. */
function classifyEnd(end: TaskEnd, task: PlainTask): CallEnd | null {
  if (end.kind === 'returned' || end.kind === 'ignored') return 'succeeded'
  if (end.kind === 'replaced') return 'replaced'
  if (end.kind === 'refused' && end.reason === 'unknown') return 'failed'
  if (end.kind === 'refused' || (end.kind === 'killed' && end.reason === 'terminated')) return 'revoked'
  return finalFailure(end, task, null) === null ? null : 'failed'
}

/**
 * Records how a run has ended, and which steps a retry must run again. A revoked call revokes its open children first.
 * @throws TakenOver, Abandoned
 */
export async function recordEnd(
  journal: CallJournal,
  task: PlainTask,
  end: TaskEnd,
  failed: readonly string[],
  deps: DurableDeps,
): Promise<void> {
  const state = classifyEnd(end, task)
  const steps = [...journal.state.steps.values()]
  const open = state === 'revoked' ? steps.filter(({ children, outcome }) => children && !outcome) : []
  const ids = open.flatMap(({ children }) => (children ? [...children.results, ...children.others] : []))
  if (ids.length > 0) await deps.revoke(ids, end.kind === 'killed')
  // A wait for an event fails only if its schema refuses the value.
  for (const { name, kind, outcome: { text } = {} } of steps)
    if (kind === 'waitFor' && text !== undefined && failed.includes(name))
      await deps.insist(() => refuseEvent(deps.journal, name, text))
  const failedRetries = task.call.retries
  const records = [...open, ...steps.filter(({ name }) => failed.includes(name))].map(
    ({ name, kind }): JournalRecord => ({ type: 'blamed', ...journal.identify(name, kind), failedRetries }),
  )
  await journal.append(state === null ? records : [...records, { type: 'end', state }])
}

/** The time to keep the journal after this end. It is null if the same delivery comes back. */
export function findKeepMs({ state }: CallJournal, end: TaskEnd, now: number): number | null {
  if (end.kind === 'retry') {
    const { eta, countdown } = end.options
    return keptMs.open + Math.max(0, eta instanceof Date ? eta.getTime() - now : (countdown ?? 0) * 1_000)
  }
  if (state.end === null) return null
  return state.end === 'succeeded' ? keptMs.succeeded : keptMs.failed
}
