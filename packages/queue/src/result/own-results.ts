/**
 * A task id holds one state, that of its newest call. A call whose id the program has chosen therefore also stores its end
 * under a key of its own. Calls with other ids cost no further read or write.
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

/** Calls of one millisecond are told apart by the times of their messages, which grow within a process. */
function isOlder(meta: TaskMeta, other: TaskMeta): boolean {
  if (chosenAt(meta) !== chosenAt(other)) return chosenAt(meta) < chosenAt(other)
  const [own, others] = [parseIdentity(meta.celeriac_call, null), parseIdentity(other.celeriac_call, null)]
  return (
    hasChosenId(meta) && own.instance.text !== others.instance.text && (own.time ?? 0) < (others.time ?? 0)
  )
}

export const copyMeta = (meta: TaskMeta): TaskMeta => ({
  ...meta,
  task_id: copyIdOf(meta.task_id, instanceOfMeta(meta) ?? onlyInstance),
})

const isEnd = ({ status }: TaskMeta): boolean => readyStates.has(status)

const toCopy = (meta: TaskMeta): StoredResult => ({ meta: copyMeta(meta), replyTo: null })

export const needsCopy = (meta: TaskMeta): boolean => hasChosenId(meta) && isEnd(meta)

/** The state is that of a call which was made before the stored one. */
export const isOutdated = (meta: TaskMeta, stored: TaskMeta | undefined): boolean =>
  stored !== undefined && hasChosenId(meta) && isOlder(meta, stored)

/** A backend lets no state replace a success, and only an end replace another end, so the id must be cleared first. */
export const displaces = (meta: TaskMeta, stored: TaskMeta | undefined): boolean =>
  stored !== undefined && isEnd(stored) && isOlder(stored, meta)

/** Each end stays as a copy, for its call's handle and for a redelivery. Not every call has made one itself. */
export async function clearIds(backend: ResultBackend, states: readonly TaskMeta[]): Promise<void> {
  const stored = states.filter(isEnd)
  if (stored.length === 0) return
  const owned = stored.filter((meta) => instanceOfMeta(meta) !== null)
  if (owned.length > 0) await backend.store(owned.map(toCopy))
  await backend.forget(stored.map((meta) => meta.task_id))
}

export async function storeWithCopies(
  backend: ResultBackend,
  results: readonly StoredResult[],
): Promise<void> {
  const chosen = results.filter(({ meta }) => hasChosenId(meta))
  if (chosen.length === 0 || !isSharedBackend(backend)) return backend.store(results)
  const metas = chosen.map(({ meta }) => meta)
  const before = await findReadable(backend, metas)
  const newest = new Map(before)
  for (const meta of metas) if (!isOutdated(meta, newest.get(meta.task_id))) newest.set(meta.task_id, meta)
  const isNewest = ({ meta }: StoredResult): boolean => !isOutdated(meta, newest.get(meta.task_id))
  const copies = chosen
    .filter((result) => needsCopy(result.meta) || !isNewest(result))
    .map(({ meta }) => toCopy(meta))
  const findDisplaced = (stored: typeof before): readonly StoredResult[] =>
    chosen.filter((result) => isNewest(result) && displaces(result.meta, stored?.get(result.meta.task_id)))
  const clear = (displacing: readonly StoredResult[], stored: typeof before): Promise<void> =>
    clearIds(
      backend,
      displacing.flatMap(({ meta }) => stored?.get(meta.task_id) ?? []),
    )
  await clear(findDisplaced(before), before)
  await backend.store([...copies, ...results.filter(isNewest)])
  // An older call may have succeeded between the read and the write.
  const after = await findReadable(backend, metas.filter(isEnd))
  const keptOut = findDisplaced(after)
  await clear(keptOut, after)
  if (keptOut.length > 0) await backend.store(keptOut)
}

/** Gives null if a state cannot be decoded, which must not fail the calls that come after it. */
const findReadable = (
  backend: ResultBackend,
  metas: readonly TaskMeta[],
): Promise<ReadonlyMap<string, TaskMeta> | null> =>
  metas.length === 0
    ? Promise.resolve(null)
    : backend.find(metas.map((meta) => meta.task_id)).catch((error: unknown) => {
        if (isAppError(error) && error.retryable) throw error
        return null
      })

/** Finds the end that an earlier delivery of this very call has stored. */
export async function findOwnEnd(
  reader: Pick<ResultBackend, 'find'>,
  call: TaskCall,
): Promise<TaskMeta | undefined> {
  const { instance } = readIdentity(call)
  const ids = [call.id, copyIdOf(call.id, instance)]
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
