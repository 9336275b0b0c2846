/**
 * A record is a revocation in the form of a result, and expires with the results. The Django backend has no other
 * form, and applications up to 0.6.0 wrote one in every backend. Workers look for a record only before a task that has waited. It has an id of
 * its own, because a revoked task that is already running still ends with its own result.
 */
import { encodeException, TaskRevokedError } from '@celeriac/celery'
import type { Instant } from '@celeriac/core'
import type { ResultBackend } from './result-backend.ts'

const sharedBackends: ReadonlySet<string> = new Set(['redis', 'postgres', 'django', 'memory'])

/** Tells whether every process can read what another has stored. */
export const isSharedBackend = ({ name }: ResultBackend): boolean => sharedBackends.has(name)

const recordId = (taskId: string): string => `revoked.${taskId}`

export function recordRevocations(
  backend: ResultBackend,
  taskIds: readonly string[],
  now: Instant,
): Promise<void> {
  const result = { ...encodeException(new TaskRevokedError()) }
  const meta = {
    status: 'REVOKED',
    result,
    traceback: null,
    children: [],
    date_done: new Date(now).toISOString(),
  }
  const fitting = taskIds.filter((id) => recordId(id).length <= 255)
  return backend.store(fitting.map((id) => ({ replyTo: null, meta: { ...meta, task_id: recordId(id) } })))
}

/** Gives the time of the record. An unreachable backend counts as none, so that it does not hold up tasks that store no result. */
export async function findRevocationRecord(backend: ResultBackend, taskId: string): Promise<Instant | null> {
  const found = await backend.find([recordId(taskId)]).catch(() => null)
  const at = Date.parse(found?.get(recordId(taskId))?.date_done ?? '')
  return Number.isNaN(at) ? null : at
}
