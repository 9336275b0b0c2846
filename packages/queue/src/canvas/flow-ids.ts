import { taskIdsOf, type ResultTuple } from '@celeriac/celery'

/** Lists the calls that a handle revokes: its own, the members of its chord and, with `flow`, all steps before it. */
export function listRevokedIds(result: ResultTuple, flow: boolean | undefined): readonly string[] {
  const [[, parent]] = result
  const isChord = Array.isArray(parent?.[1])
  if (flow === undefined && isChord && parent !== null) return [...taskIdsOf(result), ...taskIdsOf(parent)]
  return flow === true ? [...new Set(listFlow(result))] : taskIdsOf(result)
}

const listFlow = ([[id, parent], members]: ResultTuple): string[] => [
  ...(members === null ? [id] : members.flatMap(listFlow)),
  ...(parent === null ? [] : listFlow(parent)),
]
