import type { BundleFiles } from '@celeriac/contracts/http'
import { changeDetails } from '../document/commands/change-dag.ts'
import { disconnect } from '../document/commands/connect.ts'
import { removeOperators } from '../document/commands/remove-operators.ts'
import {
  emptyDocumentWith,
  manifestOf,
  readDocument,
  type DagDocument,
  type Edge,
  type Manifests,
} from '../document/document.ts'
import { isEqual, objectIn, printJson, withKey } from '../document/json.ts'
import { bundleOf } from '../document/operator-bundle.ts'
import { readText, type TextDocument } from '../document/text-document.ts'
import { mapThree, sides, type Side, type Three } from './merge-lines.ts'
import { writeMerged } from './merge-text.ts'
import { mergeMappings, type Choose, type Conflict } from './merge-values.ts'

export type Choices = Readonly<Record<string, Side>>

export interface MergeDeps {
  readonly manifests: Manifests
  readonly readBundle: (id: string) => Promise<BundleFiles>
  readonly storeBundle: (files: BundleFiles) => Promise<string>
}

export interface Merge {
  /** Null until every conflict has a choice. */
  readonly text: string | null
  readonly conflicts: readonly Conflict[]
}

/** Merges a draft with what was published since its base. Throws if a text is not YAML. */
export async function mergeDocuments(
  sources: Three<string>,
  choices: Choices,
  deps: MergeDeps,
): Promise<Merge> {
  const conflicts = new Map<string, Conflict>()
  const choose: Choose = (conflict) => {
    conflicts.set(conflict.id, conflict)
    return choices[conflict.id] ?? 'mine'
  }
  const isDecided = (): boolean => [...conflicts.keys()].every((id) => id in choices)
  const empty = emptyDocumentWith(deps.manifests)
  const texts = mapThree(sources, requireYaml)
  const settled = settleDeletions(
    mapThree(texts, ({ data }) => readDocument(data, empty)),
    choose,
  )
  const documents = await mergeBundles(settled, choose, {
    ...deps,
    storeBundle: (files) => (isDecided() ? deps.storeBundle(files) : Promise.resolve('')),
  })
  const merged = readDocument(
    mergeMappings(
      mapThree(documents, ({ data }) => data),
      [],
      choose,
    ),
    empty,
  )
  const { data } = settlePorts(merged, documents, choose)
  return { text: isDecided() ? writeMerged(texts, data) : null, conflicts: [...conflicts.values()] }
}

function requireYaml(text: string): TextDocument {
  const read = readText(text)
  if (!read.ok) throw new Error(read.fault.message)
  return read.document
}

const keyOf = ({ source, sourcePort, target, targetPort }: Edge): string =>
  JSON.stringify([source, sourcePort, target, targetPort])
const describeEdge = ({ source, target }: Edge): string => `${source} → ${target}`

function listNewEdges(before: DagDocument, after: DagDocument): Edge[] {
  const known = new Set(before.edges.map(keyOf))
  return after.edges.filter((edge) => !known.has(keyOf(edge)))
}

/** Decides about each operator that one side has deleted, and the other has edited or connected. */
function settleDeletions(documents: Three<DagDocument>, choose: Choose): Three<DagDocument> {
  const settled = { ...documents }
  for (const [keeper, deleter] of [sides, ['theirs', 'mine']] as const) {
    const added = listNewEdges(documents.base, documents[keeper])
    const [saved, deleted]: [string[], string[]] = [[], []]
    for (const [id, old] of documents.base.operators) {
      const kept = documents[keeper].operators.get(id)
      if (kept === undefined || documents[deleter].operators.has(id)) continue
      const edges = added.filter(({ source, target }) => source === id || target === id)
      const details = withKey(kept.details, 'coordinate', undefined)
      const isTouched = edges.length > 0 || !isEqual(details, withKey(old.details, 'coordinate', undefined))
      const shown = {
        mine: null,
        theirs: null,
        [keeper]: [...edges.map(describeEdge), printJson(details)].join('\n'),
      }
      if (isTouched && choose({ id: `deleted ${id}`, kind: 'deleted', place: id, ...shown }) === keeper)
        saved.push(id)
      else deleted.push(id)
    }
    // Without an ancestor, an operator that stays counts as new, and so do its edges.
    settled.base = removeOperators(settled.base, [...saved, ...deleted])
    settled[keeper] = removeOperators(settled[keeper], deleted)
  }
  return settled
}

/** Where both sides have edited an operator's files, gives both the bundle of the merged files. */
async function mergeBundles(
  documents: Three<DagDocument>,
  choose: Choose,
  { readBundle, storeBundle }: MergeDeps,
): Promise<Three<DagDocument>> {
  const settled = { ...documents }
  const known = new Map<string, string>()
  for (const id of documents.base.operators.keys()) {
    const { base, mine, theirs } = mapThree(documents, ({ operators }) => bundleOf(operators.get(id)))
    if (mine === null || theirs === null || new Set([base, mine, theirs]).size < 3) continue
    const key = [base, mine, theirs].join()
    const files = {
      base: base === null ? {} : await readBundle(base),
      mine: await readBundle(mine),
      theirs: await readBundle(theirs),
    }
    const bundle =
      known.get(key) ??
      (await storeBundle(
        mergeMappings(files, ['dag', 'operator_details', id, 'bundle'], choose) as BundleFiles,
      ))
    known.set(key, bundle)
    for (const side of sides)
      settled[side] = changeDetails(settled[side], [id], (details) =>
        withKey(details, 'params', withKey(objectIn(details['params']), 'bundle', bundle)),
      )
  }
  return settled
}

/** Decides about each input that takes one edge, and has one from each side. */
function settlePorts(merged: DagDocument, documents: Three<DagDocument>, choose: Choose): DagDocument {
  const onlyTheirs = listNewEdges(documents.mine, merged)
  const losers = listNewEdges(documents.theirs, merged).flatMap((mine) => {
    const { target, targetPort: port } = mine
    const theirs = onlyTheirs.find(
      (edge) => edge !== mine && edge.target === target && edge.targetPort === port,
    )
    const input = manifestOf(merged.manifests, merged.operators.get(target))?.inputs.find(
      ({ index }) => index === port,
    )
    if (port === null || theirs === undefined || input?.multiple === true) return []
    const describe = (edge: Edge): string =>
      describeEdge(
        mine.source === theirs.source
          ? { ...edge, source: `${edge.source} (${(edge.sourcePort ?? 0) + 1})` }
          : edge,
      )
    const winner = choose({
      id: `port ${port} ${target}`,
      kind: 'port',
      place: target,
      number: port + 1,
      mine: describe(mine),
      theirs: describe(theirs),
    })
    return [winner === 'mine' ? theirs : mine]
  })
  return disconnect(merged, losers)
}
