/**
 * Documents place operators of `operatorSize`. The canvas draws them wider and lower, and stretches all coordinates by the
 * same factors. So operators that are apart in a document are apart on the canvas, whichever release placed them.
 */
import type { Point } from '../document/document.ts'
import { operatorSize, type GraphOperator } from './graph-data.ts'
import type { Rect } from './view-window.ts'

export const nodeSize = { width: 288, height: 46 } as const
export const stretch: Point = {
  x: nodeSize.width / operatorSize.width,
  y: nodeSize.height / operatorSize.height,
}

export const toCanvas = ({ x, y }: Point): Point => ({
  x: Math.round(x * stretch.x),
  y: Math.round(y * stretch.y),
})
export const toDocument = ({ x, y }: Point): Point => ({
  x: Math.round(x / stretch.x),
  y: Math.round(y / stretch.y),
})

/** Font sizes in an operator. Two lines of the compact size fill it, and the largest is for a title alone. */
export const textSizes = { usual: 13, compact: 21, largest: 30 } as const
export const legiblePixels = 12
/** Below this scale, an operator shows only its title and its state. */
const titleScale = 0.5

/** Text grows as the view zooms out, so that a graph above an open table can still be read. */
export const chooseTextSize = (scale: number): number =>
  scale < titleScale
    ? Math.min(textSizes.largest, Math.ceil((legiblePixels - 1) / scale))
    : Math.min(textSizes.compact, Math.max(textSizes.usual, Math.ceil(legiblePixels / scale)))

export const portHeight = 18

/** The middle of a port, measured from the left of its operator, and the width that its name may take. */
export const placePort = (index: number, count: number): { readonly x: number; readonly width: number } => ({
  x: ((index + 0.5) / count) * nodeSize.width,
  width: Math.min(132, nodeSize.width / count - 12),
})

export type OperatorShape = Pick<GraphOperator, 'at' | 'inputs' | 'outputs'>

export function measureBox(
  at: Point,
  { width, height }: { readonly width: number; readonly height: number } = nodeSize,
): Rect {
  const { x, y } = toCanvas(at)
  return { left: x, top: y, right: x + width, bottom: y + height }
}

export function measurePorts(operator: OperatorShape, side: 'inputs' | 'outputs'): Rect[] {
  const box = measureBox(operator.at)
  const top = (side === 'inputs' ? box.top : box.bottom) - portHeight / 2
  return operator[side].map((_, index, all) => {
    const { x, width } = placePort(index, all.length)
    const left = box.left + x - width / 2
    return { left, top, right: left + width, bottom: top + portHeight }
  })
}

/** A note grows with its text. This height is the room that a fitted view leaves for it. */
export const noteSize = { width: 200, height: 110 } as const
