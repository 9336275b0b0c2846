/** Places a new operator between the operators that it is wired to, and moves others aside for it. */
import { addedOperators, moveOperators, placeOperators } from '../../document/commands/index.ts'
import {
  manifestOf,
  type DagDocument,
  type Edge,
  type Manifests,
  type Point,
} from '../../document/document.ts'
import { reachedFrom } from '../../document/ports.ts'
import { operatorSize } from '../../graph/graph-data.ts'
import { columnStep, FreeSpace, rowStep } from './missing-places.ts'
import { uncoverOperators } from './note-places.ts'

/** Edges that fan out or come together need more room than one that goes straight down. */
const branchStep = 120
const { width, height } = operatorSize

const locate = ({ operators }: DagDocument, ids: readonly string[]): Point[] =>
  ids.flatMap((id) => operators.get(id)?.at ?? [])
const listSources = ({ edges }: DagDocument, id: string): string[] =>
  edges.filter(({ target }) => target === id).map(({ source }) => source)
const listWhere = ({ operators }: DagDocument, matches: (at: Point) => boolean): string[] =>
  [...operators.values()].filter(({ at }) => at !== null && matches(at)).map(({ id }) => id)

/** Moves the targets down to `top`. All rows below `above` move with them, so that no other edge changes sides. */
function pushDown(
  document: DagDocument,
  targets: readonly string[],
  above: number,
  top: number,
): DagDocument {
  const missing = top - Math.min(...locate(document, targets).map(({ y }) => y))
  if (missing <= 0) return document
  const ids = new Set([
    ...targets.flatMap((id) => [id, ...reachedFrom(document, id, 'downstream')]),
    ...listWhere(document, ({ y }) => y > above + height),
  ])
  return uncoverOperators(moveOperators(document, { ids, by: { x: 0, y: missing } }), new Map())
}

/** An operator that is wired in by hand gets a row of its own. A DAG that was drawn sideways stays as it is. */
export function makeRoomForEdge(document: DagDocument, { source, sourcePort, target }: Edge): DagDocument {
  const [from, to] = locate(document, [source, target])
  if (from === undefined || to === undefined || sourcePort === null || to.y > from.y + height) return document
  const isBelowFeeder = locate(document, listSources(document, source)).some(
    ({ y }) => y + height < Math.min(from.y, to.y),
  )
  return isBelowFeeder ? pushDown(document, [target], from.y, from.y + branchStep) : document
}

/** Puts a wired operator below its sources, in the nearest free place where its edges cross the fewest others. */
export function placeWired(wired: DagDocument, manifests: Manifests, id: string): DagDocument {
  const sources = listSources(wired, id)
  const places = locate(wired, sources)
  if (places.length === 0) return wired
  const targets = wired.edges.filter(({ source }) => source === id).map(({ target }) => target)
  const above = Math.max(...places.map(({ y }) => y))
  const tables = sources
    .flatMap((source) => manifestOf(manifests, wired.operators.get(source))?.outputs ?? [])
    .filter(({ type }) => type === 'Table' || type === 'Model')
  const x = Math.round(places.reduce((sum, at) => sum + at.x, 0) / places.length)
  const y = above + (tables.length > 1 ? branchStep : rowStep)
  const opened = pushDown(wired, targets, above, y + rowStep)
  const columns = [0, 1, -1, 2, -2].map((column) => x + column * columnStep)
  const ids = listWhere(opened, (at) => at.x > x + width / 2)
  const arrangements = [
    { xs: [x, ...locate(opened, targets.slice(0, 1)).map((at) => at.x), ...columns], by: 0 },
    { xs: [x + columnStep], by: columnStep },
  ]
  let best = { document: wired, crossings: Infinity }
  for (const { xs, by } of arrangements) {
    const moved = moveOperators(opened, { ids: by === 0 ? [] : ids, by: { x: by, y: 0 } })
    const space = new FreeSpace({
      ...moved,
      operators: new Map([...moved.operators].filter(([key]) => key !== id)),
    })
    for (const wish of xs.filter((each) => by > 0 || space.isFree({ x: each, y }))) {
      const at = by > 0 ? space.claim({ x: wish, y }) : { x: wish, y }
      const document = placeOperators(moved, new Map([[id, at]]))
      const crossings = countCrossings(document, manifests, id)
      if (crossings < best.crossings) best = { document, crossings }
      if (crossings === 0) return by > 0 ? uncoverOperators(document, new Map()) : document
    }
  }
  return best.document
}

/** Moves pasted operators to the right, together, until they cover none of those that were there before. */
export function moveClear(before: DagDocument, after: DagDocument): DagDocument {
  const ids = addedOperators(before, after)
  const [space, places] = [new FreeSpace(before), locate(after, ids)]
  const by = { x: 0, y: 0 }
  while (!places.every(({ x, y }) => space.isFree({ x: x + by.x, y }))) by.x += columnStep / 2
  return moveOperators(after, { ids, by })
}

type Line = readonly [Point, Point]
const findSide = ([a, b]: Line, { x, y }: Point): number =>
  Math.sign((b.x - a.x) * (y - a.y) - (b.y - a.y) * (x - a.x))
const separates = (line: Line, [a, b]: Line): boolean => findSide(line, a) * findSide(line, b) < 0

/** Counts the edges that cross the operator or its edges, taking them all as straight lines. */
export function countCrossings({ operators, edges }: DagDocument, manifests: Manifests, id: string): number {
  const at = operators.get(id)?.at ?? { x: 0, y: 0 }
  const own: Line[] = [[at, { x: at.x + width, y: at.y + height }]]
  const others: Line[] = []
  for (const { source, sourcePort, target } of edges) {
    const [from, to] = [operators.get(source), operators.get(target)?.at]
    if (from?.at == null || to == null) continue
    const share = ((sourcePort ?? 0) + 0.5) / (manifestOf(manifests, from)?.outputs.length || 1)
    const lines = source === id || target === id ? own : others
    lines.push([
      { x: from.at.x + share * width, y: from.at.y + height },
      { x: to.x + width / 2, y: to.y },
    ])
  }
  return others.filter((other) => own.some((line) => separates(line, other) && separates(other, line))).length
}
