import {
  type Coord,
  coordCenter,
  coordGreedy,
  coordSimplex,
  type Decross,
  decrossDfs,
  decrossTwoLayer,
  graph,
  layeringLongestPath,
  layeringSimplex,
  type MutGraphNode,
  sugiyama,
  twolayerAgg,
} from 'd3-dag'
import { middleOf } from './commands/paste.ts'
import type { Edge, Point } from './document.ts'

export interface LayoutRequest {
  /** The operators to lay out: all, or the selection. */
  readonly operators: readonly { readonly id: string; readonly at: Point | null }[]
  /** Edges that lead out of them are passed over. */
  readonly edges: readonly (Pick<Edge, 'source' | 'target'> & Partial<Pick<Edge, 'sourcePort'>>)[]
  /** Of every operator. */
  readonly size: { readonly width: number; readonly height: number }
}

/** Up to here the coordinates are the best ones; beyond, the ones that are there in time. */
const mostOptimal = 100
/** Up to here edges are made as short as they can be. */
const mostShortened = 1_000
/** Places in all layers, those included that edges pass through: beyond, finer ways take minutes. */
const mostUncrossed = 20_000
const mostStraightened = 6_000

const sizeOf = (layers: readonly (readonly unknown[])[]): number =>
  layers.reduce((sum, layer) => sum + layer.length, 0)
const uncross = decrossTwoLayer().order(twolayerAgg()).passes(4)
const decrossInTime: Decross<unknown, unknown> = (layers) =>
  (sizeOf(layers) > mostUncrossed ? decrossDfs() : uncross)(layers)
const coordInTime: Coord<unknown, unknown> = (layers, separation) =>
  (sizeOf(layers) > mostStraightened ? coordCenter() : coordGreedy())(layers, separation)

const gapX = 24
/** Rows move closer together as they get more, so that twelve of them can be read on a laptop. */
const chooseGapY = (rows: number): number =>
  rows <= 8 ? 72 : rows === 10 ? 46 : rows === 11 || rows === 12 ? 38 : 58

/** Places from top to bottom, along the edges. The middle of what had places stays where it was. Gives places, no more. */
export function layoutOf({ operators, edges, size }: LayoutRequest): ReadonlyMap<string, Point> {
  if (operators.length === 0) return new Map()
  const drawing = graph<string, undefined>()
  const nodes = new Map<string, MutGraphNode<string, undefined>>()
  for (const { id } of operators) nodes.set(id, drawing.node(id))
  for (const [source, target] of forwardEdges([...nodes.keys()], edges)) {
    const [from, to] = [nodes.get(source), nodes.get(target)]
    if (from !== undefined && to !== undefined) drawing.link(from, to, undefined)
  }
  const layered = sugiyama().nodeSize([size.width, size.height]).gap([gapX, 0])
  if (operators.length <= mostOptimal) layered.coord(coordSimplex())(drawing)
  else {
    const layering = operators.length <= mostShortened ? layeringSimplex() : layeringLongestPath()
    layered.layering(layering).decross(decrossInTime).coord(coordInTime)(drawing)
  }
  const places = new Map<string, Point>()
  const rows = new Set([...nodes.values()].map(({ y }) => y)).size
  const spread = 1 + chooseGapY(rows) / size.height
  const sign = countCrossedOutputs(edges, nodes) > 0 ? -1 : 1
  // A layout tells the middles of operators, a document their corners.
  for (const [id, { x, y }] of nodes)
    places.set(id, { x: sign * x - size.width / 2, y: (y - size.height / 2) * spread })
  const before = middleOf(operators.flatMap(({ at }) => at ?? []))
  const after = middleOf([...places.values()])
  if (before === null || after === null) return rounded(places, { x: 0, y: 0 })
  return rounded(places, { x: before.x - after.x, y: before.y - after.y })
}

/** The pairs of outputs whose targets stand in the opposite order, less those in order. The layout knows no ports. */
function countCrossedOutputs(edges: LayoutRequest['edges'], places: ReadonlyMap<string, Point>): number {
  const previous = new Map<string, { readonly port: number; readonly x: number }>()
  let count = 0
  for (const { source, sourcePort: port, target } of edges) {
    const [x, other] = [places.get(target)?.x, previous.get(source)]
    if (x === undefined || port == null) continue
    if (other !== undefined) count -= Math.sign((port - other.port) * Math.round(x - other.x))
    previous.set(source, { port, x })
  }
  return count
}

const rounded = (places: ReadonlyMap<string, Point>, by: Point): ReadonlyMap<string, Point> =>
  new Map([...places].map(([id, { x, y }]) => [id, { x: Math.round(x + by.x), y: Math.round(y + by.y) }]))

/** Each pair once, without those that close a circle: a document in the making may have some. */
function forwardEdges(
  ids: readonly string[],
  edges: LayoutRequest['edges'],
): readonly (readonly [string, string])[] {
  const targets = new Map<string, Set<string>>(ids.map((id) => [id, new Set()]))
  for (const { source, target } of edges)
    if (source !== target && targets.has(target)) targets.get(source)?.add(target)
  const state = new Map<string, 'open' | 'done'>()
  const forward: (readonly [string, string])[] = []
  for (const id of ids) {
    if (state.has(id)) continue
    state.set(id, 'open')
    const frames = [{ id, left: [...(targets.get(id) ?? [])] }]
    for (let frame = frames.at(-1); frame !== undefined; frame = frames.at(-1)) {
      const next = frame.left.pop()
      if (next === undefined) {
        state.set(frame.id, 'done')
        frames.pop()
        continue
      }
      if (state.get(next) === 'open') continue
      forward.push([frame.id, next])
      if (state.has(next)) continue
      state.set(next, 'open')
      frames.push({ id: next, left: [...(targets.get(next) ?? [])] })
    }
  }
  return forward
}
