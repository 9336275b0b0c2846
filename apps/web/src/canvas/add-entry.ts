import { plainName } from '../api/algorithm-names.ts'
import { isPythonStep } from '@celeriac/dag'
import { addedOperators, addOperator, moveOperators } from '../document/commands/index.ts'
import { manifestOf, type DagDocument, type Edge, type Point } from '../document/document.ts'
import { reachedFrom } from '../document/ports.ts'
import { operatorSize } from '../graph/graph-data.ts'
import { wireAdded, type Place } from './add-wiring.ts'
import type { Editor } from './editor-state.ts'
import { starterCode } from '../steps/step-files.ts'
import { boxOf } from './navigate.ts'
import type { PaletteEntry } from './palette-entries.ts'

const step = { x: 0, y: 95 } as const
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
  const at =
    gap?.at ??
    place.at ??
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
    at: freePlace(
      gap?.document ?? document,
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

/** Beside what lies there already. */
function freePlace({ operators }: DagDocument, wish: Point): Point {
  const { width, height } = operatorSize
  const taken = [...operators.values()].flatMap(({ at }) => at ?? [])
  let { x, y } = wish
  const isTaken = (): boolean =>
    taken.some((at) => Math.abs(at.x - x) < width + 10 && Math.abs(at.y - y) < height + 10)
  for (let tries = 0; tries < 50 && isTaken(); tries += 1) x += width + 30
  return { x, y }
}
