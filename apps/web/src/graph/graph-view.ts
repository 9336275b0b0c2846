import { getViewportForBounds, useReactFlow, useStoreApi } from '@xyflow/react'
import { useMemo } from 'react'
import type { Point } from '../document/document.ts'
import { operatorSize, type GraphOperator } from './graph-data.ts'
import { viewOf } from './use-graph-window.ts'
import { boundsOf, type Rect } from './view-window.ts'

export const scales = { least: 0.02, most: 2 } as const

/** Kept free around what is brought into view. */
const margin = 24

/** Where the graph is looked at from. */
export interface GraphView {
  /** All of these in view. */
  fit(operators: Iterable<GraphOperator>): void
  /** Moves only when it is out of view, or too small to read. */
  reveal(operator: GraphOperator): void
  zoomBy(factor: number): void
  zoomTo(scale: number): void
  place(view: { readonly at: Point; readonly scale: number }): void
  current(): { readonly at: Point; readonly scale: number }
  /** From the screen to the graph. */
  toGraph(screen: Point): Point
  /** The middle of what is seen, in the graph. */
  middle(): Point
  /** The operator gets the focus of the keyboard, once it is drawn. */
  focus(id: string): void
  /** The part of the graph that is in view. */
  seen(): Rect
}

export function useGraphView(): GraphView {
  const flow = useReactFlow()
  const store = useStoreApi()
  return useMemo(() => {
    const seen = (): Rect => viewOf(store.getState())
    const middle = (): Point => {
      const { left, top, right, bottom } = seen()
      return { x: (left + right) / 2, y: (top + bottom) / 2 }
    }
    return {
      fit(operators) {
        const bounds = boundsOf(operators)
        const { width, height } = store.getState()
        if (bounds === null || width === 0) return
        const { left: x, top: y, right, bottom } = bounds
        const box = { x, y, width: right - x, height: bottom - y }
        void flow.setViewport(getViewportForBounds(box, width, height, scales.least, 1.1, 0.12))
      },
      reveal({ at: { x, y } }) {
        const { width, height } = operatorSize
        const box = { left: x, top: y, right: x + width, bottom: y + height }
        const scale = flow.getZoom()
        const view = seen()
        if (scale < 0.5) {
          void flow.setCenter(x + width / 2, y + height / 2, { zoom: 0.8 })
          return
        }
        // No further than needed: one keeps seeing what one was looking at.
        const by = (start: number, end: number, from: number, to: number): number =>
          start < from + margin ? from + margin - start : Math.min(0, to - margin - end)
        const [right, down] = [
          by(box.left, box.right, view.left, view.right),
          by(box.top, box.bottom, view.top, view.bottom),
        ]
        if (right === 0 && down === 0) return
        const now = flow.getViewport()
        void flow.setViewport({ x: now.x + right * scale, y: now.y + down * scale, zoom: scale })
      },
      zoomBy: (factor) => void flow.zoomTo(flow.getZoom() * factor),
      zoomTo: (scale) => void flow.zoomTo(scale),
      place: ({ at, scale }) => void flow.setViewport({ ...at, zoom: scale }),
      current: () => {
        const { x, y, zoom: scale } = flow.getViewport()
        return { at: { x, y }, scale }
      },
      toGraph: (screen) => flow.screenToFlowPosition(screen),
      middle,
      focus(id) {
        const { domNode } = store.getState()
        const look = (left: number): void => {
          const element = domNode?.querySelector<HTMLElement>(
            `.react-flow__node[data-id="${CSS.escape(id)}"]`,
          )
          if (element !== null && element !== undefined) element.focus({ preventScroll: true })
          else if (left > 0) requestAnimationFrame(() => look(left - 1))
        }
        look(10)
      },
      seen,
    }
  }, [flow, store])
}
