import type { Point } from '../document/document.ts'
import { operatorSize, type GraphData, type GraphOperator } from './graph-data.ts'

export interface Rect {
  readonly left: number
  readonly top: number
  readonly right: number
  readonly bottom: number
}

export function boundsOf(operators: Iterable<GraphOperator>): Rect | null {
  let [left, top, right, bottom] = [Infinity, Infinity, -Infinity, -Infinity]
  for (const { at } of operators) {
    left = Math.min(left, at.x)
    top = Math.min(top, at.y)
    right = Math.max(right, at.x + operatorSize.width)
    bottom = Math.max(bottom, at.y + operatorSize.height)
  }
  return left === Infinity ? null : { left, top, right, bottom }
}

export const boundsOfPoints = (points: readonly Point[]): Rect => ({
  left: Math.min(...points.map(({ x }) => x)),
  top: Math.min(...points.map(({ y }) => y)),
  right: Math.max(...points.map(({ x }) => x)),
  bottom: Math.max(...points.map(({ y }) => y)),
})

/** Rectangles that only touch do not overlap. */
export const overlaps = (a: Rect, b: Rect): boolean =>
  a.left < b.right && a.right > b.left && a.top < b.bottom && a.bottom > b.top

export const grownBy = ({ left, top, right, bottom }: Rect, pixels: number): Rect => ({
  left: left - pixels,
  top: top - pixels,
  right: right + pixels,
  bottom: bottom + pixels,
})

export const holds = (outer: Rect, inner: Rect): boolean =>
  outer.left <= inner.left &&
  outer.top <= inner.top &&
  outer.right >= inner.right &&
  outer.bottom >= inner.bottom

export const widened = ({ left, top, right, bottom }: Rect, by: number): Rect => {
  const [x, y] = [(right - left) * by, (bottom - top) * by]
  return { left: left - x, top: top - y, right: right + x, bottom: bottom + y }
}

const isIn = ({ at }: GraphOperator, { left, top, right, bottom }: Rect): boolean =>
  at.x < right && at.x + operatorSize.width > left && at.y < bottom && at.y + operatorSize.height > top

/** Whether the straight line from a to b touches the area: cut at each of its sides (Liang and Barsky). */
function crosses(ax: number, ay: number, bx: number, by: number, area: Rect): boolean {
  let [from, to] = [0, 1]
  const [dx, dy] = [bx - ax, by - ay]
  for (const [step, room] of [
    [-dx, ax - area.left],
    [dx, area.right - ax],
    [-dy, ay - area.top],
    [dy, area.bottom - ay],
  ] as const) {
    if (step === 0) {
      if (room < 0) return false
    } else if (step < 0) from = Math.max(from, room / step)
    else to = Math.min(to, room / step)
    if (from > to) return false
  }
  return true
}

/** What is drawn when this area is looked at: its operators, the edges through it, and the operators at their ends. */
export function partIn(
  { operators, edges }: GraphData,
  byId: ReadonlyMap<string, GraphOperator>,
  area: Rect,
): GraphData {
  const chosen = new Set(operators.filter((operator) => isIn(operator, area)))
  const { width, height } = operatorSize
  const lines = edges.filter(({ source, target }) => {
    const [a, b] = [byId.get(source), byId.get(target)]
    if (a === undefined || b === undefined) return false
    const isSeen =
      chosen.has(a) ||
      chosen.has(b) ||
      crosses(a.at.x + width / 2, a.at.y + height, b.at.x + width / 2, b.at.y, area)
    return isSeen
  })
  for (const { source, target } of lines) {
    for (const id of [source, target]) {
      const end = byId.get(id)
      if (end !== undefined) chosen.add(end)
    }
  }
  return { operators: [...chosen], edges: lines }
}
