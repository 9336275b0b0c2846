import type { RecordedCall, RunOutline } from '@celeriac/core'
import type { CallDeps } from './call-selection.ts'

/**
 * Returns the runs of the calls that are attempts of operators, by call id. The engine sends those with their run as root
 * and without a parent. A detached retry keeps that root, but is no operator.
 */
export async function findOperatorRuns(
  calls: Iterable<RecordedCall>,
  { store }: Pick<CallDeps, 'store'>,
): Promise<ReadonlyMap<string, RunOutline>> {
  const byRoot = new Map<string, RunOutline | null>()
  const byCall = new Map<string, RunOutline>()
  for (const { taskId, rootId, parentId, retryOf } of calls) {
    if (rootId === null || rootId === taskId || parentId !== null || retryOf !== null) continue
    if (!byRoot.has(rootId)) byRoot.set(rootId, await store.findRunOutline(rootId))
    const run = byRoot.get(rootId)
    if (run) byCall.set(taskId, run)
  }
  return byCall
}
