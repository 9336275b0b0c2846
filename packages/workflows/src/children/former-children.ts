import {
  canonicalJson,
  parseItemId,
  type JsonObject,
  type NewChildRun,
  type RunHead,
  type RunStamp,
  type Store,
} from '@celeriac/core'
import type { ChildRequest } from '@celeriac/engine'

/** An item is matched by its values, because its place in the list may have changed. */
function keyOf(operatorId: string, parameters: JsonObject | null | undefined): string {
  const item = parseItemId(operatorId)
  return item === null ? operatorId : `${item.operatorId} ${canonicalJson(parameters ?? {})}`
}

/** Returns a function that lists the children which did a new child's work under release 0.3, and so have its receipts. */
export async function findFormerChildren(
  { id, work }: RunHead,
  requests: readonly ChildRequest[],
  store: Pick<Store, 'listUnlinkedChildren'>,
): Promise<(child: NewChildRun) => readonly RunStamp[]> {
  const parentIds = [
    ...(requests.some(({ parent }) => parent.attempt > 1) ? [id] : []),
    ...(work !== undefined && work.path === undefined ? [work.runId] : []),
    ...(work?.former ?? []).map(({ runId }) => runId),
  ]
  if (parentIds.length === 0) return () => []
  const found = new Map<string, RunStamp[]>()
  for (const { operatorId, parameters, ...stamp } of await store.listUnlinkedChildren(parentIds)) {
    const key = keyOf(operatorId, parameters)
    found.set(key, [...(found.get(key) ?? []), stamp])
  }
  return ({ parent, context }) => found.get(keyOf(parent.operatorId, context?.parameters)) ?? []
}
