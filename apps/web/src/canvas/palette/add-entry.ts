import { plainName } from '../../api/algorithm-names.ts'
import type { JsonObject } from '@celeriac/core'
import { isPythonStep, type AlgorithmManifest } from '@celeriac/dag'
import { addedOperators, addOperator, moveOperators } from '../../document/commands/index.ts'
import { manifestOf, type DagDocument, type Edge, type Point } from '../../document/document.ts'
import { reachedFrom } from '../../document/ports.ts'
import { operatorSize } from '../../graph/graph-data.ts'
import type { Output } from './add-sources.ts'
import { wireAdded, wireThrough, type Place } from './add-wiring.ts'
import type { Editor } from '../editor-state.ts'
import { starterCode } from '../../steps/step-files.ts'
import { findTopmost, FreeSpace, rowStep } from '../layout/missing-places.ts'
import { boxOf } from '../commands/navigate.ts'
import type { PaletteEntry } from './palette-entries.ts'

const step = { x: 0, y: rowStep } as const
/** Below several outputs, edges need room to pass each other. */
const branchStep = 120
const newTask = 'tasks.name'

/** Puts an operator on the canvas, wires it to where it was asked for, and chooses it. */
export function addEntry(editor: Editor, entry: PaletteEntry, place: Place = { at: null }): void {
  const { document: written, selected, places } = editor.store.getState()
  // The new operator gets coordinates, so the others must keep the places at which they are shown.
  const document = moveOperators(written, { ids: places.keys(), by: { x: 0, y: 0 }, shownAt: places })
  const manifests = editor.host.algorithms()
  const [only] = selected.size === 1 ? selected : []
  const placeOf = (id: string): Point | undefined => document.operators.get(id)?.at ?? places.get(id)
  const near = place.at === null && only !== undefined ? placeOf(only) : undefined
  const { outputs = [] } = manifestOf(manifests, document.operators.get(only ?? '')) ?? {}
  const gap = place.into === undefined ? null : gapIn(document, place.into, placeOf)
  // A source of a table joins the top row, unless it is about to wait for the selected flow operator.
  const isSource =
    entry.kind === 'algorithm' &&
    entry.manifest.inputs.length === 0 &&
    entry.manifest.outputs[0]?.type === 'Table' &&
    document.operators.get(only ?? '')?.flow == null
  const at =
    gap?.at ??
    place.at ??
    (isSource ? findTopmost([...document.operators.values()].flatMap((each) => each.at ?? [])) : undefined) ??
    (near === undefined
      ? middleOf(editor)
      : { x: near.x + step.x, y: near.y + (outputs.length > 1 ? branchStep : step.y) })
  const what =
    entry.kind === 'task'
      ? { task: entry.name ?? newTask }
      : entry.kind === 'flow'
        ? { flow: entry.flow }
        : { algorithm: plainName(entry.manifest) }
  const after = addOperator(gap?.document ?? document, {
    what,
    params: isPythonStep(what.algorithm ?? null) ? { code: starterCode } : {},
    title: editor.host.nameOf(entry),
    at: new FreeSpace(gap?.document ?? document).claim(
      place.at === null ? at : { x: at.x - operatorSize.width / 2, y: at.y },
    ),
  })
  const [id] = addedOperators(document, after)
  if (id === undefined) return
  editor.change(() => wireAdded(after, manifests, { id, only, place }))
  editor.select([id])
  const view = editor.host.view()
  const box = boxOf(editor, id)
  if (view !== null && box !== null) {
    view.reveal(box)
    view.focus(id)
  }
}

interface Insertion {
  readonly params: JsonObject
  readonly from: Output
  /** The edges from that output that will pass through the new operator. */
  readonly edges: readonly Edge[]
}

/** Adds an operator that changes a table on its way, in one step of the history, and opens its form. */
export function insertEntry(
  editor: Editor,
  manifest: AlgorithmManifest,
  { params, from, edges }: Insertion,
): void {
  const { document: written, places } = editor.store.getState()
  let document = moveOperators(written, { ids: places.keys(), by: { x: 0, y: 0 }, shownAt: places })
  const placeOf = (id: string): Point | undefined => document.operators.get(id)?.at ?? undefined
  for (const edge of edges) document = gapIn(document, edge, placeOf)?.document ?? document
  const { x, y } = placeOf(from.operator) ?? middleOf(editor)
  const after = addOperator(document, {
    what: { algorithm: plainName(manifest) },
    params,
    title: editor.host.nameOf({ kind: 'algorithm', manifest }),
    at: new FreeSpace(document).claim({ x, y: y + step.y }),
  })
  const [id] = addedOperators(document, after)
  if (id === undefined) return
  editor.change(() => wireThrough(after, { id, from, edges }))
  editor.select([id])
  const box = boxOf(editor, id)
  if (box !== null) editor.host.view()?.reveal(box)
  editor.host.openForm()
}

/** Room between the ends of an edge: what comes after it moves down. */
function gapIn(
  document: DagDocument,
  { source, target }: Edge,
  placeOf: (id: string) => Point | undefined,
): { readonly document: DagDocument; readonly at: Point } | null {
  const [above, below] = [placeOf(source), placeOf(target)]
  if (above === undefined || below === undefined) return null
  const at = { x: below.x, y: above.y + step.y }
  const missing = at.y + step.y - below.y
  if (missing <= 0) return { document, at }
  const ids = [target, ...reachedFrom(document, target, 'downstream')]
  return { document: moveOperators(document, { ids, by: { x: 0, y: missing } }), at }
}

function middleOf(editor: Editor): Point {
  const middle = editor.host.view()?.middle() ?? { x: 200, y: 100 }
  return { x: middle.x - operatorSize.width / 2, y: middle.y - operatorSize.height / 2 }
}
