/** Tells the changes that a preview depends on from those of the layout, the titles and the comments. */
import type { JsonObject } from '@celeriac/core'
import { hasSameDefaults } from '../document/commands/set-document.ts'
import type { DagDocument, Edge } from '../document/document.ts'
import { isEqual, withKey } from '../document/json.ts'
import type { Previewed, OperatorPreview } from './preview-state.ts'

const withoutLooks = (details: JsonObject | undefined): JsonObject | undefined =>
  details && withKey(withKey(details, 'coordinate', undefined), 'cn_name', undefined)

const edgesInto = ({ edges }: DagDocument, id: string): Edge[] => edges.filter(({ target }) => target === id)
const describeEdges = (edges: readonly Edge[]): string[] =>
  edges.map(({ source, sourcePort, targetPort }) => `${targetPort} ${sourcePort} ${source}`).toSorted()

/** Whether these operators, and all before them, do the same in both documents. */
export function isSameWork(one: DagDocument, other: DagDocument, ids: Iterable<string>): boolean {
  if (one === other) return true
  if (!hasSameDefaults(one, other) || !isEqual(one.data['parameters'], other.data['parameters'])) return false
  const reached = new Set(ids)
  for (const id of reached) {
    const [ours, theirs] = [one, other].map(({ operators }) => withoutLooks(operators.get(id)?.details))
    const edges = edgesInto(one, id)
    if (!isEqual(ours, theirs) || !isEqual(describeEdges(edges), describeEdges(edgesInto(other, id))))
      return false
    for (const { source } of edges) reached.add(source)
  }
  return true
}

export const isSameDocumentWork = (one: DagDocument, other: DagDocument): boolean =>
  one.operators.size === other.operators.size && isSameWork(one, other, one.operators.keys())

/** Undefined if the operator was not previewed as it is now. */
export function currentPreview(
  previewed: Previewed | undefined,
  document: DagDocument,
  id: string,
): OperatorPreview['view'] | undefined {
  const found = previewed?.get(id)
  return found !== undefined && isSameWork(found.document, document, [id]) ? found.view : undefined
}
