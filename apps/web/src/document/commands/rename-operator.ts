import type { JsonObject, JsonValue } from '@celeriac/core'
import { operatorIdFault, renameInCondition, renameInReferences } from '@celeriac/dag'
import { type DagDocument, targetOf, withTarget } from '../document.ts'
import { isObject, listIn, withKey } from '../json.ts'
import { mapTemplates } from '../references.ts'
import { changeDag } from './change-dag.ts'
import { withDependencies } from './connect.ts'

export interface Renaming {
  readonly from: string
  readonly to: string
}

/** Why an operator cannot get this id; null when it can. */
export function renamingFault(document: DagDocument, { from, to }: Renaming): 'taken' | 'unusable' | null {
  if (to !== from && document.operators.has(to)) return 'taken'
  return operatorIdFault(to) === null ? null : 'unusable'
}

/** Gives an operator another id in all places that name it; everything keeps its place. */
export function renameOperator(document: DagDocument, { from, to }: Renaming): DagDocument {
  if (from === to || !document.operators.has(from) || renamingFault(document, { from, to }) !== null)
    return document
  const renamed = (id: string): string => (id === from ? to : id)
  const key = ([id, value]: [string, JsonValue]): [string, JsonValue] => [renamed(id), value]
  const relation = (item: JsonValue): JsonValue => (targetOf(item) === from ? withTarget(item, to) : item)
  return changeDag(document, ({ list, relations, details }) => ({
    list: list.map((id) => (id === from ? to : id)),
    relations: Object.fromEntries(
      Object.entries(relations).map(([id, items]) =>
        key([
          id,
          listIn(items).some((item) => relation(item) !== item) ? listIn(items).map(relation) : items,
        ]),
      ),
    ),
    details: Object.fromEntries(
      Object.entries(details).map(([id, own]) =>
        key([
          id,
          isObject(own)
            ? withReferredIds(withDependencies(own as JsonObject, renamed), document, renamed)
            : own,
        ]),
      ),
    ),
  }))
}

/** Rewrites the ids in the operator's `when` and in its references. */
export function withReferredIds(
  details: JsonObject,
  { operators }: DagDocument,
  renamed: (id: string) => string,
): JsonObject {
  const { when } = details
  const changed = mapTemplates(details, (text) => renameInReferences(text, operators, renamed))
  return typeof when === 'string'
    ? withKey(changed, 'when', renameInCondition(when, operators, renamed))
    : changed
}
