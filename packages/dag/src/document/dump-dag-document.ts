import {
  encodeExact,
  exactEntries,
  exactItems,
  isLongInteger,
  stringifyExact,
  type Exact,
  type JsonObject,
  type JsonValue,
} from '@celeriac/core'
import { COLLECTION_STYLE, dump, SCALAR_STYLE, visit, type DumpOptions, type Node } from 'js-yaml'
import type { DagDocument } from './check-dag-document.ts'

const isScalar = (node: Node): boolean => node.kind === 'scalar'

/** Lists of plain values, and the edges in them, stand on one line, as the console has always written them. */
function flatten(node: Node): void {
  if (node.kind !== 'sequence') return
  const isFlat = node.items.every(isScalar)
  const isEdgeList = node.items.every(
    (item) => item.kind === 'mapping' && item.items.every(({ value }) => isScalar(value)),
  )
  if (!isFlat && !isEdgeList) return
  node.style = COLLECTION_STYLE.FLOW
  for (const item of node.items) {
    if (item.kind === 'mapping') item.style = COLLECTION_STYLE.FLOW
  }
}

/** Gives the nodes of a plain value the numbers and the order of its form. */
function applyForm(node: Node | null | undefined, exact: Exact): void {
  if (exact.form == null) return
  if (node?.kind === 'sequence') {
    for (const [index, item] of exactItems(exact as Exact<readonly JsonValue[]>).entries())
      applyForm(node.items[index], item)
  } else if (node?.kind === 'mapping') {
    const pairs = new Map(node.items.map((pair) => [pair.key.kind === 'scalar' && pair.key.value, pair]))
    const entries = exactEntries(exact as Exact<JsonObject>)
    node.items = entries.flatMap(([key]) => pairs.get(key) ?? [])
    for (const [key, part] of entries) applyForm(pairs.get(key)?.value, part)
  } else if (node?.kind === 'scalar') {
    node.tag = `tag:yaml.org,2002:${isLongInteger(exact) ? 'int' : 'float'}`
    node.value = stringifyExact(exact)
    node.style = SCALAR_STYLE.PLAIN
  }
}

function dumpDecoded(document: DagDocument, options: DumpOptions = {}): string {
  const exact = encodeExact(document)
  return dump(exact.value, {
    ...options,
    noRefs: true,
    lineWidth: -1,
    transform(documents) {
      applyForm(documents[0]?.contents, exact)
      visit(documents, flatten)
    },
  })
}

/**
 * The document as YAML: every key, number and text is kept, comments and aliases are not. Reading it again gives an
 * equal document. Texts that YAML 1.1 readers would take for something else (yes, 1_000, 2020-01-01) are quoted.
 */
export const dumpDagDocument = (document: DagDocument): string => dumpDecoded(document)

/** As `dumpDagDocument`, with one line for each operator and one for its edges. */
export const dumpCompactDagDocument = (document: DagDocument): string =>
  dumpDecoded(document, { flowLevel: 3 })
