import { useStore } from '@xyflow/react'
import { useEffect, useRef } from 'react'
import type { GraphOperator } from './graph-data.ts'
import type { GraphView } from './graph-view.ts'
import { farScale } from './use-graph-window.ts'

export interface FirstView {
  readonly view: GraphView
  readonly operators: readonly GraphOperator[]
  readonly selected: ReadonlySet<string>
  readonly start: ((view: GraphView) => void) | undefined
  readonly hasSize: boolean
}

/**
 * Brings the graph into view, and again when a panel takes or gives room. Once somebody has moved the view, only
 * the selected operator is kept in sight.
 */
export function useFirstView({ view, operators, selected, start, hasSize }: FirstView): void {
  const placed = useRef<string | null>(null)
  const size = useStore(({ width, height }) => `${width} ${height}`)
  const isFilled = operators.length > 0
  useEffect(() => {
    if (!hasSize || !isFilled) return
    const place = (): string => JSON.stringify(view.current())
    const only = selected.size === 1 ? operators.find(({ id }) => selected.has(id)) : undefined
    const wasLegible = placed.current !== null && view.current().scale >= farScale
    if (placed.current !== null && placed.current !== place() && !view.isFitted()) {
      if (only !== undefined) view.reveal(only)
      return
    }
    if (start === undefined) view.fit(operators)
    else start(view)
    // Above an open table, a long DAG fits only at a size that nobody can read.
    if (wasLegible && only !== undefined) view.reveal(only)
    placed.current = place()
    // What changes later in the graph does not move the view.
    // oxlint-disable-next-line react/exhaustive-deps
  }, [hasSize, isFilled, size])
}
