import { plainName } from '../../api/algorithm-names.ts'
import type { JsonObject } from '@celeriac/core'
import { isPythonStep, type AlgorithmManifest } from '@celeriac/dag'
import { addedOperators, addOperator, moveOperators } from '../../document/commands/index.ts'
import type { DagDocument, Edge, Point } from '../../document/document.ts'
import { operatorSize } from '../../graph/graph-data.ts'
import type { Output } from './add-sources.ts'
import { wireAdded, wireThrough, type Place } from './add-wiring.ts'
import type { Editor } from '../editor-state.ts'
import { starterCode } from '../../steps/step-files.ts'
import { placeWired } from '../layout/make-room.ts'
import { findTopmost, FreeSpace, rowStep } from '../layout/missing-places.ts'
import { boxOf, fitAll } from '../commands/navigate.ts'
import type { PaletteEntry } from './palette-entries.ts'

const newTask = 'tasks.name'

/** Puts an operator on the canvas, wires it to where it was asked for, and chooses it. */
export function addEntry(editor: Editor, entry: PaletteEntry, place: Place = { at: null }): void {
  const { selected } = editor.store.getState()
  const document = pinPlaces(editor)
  const manifests = editor.host.algorithms()
  const [only] = selected.size === 1 ? selected : []
  const near = document.operators.get(only ?? '')?.at
  // A source of a table joins the top row, unless it is about to wait for the selected flow operator.
  const isSource =
    entry.kind === 'algorithm' &&
    entry.manifest.inputs.length === 0 &&
    entry.manifest.outputs[0]?.type === 'Table' &&
    document.operators.get(only ?? '')?.flow == null
  const at =
    place.at ??
    (isSource ? findTopmost([...document.operators.values()].flatMap((each) => each.at ?? [])) : undefined) ??
    (near == null ? middleOf(editor) : { x: near.x, y: near.y + rowStep })
  const what =
    entry.kind === 'task'
      ? { task: entry.name ?? newTask }
      : entry.kind === 'flow'
        ? { flow: entry.flow }
        : { algorithm: plainName(entry.manifest) }
  const after = addOperator(document, {
    what,
    params: isPythonStep(what.algorithm ?? null) ? { code: starterCode } : {},
    title: editor.host.nameOf(entry),
    at: new FreeSpace(document).claim(place.at === null ? at : { x: at.x - operatorSize.width / 2, y: at.y }),
  })
  const [id] = addedOperators(document, after)
  if (id === undefined) return
  const wired = wireAdded(after, manifests, { id, only, place })
  const isPlacedByUs = place.at === null || place.into !== undefined
  editor.change(() => (isPlacedByUs ? placeWired(wired, manifests, id) : wired))
  showAdded(editor, id, isPlacedByUs)
  editor.host.view()?.focus(id)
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
  const document = pinPlaces(editor)
  const after = addOperator(document, {
    what: { algorithm: plainName(manifest) },
    params,
    title: editor.host.nameOf({ kind: 'algorithm', manifest }),
    at: middleOf(editor),
  })
  const [id] = addedOperators(document, after)
  if (id === undefined) return
  editor.change(() => placeWired(wireThrough(after, { id, from, edges }), editor.host.algorithms(), id))
  showAdded(editor, id, true)
  editor.host.openForm()
}

/** Before some operators get coordinates or move, the others must keep the places at which they are shown. */
function pinPlaces({ store }: Editor): DagDocument {
  const { document, places } = store.getState()
  return moveOperators(document, { ids: places.keys(), by: { x: 0, y: 0 }, shownAt: places })
}

/** A view that showed the whole DAG goes on doing so, unless the user chose the place. */
function showAdded(editor: Editor, id: string, mayFit: boolean): void {
  editor.select([id])
  if (mayFit && editor.host.view()?.isFitted() === true) fitAll(editor)
  const box = boxOf(editor, id)
  if (box !== null) editor.host.view()?.reveal(box)
}

function middleOf(editor: Editor): Point {
  const middle = editor.host.view()?.middle() ?? { x: 200, y: 100 }
  return { x: middle.x - operatorSize.width / 2, y: middle.y - operatorSize.height / 2 }
}
