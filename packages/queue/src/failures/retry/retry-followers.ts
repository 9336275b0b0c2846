/** The chain, callbacks and errbacks of a retried call: the third element of its message body. */
import { isTaskObject, taskFailedName, without, type TaskObject, type TaskValue } from '@celeriac/celery'
import { derivedId } from '@celeriac/runtime'

export const noFollowers: TaskObject = { callbacks: null, errbacks: null, chain: null, chord: null }

const signaturesOf = (value: TaskValue | undefined): TaskObject[] => [value].flat().filter(isTaskObject)
const objectOf = (value: TaskValue | undefined): TaskObject => (isTaskObject(value) ? value : {})

export const hasFollowers = (embed: TaskObject): boolean =>
  Object.keys(noFollowers).some((key) => signaturesOf(embed[key]).length > 0)

/** The engine retries its operators itself, and ignores the end of any other call. */
export const isOperatorOfRun = (embed: TaskObject): boolean =>
  signaturesOf(embed['errbacks']).some(({ task }) => task === taskFailedName)

/** Such a chord has already counted the failure, so a second report would complete it too early, or twice. */
export const reportsToChord = (embed: TaskObject): boolean =>
  isTaskObject(embed['chord']) || signaturesOf(embed['chain']).some(isChordMember)

/** A chord among the steps has not started, so only its body can belong to an outer chord. */
function isChordMember({ subtask_type: kind, options, kwargs }: TaskObject): boolean {
  if (isTaskObject(objectOf(options)['chord'])) return true
  if (kind !== 'chain' && kind !== 'group' && kind !== 'chord') return false
  return signaturesOf(objectOf(kwargs)[kind === 'chord' ? 'body' : 'tasks']).some(isChordMember)
}

/**
 * Gives every follower a new id. The old ids hold the failure in the result backend, so a worker would skip a redelivered step.
 * The ids are derived from `retryId`, so a retry that is sent twice has the same followers.
 */
export function renewFollowers(embed: TaskObject, retryId: string): TaskObject {
  const renewEach = (value: TaskValue): TaskValue => {
    if (Array.isArray(value)) return (value as readonly TaskValue[]).map(renewEach)
    return isTaskObject(value) ? renew(value) : value
  }
  const renewId = (id: TaskValue): TaskValue => (typeof id === 'string' ? derivedId(id, retryId) : id)
  const renew = (signature: TaskObject): TaskObject => {
    const given = objectOf(signature['options'])
    // The worker that sends a step sets its root and parent. The first caller no longer waits for replies.
    const kept = without(
      given,
      'root_id',
      'parent_id',
      'reply_to',
      ...(isSeconds(given['expires']) ? [] : ['expires']),
    )
    const linked = mapMembers(kept, ['link', 'link_error', 'chord', 'chain'], renewEach)
    const options = mapMembers(linked, ['task_id', 'group_id'], renewId)
    if (typeof signature['subtask_type'] !== 'string') return { ...signature, options }
    const kwargs = mapMembers(objectOf(signature['kwargs']), ['tasks', 'header', 'body'], renewEach)
    return { ...signature, options, kwargs }
  }
  return mapMembers(embed, Object.keys(noFollowers), renewEach)
}

/** A relative expiry is kept; a point in time has probably passed. */
const isSeconds = (value: TaskValue | undefined): boolean =>
  typeof value === 'number' || (typeof value === 'string' && !/^\d{4}-/.test(value))

const mapMembers = (
  object: TaskObject,
  keys: readonly string[],
  change: (value: TaskValue) => TaskValue,
): TaskObject =>
  Object.fromEntries(
    Object.entries(object).map(([key, value]) => [key, keys.includes(key) ? change(value) : value]),
  )
