import type { JsonObject, JsonValue } from '@celeriac/core'
import { type DagDocument, readDocument } from '../document.ts'
import { isEqual, listIn, objectIn, withKey } from '../json.ts'

/** The three parts of `dag` that commands change together. */
export interface DagParts {
  readonly list: readonly JsonValue[]
  readonly relations: JsonObject
  readonly details: JsonObject
}

/** The document with other data; what stays the same stays the same object. */
export const withData = (document: DagDocument, data: JsonObject): DagDocument =>
  data === document.data ? document : readDocument(data, document)

/** Changes the graph. A part that comes out equal is not touched, so that its text is not either. */
export function changeDag(
  document: DagDocument,
  change: (parts: DagParts) => Partial<DagParts>,
): DagDocument {
  const dag = objectIn(document.data['dag'])
  const before = {
    list: listIn(dag['operator_list']),
    relations: objectIn(dag['operator_rels']),
    details: objectIn(dag['operator_details']),
  }
  const after = change(before)
  let changed = dag
  const set = (key: string, value: JsonValue | undefined, old: JsonValue): void => {
    if (value !== undefined && !isEqual(value, old)) changed = withKey(changed, key, value)
  }
  // The list is optional, and a document without one does not get one.
  if (Array.isArray(dag['operator_list'])) set('operator_list', after.list, before.list)
  set('operator_rels', after.relations, before.relations)
  set('operator_details', after.details, before.details)
  if (changed === dag) return document
  // A new document gets its edges above its operators, where people write them.
  if (!Object.hasOwn(dag, 'operator_details')) changed = { operator_rels: {}, ...changed }
  return withData(document, withKey(document.data, 'dag', changed))
}

/** Changes what is written of some operators; unknown ids are passed over. */
export function changeDetails(
  document: DagDocument,
  ids: Iterable<string>,
  change: (details: JsonObject, id: string) => JsonObject,
): DagDocument {
  return changeDag(document, ({ details }) => {
    const changed: Record<string, JsonValue> = { ...details }
    for (const id of ids) {
      const own = objectIn(changed[id])
      const next = document.operators.has(id) ? change(own, id) : own
      if (!isEqual(next, own)) changed[id] = next
    }
    return { details: changed }
  })
}
