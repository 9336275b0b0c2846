import { useStoreApi, type ReactFlowState } from '@xyflow/react'
import { useEffect, useState } from 'react'
import { stretch } from './geometry.ts'
import { holds, widened, type Rect } from './view-window.ts'

/** Below this scale operators are coloured rectangles in one drawing. */
export const farScale = 0.35

export interface GraphWindow {
  readonly isFar: boolean
  /** What is in view and around it; it stays until the view leaves it. */
  readonly area: Rect
}

/** The visible area, in the coordinates of the document. */
export const viewOf = ({ transform: [x, y, scale], width, height }: ReactFlowState): Rect => ({
  left: -x / scale / stretch.x,
  top: -y / scale / stretch.y,
  right: (width - x) / scale / stretch.x,
  bottom: (height - y) / scale / stretch.y,
})

/** Changes only when the view leaves the last area, so that most steps of a pan draw nothing anew. */
export function useGraphWindow(hasSize: boolean): GraphWindow | null {
  const store = useStoreApi()
  const [window, setWindow] = useState<GraphWindow | null>(null)
  useEffect(() => {
    if (!hasSize) return
    // React renders once more even for a state that stays the same, so it is told of real changes only.
    let previous: GraphWindow | null = null
    const look = (state: ReactFlowState): void => {
      if (state.width === 0) return
      const view = viewOf(state)
      const isFar = state.transform[2] < farScale
      const isKept =
        previous !== null &&
        previous.isFar === isFar &&
        (isFar ||
          (holds(previous.area, view) &&
            // Zoomed in: less is needed than was.
            previous.area.right - previous.area.left < 4 * (view.right - view.left)))
      if (isKept) return
      previous = { isFar, area: widened(view, 0.3) }
      setWindow(previous)
    }
    look(store.getState())
    return store.subscribe(look)
  }, [store, hasSize])
  return window
}
