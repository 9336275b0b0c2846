import { useReactFlow, useStoreApi } from '@xyflow/react'
import { useEffect, useMemo, useRef } from 'react'
import type { Point } from '../document/document.ts'
import { legiblePixels, measureBox, noteSize, stretch, textSizes, toCanvas, toDocument } from './geometry.ts'
import { operatorSize, type GraphOperator } from './graph-data.ts'
import { farScale, viewOf } from './use-graph-window.ts'
import { boundsOf, boundsOfPoints, type Rect } from './view-window.ts'

export const scales = { least: 0.02, most: 2 } as const

/** Below this scale, operators shorten their text to keep it legible. */
const legibleScale = legiblePixels / textSizes.usual
/** Kept free around what is brought into view. */
const margin = 18
/** Further screen pixels, which keep an operator's outputs clear of the edge and of the link in the corner. */
const buttonRoom = { x: 52, y: 14 }
/** Screen pixels around a fitted graph. Detours and the controls of the canvas need the room at the sides. */
const padding = { x: 56, y: 16 }

const listCorners = ({ left, top, right, bottom }: Rect): Point[] => [
  { x: left, y: top },
  { x: right, y: bottom },
]

/** Where the graph is looked at from. Places in the graph are in the coordinates of the document. */
export interface GraphView {
  /** Brings these operators into view, and the notes too unless that makes the operators illegible. */
  fit(operators: Iterable<GraphOperator>): void
  /** Whether nobody has panned or zoomed since the last `fit`. */
  isFitted(): boolean
  /** Moves only when it is out of view, or too small to read. */
  reveal(operator: Pick<GraphOperator, 'at'>): void
  zoomBy(factor: number): void
  zoomTo(scale: number): void
  place(view: { readonly at: Point; readonly scale: number }): void
  current(): { readonly at: Point; readonly scale: number }
  /** From the screen to the graph. */
  toGraph(screen: Point): Point
  /** The middle of what is seen, in the graph. */
  middle(): Point
  /** The operator or note gets the focus of the keyboard, once it is drawn. */
  focus(id: string): void
  /** The part of the graph that is in view. */
  seen(): Rect
}

export function useGraphView(notes: readonly Point[]): GraphView {
  const flow = useReactFlow()
  const store = useStoreApi()
  const latestNotes = useRef(notes)
  const fitted = useRef('')
  useEffect(() => {
    latestNotes.current = notes
  }, [notes])
  return useMemo(() => {
    const seen = (): Rect => viewOf(store.getState())
    const isFitted = (): boolean => fitted.current === store.getState().transform.join()
    const middle = (): Point => {
      const { left, top, right, bottom } = seen()
      return { x: Math.round((left + right) / 2), y: Math.round((top + bottom) / 2) }
    }
    return {
      fit(operators) {
        const bounds = boundsOf(operators)
        const { width, height } = store.getState()
        if (bounds === null || width === 0) return
        const boxes = latestNotes.current.map((note) => measureBox(note, noteSize))
        const corners = listCorners(bounds).map(toCanvas)
        const chooseZoom = (box: Rect): number =>
          Math.min(
            1,
            (width - 2 * padding.x) / (box.right - box.left),
            (height - 2 * padding.y) / (box.bottom - box.top),
          )
        const [bare, whole] = [
          boundsOfPoints(corners),
          boundsOfPoints([...corners, ...boxes.flatMap(listCorners)]),
        ]
        const shown = chooseZoom(whole) >= Math.min(legibleScale, chooseZoom(bare)) ? whole : bare
        const { left, top, right, bottom } = shown
        const zoom = Math.max(scales.least, chooseZoom(shown))
        const x = Math.round((width - (left + right) * zoom) / 2)
        const y = Math.round((height - (top + bottom) * zoom) / 2)
        fitted.current = [x, y, zoom].join()
        void flow.setViewport({ x, y, zoom })
      },
      isFitted,
      reveal({ at: { x, y } }) {
        const { width, height } = operatorSize
        const scale = flow.getZoom()
        const box = {
          left: x,
          top: y,
          right: x + width + buttonRoom.x / (stretch.x * scale),
          bottom: y + height + buttonRoom.y / (stretch.y * scale),
        }
        const view = seen()
        if (scale < farScale) {
          void flow.setCenter((x + width / 2) * stretch.x, (y + height / 2) * stretch.y, { zoom: 0.8 })
          return
        }
        // No further than needed: one keeps seeing what one was looking at.
        const by = (start: number, end: number, from: number, to: number): number =>
          start < from ? from + margin - start : end > to ? to - margin - end : 0
        const [right, down] = [
          by(box.left, box.right, view.left, view.right),
          by(box.top, box.bottom, view.top, view.bottom),
        ]
        if (right === 0 && down === 0) return
        const now = flow.getViewport()
        const next = { x: now.x + right * stretch.x * scale, y: now.y + down * stretch.y * scale }
        if (isFitted()) fitted.current = [next.x, next.y, scale].join()
        void flow.setViewport({ ...next, zoom: scale })
      },
      zoomBy: (factor) => void flow.zoomTo(flow.getZoom() * factor),
      zoomTo: (scale) => void flow.zoomTo(scale),
      place: ({ at, scale }) => void flow.setViewport({ ...at, zoom: scale }),
      current: () => {
        const { x, y, zoom: scale } = flow.getViewport()
        return { at: { x, y }, scale }
      },
      toGraph: (screen) => toDocument(flow.screenToFlowPosition(screen)),
      middle,
      focus(id) {
        const { domNode } = store.getState()
        const look = (left: number): void => {
          const element = domNode?.querySelector<HTMLElement>(
            `:is(.react-flow__node, textarea)[data-id="${CSS.escape(id)}"]`,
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
