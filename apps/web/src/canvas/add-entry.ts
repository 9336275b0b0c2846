import { plainName } from '../api/algorithm-names.ts'
import { isPythonStep } from '@celeriac/dag'
import {
  addedOperators,
  addOperator,
  connect,
  disconnect,
  moveOperators,
} from '../document/commands/index.ts'
import { manifestOf, type DagDocument, type Edge, type Point, type Manifests } from '../document/document.ts'
import { firstFit, fitsWith, reachedFrom } from '../document/ports.ts'
import { operatorSize } from '../graph/graph-data.ts'
import type { PortPlace } from '../graph/port.tsx'
import type { Editor, Popup } from './editor-state.ts'
import { starterCode } from '../steps/step-files.ts'
import { boxOf } from './navigate.ts'
import type { PaletteEntry } from './palette-entries.ts'

type Place = Omit<Extract<Popup, { readonly kind: 'add' }>, 'kind' | 'screen'>

const step = { x: 0, y: 95 } as const
const newTask = 'tasks.name'

/** Puts an operator on the canvas, wires it to where it was asked for, and chooses it. */
export function addEntry(editor: Editor, entry: PaletteEntry, place: Place = { at: null }): void {
  const { document, selected, places } = editor.store.getState()
  const manifests = editor.host.algorithms()
  const [only] = selected.size === 1 ? selected : []
  const placeOf = (id: string): Point | undefined => document.operators.get(id)?.at ?? places.get(id)
  const near = place.at === null && only !== undefined ? placeOf(only) : undefined
  const gap = place.into === undefined ? null : gapIn(document, place.into, placeOf)
  const at =
    gap?.at ??
    place.at ??
    (near === undefined ? middleOf(editor) : { x: near.x + step.x, y: near.y + step.y })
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
  editor.change(() => wired(after, manifests, { id, only, place }))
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

interface Wiring {
  readonly id: string
  readonly only: string | undefined
  readonly place: Place
}

function wired(document: DagDocument, manifests: Manifests, { id, only, place }: Wiring): DagDocument {
  const { from, after, into } = place
  if (into !== undefined) return between(document, manifests, { id, edge: into })
  if (from !== undefined) return wiredTo(document, manifests, { id, from })
  if (after !== undefined)
    return connect(document, { edge: { source: after, sourcePort: null, target: id, targetPort: null } })
  if (only === undefined || place.at !== null) return document
  const fit = firstFit(document, manifests, { source: only, target: id })
  const isFlow = [only, id].some((each) => document.operators.get(each)?.flow != null)
  // An algorithm that reads nothing is not asked to wait for the one above it. Flow operators exist to be ordered.
  return fit === null || (fit.edge.sourcePort === null && !isFlow)
    ? document
    : connect(document, { edge: fit.edge, isMultiple: fit.isMultiple })
}

/** Through the first port of the new operator that takes, or gives, what the other has. */
function wiredTo(
  document: DagDocument,
  manifests: Manifests,
  { id, from }: { readonly id: string; readonly from: PortPlace },
): DagDocument {
  const manifest = manifestOf(manifests, document.operators.get(id))
  const isOut = from.side === 'out'
  const ports = (isOut ? manifest?.inputs : manifest?.outputs) ?? []
  const fitOf = fitsWith(document, manifests, {
    id: from.operator,
    side: isOut ? 'output' : 'input',
    port: from.index,
  })
  const fits = ports.flatMap(({ index }) => {
    const fit = fitOf({ id, side: isOut ? 'input' : 'output', port: index })
    return fit.fits ? [fit] : []
  })
  const best = fits.find(({ isFittedTable }) => !isFittedTable) ?? fits[0]
  return best === undefined ? document : connect(document, { edge: best.edge, isMultiple: best.isMultiple })
}

function between(
  document: DagDocument,
  manifests: Manifests,
  { id, edge }: { readonly id: string; readonly edge: Edge },
): DagDocument {
  const { source, sourcePort, target, targetPort } = edge
  if (sourcePort === null || targetPort === null) return document
  const first = wiredTo(document, manifests, {
    id,
    from: { operator: source, side: 'out', index: sourcePort },
  })
  const second = wiredTo(first, manifests, { id, from: { operator: target, side: 'in', index: targetPort } })
  return first === document ? document : disconnect(second, second === first ? [] : [edge])
}
