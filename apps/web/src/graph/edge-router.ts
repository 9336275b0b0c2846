/** Finds a way around the operators for an edge whose curve would pass behind one, or touch another port. */
import type { Point } from '../document/document.ts'
import { measureBox, measurePorts, type OperatorShape } from './geometry.ts'
import { boundsOfPoints, grownBy, overlaps, type Rect } from './view-window.ts'

export interface EdgeEnds {
  readonly from: Point
  readonly to: Point
  /** An edge without ports leaves at the right and enters at the left. The others run from top to bottom. */
  readonly isSideways: boolean
}

/** The distances from an operator at which edges pass. Above and below, they stay clear of its ports. */
const lanes = { left: [24, 14], top: [23, 14] }
const clearance = 6
const portClearance = 4
/** Costs, in pixels of length: of a bend, and of each step along an edge from another port. */
const bendCost = 40
const sharedCost = 120
/** An edge that needs more steps keeps its curve, so that no graph can freeze the page. */
const maxSteps = 4_000
/** Operators this far from the edge still shape the detour. */
const reach = 240

interface Step extends Point {
  readonly column: number
  readonly row: number
  readonly isLevel: boolean
  readonly cost: number
  /** The cost plus an estimate of the rest. */
  readonly rank: number
  readonly previous: Step | null
}

interface Stretch {
  readonly box: Rect
  readonly port: string
}

/** Routes the edges of one arrangement of operators. Later edges avoid the lanes of earlier ones. */
export class EdgeRouter {
  readonly #operators: readonly { readonly box: Rect; readonly shape: OperatorShape }[]
  readonly #taken: Stretch[] = []
  readonly #routes = new Map<string, readonly Point[] | null>()

  constructor(shapes: readonly OperatorShape[]) {
    this.#operators = shapes.map((shape) => ({ box: measureBox(shape.at), shape }))
  }

  /** Returns the corners of a detour, or null if the curve is clear or there is no way around. */
  route(ends: EdgeEnds): readonly Point[] | null {
    const { from, to } = ends
    const key = `${from.x} ${from.y} ${to.x} ${to.y}`
    const known = this.#routes.get(key)
    if (known !== undefined) return known
    const area = grownBy(boundsOfPoints([from, to]), reach)
    const wider = grownBy(area, reach)
    const around = this.#operators.filter(({ box }) => overlaps(box, wider))
    const near = around.map(({ box }) => box).filter((box) => overlaps(box, area))
    const ports = around
      .flatMap(({ shape }) => [...measurePorts(shape, 'inputs'), ...measurePorts(shape, 'outputs')])
      .map((box) => grownBy(box, portClearance))
    // Rows this close have no lane between their ports, and a detour would circle whole operators.
    const isTight = !ends.isSideways && Math.abs(to.y - from.y) < 10
    const obstacles = [
      ...near,
      ...ports.filter((box) => !isTight && overlaps(box, area) && !contains(box, from) && !contains(box, to)),
    ]
    const isClear = sampleCurve(ends).every((point) => !obstacles.some((box) => contains(box, point)))
    const walls = around.map(({ box }) => grownBy(box, clearance))
    // Between operators that stand very close, no way may avoid the ports.
    const route = isClear
      ? null
      : (this.#findDetour(ends, near, [...walls, ...ports], wider) ??
        this.#findDetour(ends, near, walls, wider))
    this.#routes.set(key, route)
    return route
  }

  /** A* on the grid of the lanes beside the nearby operators. */
  #findDetour(
    { from, to, isSideways }: EdgeEnds,
    near: readonly Rect[],
    walls: readonly Rect[],
    area: Rect,
  ): Point[] | null {
    const [stubX, stubY] = isSideways ? [8, 0] : [0, 5]
    const start = { x: from.x + stubX, y: from.y + stubY }
    const end = { x: to.x - stubX, y: to.y - stubY }
    if (walls.some((wall) => contains(wall, end))) return null
    const xs = listLanes([start.x, end.x], near, 'left', 'right')
    const ys = listLanes([start.y, end.y], near, 'top', 'bottom')
    const port = `${from.x} ${from.y}`
    const taken = this.#taken.filter((each) => each.port !== port && overlaps(each.box, area))
    const [column, row] = [xs.indexOf(start.x), ys.indexOf(start.y)]
    const open: Step[] = [{ ...start, column, row, isLevel: isSideways, cost: 0, rank: 0, previous: null }]
    const visited = new Set<number>()
    for (let step = open.pop(); step !== undefined && visited.size < maxSteps; step = open.pop()) {
      if (step.x === end.x && step.y === end.y) return this.#take([from, ...listPoints(step), to], port)
      const id = 2 * (step.column * ys.length + step.row) + Number(step.isLevel)
      if (visited.has(id)) continue
      visited.add(id)
      for (const [right, down] of directions) {
        const [x, y] = [xs[step.column + right], ys[step.row + down]]
        if (x === undefined || y === undefined) continue
        const box = boundsOfPoints([step, { x, y }])
        if (walls.some((wall) => overlaps(wall, box))) continue
        const isLevel = down === 0
        const length = Math.abs(x - step.x) + Math.abs(y - step.y)
        const isShared = taken.some((each) => runsAlong(each.box, box))
        const cost =
          step.cost + length + (isShared ? sharedCost : 0) + (isLevel === step.isLevel ? 0 : bendCost)
        // The estimate is a little high, which finds a good way in far fewer steps than the best one takes.
        const rank = cost + 1.2 * (Math.abs(end.x - x) + Math.abs(end.y - y))
        const next = {
          x,
          y,
          column: step.column + right,
          row: step.row + down,
          isLevel,
          cost,
          rank,
          previous: step,
        }
        open.splice(open.findLastIndex((each) => each.rank >= rank) + 1, 0, next)
      }
    }
    return null
  }

  /** Drops the points that are no corners, and remembers the lanes as taken. */
  #take(points: readonly Point[], port: string): Point[] {
    const corners = points.filter(({ x, y }, at) => {
      const [before, after] = [points[at - 1], points[at + 1]]
      return !((before?.x === x && after?.x === x) || (before?.y === y && after?.y === y))
    })
    for (let at = 1; at < corners.length; at++)
      this.#taken.push({ box: boundsOfPoints(corners.slice(at - 1, at + 1)), port })
    return corners
  }
}

const contains = ({ left, top, right, bottom }: Rect, { x, y }: Point): boolean =>
  x > left && x < right && y > top && y < bottom

const directions = [
  [1, 0],
  [-1, 0],
  [0, 1],
  [0, -1],
] as const

function listLanes(
  ends: readonly number[],
  boxes: readonly Rect[],
  low: keyof typeof lanes,
  high: keyof Rect,
): number[] {
  const beside = boxes.flatMap((box) => lanes[low].flatMap((gap) => [box[low] - gap, box[high] + gap]))
  return [...new Set([...ends, ...beside])].toSorted((a, b) => a - b)
}

function listPoints(last: Step): Point[] {
  const points: Point[] = []
  for (let step: Step | null = last; step !== null; step = step.previous)
    points.push({ x: step.x, y: step.y })
  return points.toReversed()
}

/** Whether two straight stretches have the same direction and would be seen as one line. */
const runsAlong = (a: Rect, b: Rect): boolean =>
  a.top === a.bottom
    ? b.top === b.bottom && overlaps({ ...a, top: a.top - 5, bottom: a.top + 5 }, b)
    : b.left === b.right && overlaps({ ...a, left: a.left - 5, right: a.left + 5 }, b)

/** Points of the Bézier curve that React Flow draws between these ends, about 10 pixels apart. */
export function sampleCurve({ from, to, isSideways }: EdgeEnds): Point[] {
  const distance = isSideways ? to.x - from.x : to.y - from.y
  const pull = distance >= 0 ? distance / 2 : 6.25 * Math.sqrt(-distance)
  const [pullX, pullY] = isSideways ? [pull, 0] : [0, pull]
  const count = Math.min(400, Math.ceil(Math.hypot(to.x - from.x, to.y - from.y) / 10) + 4)
  return Array.from({ length: count - 1 }, (_, index) => {
    const t = (index + 1) / count
    const u = 1 - t
    const mix = (a: number, b: number, by: number): number =>
      u ** 3 * a + 3 * u * u * t * (a + by) + 3 * u * t * t * (b - by) + t ** 3 * b
    return { x: mix(from.x, to.x, pullX), y: mix(from.y, to.y, pullY) }
  })
}

/** The SVG path through these corners, rounded, and the middle of its longest stretch. */
export function drawRoute(corners: readonly Point[]): readonly [path: string, x: number, y: number] {
  let [path, longest, middle] = ['', -1, { x: 0, y: 0 }]
  corners.forEach((corner, at) => {
    const [before, after] = [corners[at - 1], corners[at + 1]]
    if (before === undefined) path = `M${corner.x} ${corner.y}`
    else if (after === undefined) path += `L${corner.x} ${corner.y}`
    else {
      const radius = Math.min(12, distanceOf(before, corner) / 2, distanceOf(corner, after) / 2)
      const toward = ({ x, y }: Point): string =>
        `${corner.x + Math.sign(x - corner.x) * radius} ${corner.y + Math.sign(y - corner.y) * radius}`
      path += `L${toward(before)}Q${corner.x} ${corner.y} ${toward(after)}`
    }
    if (before === undefined || distanceOf(before, corner) <= longest) return
    longest = distanceOf(before, corner)
    middle = { x: (before.x + corner.x) / 2, y: (before.y + corner.y) / 2 }
  })
  return [path, middle.x, middle.y]
}

const distanceOf = (a: Point, b: Point): number => Math.hypot(a.x - b.x, a.y - b.y)
