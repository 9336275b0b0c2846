/**
 * A task id holds one state, and its first success stays. A call whose id the program has chosen therefore stores a copy
 * under a key of its own whenever the id cannot keep its state. Calls with other ids cost no further read or write.
 */
import {
  deriveInstance,
  onlyInstance,
  parseIdentity,
  readIdentity,
  readyStates,
  writeIdentity,
  type CallInstance,
  type TaskCall,
  type TaskMeta,
} from '@celeriac/celery'
import { isAppError } from '@celeriac/core'
import { madeAt } from '../revocation/call-time.ts'
import type { ResultBackend, StoredResult } from './result-backend.ts'
import { isSharedBackend } from './revocation-records.ts'

export const copyIdOf = (taskId: string, { text }: CallInstance): string =>
  `call.${deriveInstance(text, taskId).text}`

/** It is null for a state that a Python worker or an older release has stored. */
export const instanceOfMeta = ({ celeriac_call: text, task_id: id }: TaskMeta): CallInstance | null =>
  text === undefined ? null : parseIdentity(text, id).instance

/** Gives the `celeriac_call` of the states that a call stores, for itself or for the rest of its canvas. */
export function identifyResult(call: TaskCall): string {
  const { time, instance } = readIdentity(call)
  return writeIdentity({ time, instance })
}

const chosenAt = (meta: TaskMeta): number => instanceOfMeta(meta)?.appliedAt ?? Number.NEGATIVE_INFINITY

const hasChosenId = (meta: TaskMeta): boolean => Number.isFinite(chosenAt(meta))

export const copyMeta = (meta: TaskMeta): TaskMeta => ({
  ...meta,
  task_id: copyIdOf(meta.task_id, instanceOfMeta(meta) ?? onlyInstance),
})

/** A failure always needs a copy, because the end of any later call overwrites it. */
export function needsCopy(meta: TaskMeta, stored: TaskMeta | undefined): boolean {
  if (!hasChosenId(meta)) return false
  if (meta.status === 'FAILURE' || meta.status === 'REVOKED') return true
  if (stored === undefined || !readyStates.has(stored.status)) return false
  return instanceOfMeta(stored)?.text !== instanceOfMeta(meta)?.text
}

/** A call that was running when it was replaced can end after the caller has cleared its id. */
export const displaces = (meta: TaskMeta, stored: TaskMeta | undefined): boolean =>
  stored !== undefined && instanceOfMeta(meta)?.isReplacing === true && chosenAt(stored) < chosenAt(meta)

export async function storeWithCopies(
  backend: ResultBackend,
  results: readonly StoredResult[],
): Promise<void> {
  const chosen = results.filter(({ meta }) => hasChosenId(meta)).map(({ meta }) => meta)
  if (chosen.length === 0 || !isSharedBackend(backend)) return backend.store(results)
  const toCopy = (meta: TaskMeta): StoredResult => ({ meta: copyMeta(meta), replyTo: null })
  const before = await findReadable(backend, chosen)
  const copied = new Set(
    chosen.filter((meta) => before === null || needsCopy(meta, before.get(meta.task_id))),
  )
  const displacing = chosen.filter((meta) => displaces(meta, before?.get(meta.task_id)))
  if (displacing.length > 0) await backend.forget(displacing.map((meta) => meta.task_id))
  await backend.store([...results, ...[...copied].map(toCopy)])
  // Another call may have succeeded between the read and the write.
  const unsure = chosen.filter((meta) => meta.status === 'SUCCESS' && !copied.has(meta))
  if (unsure.length === 0) return
  const after = await findReadable(backend, unsure)
  const keptOut = unsure.filter((meta) => after === null || needsCopy(meta, after.get(meta.task_id)))
  if (keptOut.length > 0) await backend.store(keptOut.map(toCopy))
}

/** Gives null if a state cannot be decoded, which must not fail the calls that come after it. */
const findReadable = (
  backend: ResultBackend,
  metas: readonly TaskMeta[],
): Promise<ReadonlyMap<string, TaskMeta> | null> =>
  backend.find(metas.map((meta) => meta.task_id)).catch((error: unknown) => {
    if (isAppError(error) && error.retryable) throw error
    return null
  })

/** Finds the end that an earlier delivery of this very call has stored. */
export async function findOwnEnd(
  reader: Pick<ResultBackend, 'find'>,
  call: TaskCall,
): Promise<TaskMeta | undefined> {
  const { instance } = readIdentity(call)
  const ids = instance.appliedAt === null ? [call.id] : [call.id, copyIdOf(call.id, instance)]
  const found = await reader.find(ids)
  const isOwn = (meta: TaskMeta): boolean => {
    if (meta.celeriac_call !== undefined) return instanceOfMeta(meta)?.text === instance.text
    // Without an identity only the time tells, and not even that for a replacement, whose predecessor may have been running.
    return !instance.isReplacing && !(Date.parse(meta.date_done ?? '') + 1 < madeAt(call))
  }
  const ends = ids.toReversed().flatMap((id) => found.get(id) ?? [])
  const end = ends.find((meta) => readyStates.has(meta.status) && isOwn(meta))
  return end && { ...end, task_id: call.id }
}
