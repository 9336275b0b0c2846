import type { JsonObject, JsonValue } from '@celeriac/core'
import { dumpDagDocument } from '@celeriac/dag'
import { withDependencies } from './commands/connect.ts'
import { withReferredIds } from './commands/rename-operator.ts'
import { type DagDocument, targetOf, withTarget } from './document.ts'
import { isObject, listIn, objectIn } from './json.ts'

/** Gives operators other ids; those that it does not know are left out, with their edges. */
export type IdChange = (id: string) => string | null

/** A part of a graph: chosen operators, the edges between them, and nothing that leads out of it. */
export function partOf(document: DagDocument, change: IdChange): JsonObject {
  const dag = objectIn(document.data['dag'])
  const relation = (item: JsonValue): JsonValue[] => {
    const named = targetOf(item)
    const target = named === null ? null : change(named)
    return target === null ? [] : [withTarget(item, target)]
  }
  const entries = (
    section: JsonValue | undefined,
    value: (own: JsonValue) => JsonValue | null,
  ): [string, JsonValue][] =>
    Object.entries(objectIn(section)).flatMap(([id, own]) => {
      const [next, changed] = [change(id), value(own)]
      return next === null || changed === null ? [] : [[next, changed]]
    })
  return {
    // An object would put ids such as "7" first.
    operator_list: [...document.operators.keys()].flatMap((id) => change(id) ?? []),
    operator_rels: Object.fromEntries(
      entries(dag['operator_rels'], (items) => {
        const inner = listIn(items).flatMap(relation)
        return inner.length === 0 ? null : inner
      }),
    ),
    operator_details: Object.fromEntries(
      entries(dag['operator_details'], (own) =>
        isObject(own)
          ? withReferredIds(withDependencies(own, change), document, (id) => change(id) ?? id)
          : own,
      ),
    ),
  }
}

/**
 * What the clipboard holds: a small document in YAML, which can go into another canvas, a text editor or a chat.
 * `readText` reads it, `pasteFragment` takes it in.
 */
export function copyFragment(document: DagDocument, ids: Iterable<string>): string {
  const chosen = new Set(ids)
  return dumpDagDocument({ dag: partOf(document, (id) => (chosen.has(id) ? id : null)) })
}
