/**
 * Workers hold revocations in memory, so a delayed task could outwait all that heard of one. A record in the result backend
 * outlives them. It has an id of its own, because a revoked task that is already running still ends with its own result.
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
  return backend.store(taskIds.map((id) => ({ replyTo: null, meta: { ...meta, task_id: recordId(id) } })))
}

/** An unreachable backend counts as no record, so that it does not hold up tasks that store no result. */
export const hasRevocationRecord = (backend: ResultBackend, taskId: string): Promise<boolean> =>
  backend.find([recordId(taskId)]).then(
    (found) => found.size > 0,
    () => false,
  )
