import type { ResultTuple } from '@celeriac/celery'
import { derivedId } from '@celeriac/runtime'
import type { ResultAccess } from '../../app/any-result.ts'

/** The namespace of the ids that the body of a resumed chord gets. */
const resumedChords = '6f0c1a52-8d3e-4b7a-9c41-2e5b7d90a3f6'

/** The steps that follow a retried chord get their ids from this one. */
export const resumedIdOf = (groupId: string): string => derivedId(groupId, resumedChords)

interface Renewal {
  readonly result: ResultTuple
  /** The ids of the later steps are derived from it. */
  readonly retryId: string
}

async function renew(
  [[id, parent], members]: ResultTuple,
  access: ResultAccess,
  hasFailed: boolean,
): Promise<Renewal | null> {
  const earlier = parent && (await renew(parent, access, hasFailed))
  if (earlier) {
    const rename = ([[oldId], inner]: ResultTuple, before: ResultTuple | null = null): ResultTuple => [
      [derivedId(oldId, earlier.retryId), before],
      inner && inner.map((each) => rename(each)),
    ]
    return { ...earlier, result: rename([[id, null], members], earlier.result) }
  }
  if (members === null) {
    const retryId = await access.findRetry?.(id)
    return retryId === undefined ? null : { result: [[retryId, null], null], retryId }
  }
  // A chord that still waits for a member keeps the ids of its body.
  if (!hasFailed) return null
  const latest = await Promise.all(members.map((member) => findLatest(member, access)))
  if (latest.every((each, index) => each === members[index])) return null
  // The body gets its new ids only once no member has failed.
  const failed = await Promise.all(latest.map((each) => access.resultOf(each).failed()))
  return failed.includes(true) ? null : { result: [[resumedIdOf(id), null], []], retryId: resumedIdOf(id) }
}

async function findLatest(result: ResultTuple, access: ResultAccess): Promise<ResultTuple> {
  const retried = await renewResult(result, access, true)
  return retried === null ? result : findLatest(retried, access)
}

/** Gives the result that takes this one's place since it, or a step before it, was retried. It is null if none was. */
export const renewResult = async (
  result: ResultTuple,
  access: ResultAccess,
  hasFailed: boolean,
): Promise<ResultTuple | null> => (await renew(result, access, hasFailed))?.result ?? null
