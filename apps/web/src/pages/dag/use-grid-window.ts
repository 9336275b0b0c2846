import { useLayoutEffect, useRef, useState, type RefObject } from 'react'

export const rowHeight = 26
/** The rows above the operators: versions, bars with their times, and checkboxes. */
export const headHeight = 148

export interface GridSize {
  readonly nameWidth: number
  readonly cellWidth: number
  readonly rows: number
  /** The ids of the runs. */
  readonly columns: readonly string[]
}

/** Cells are drawn in blocks, so that most scroll events draw nothing. */
const block = 2

const rangeOf = (offset: number, length: number, size: number, count: number): number[] => {
  const first = Math.max(0, Math.floor(offset / size / block) * block - block)
  const end = Math.min(count, first + Math.ceil(length / size) + 3 * block)
  return Array.from({ length: Math.max(0, end - first) }, (_, index) => first + index)
}

/** Tracks which rows and columns are in view. The view starts at the latest runs, and follows them while it is there. */
export function useGridWindow(frame: RefObject<HTMLElement | null>, size: GridSize) {
  const { nameWidth, cellWidth, rows, columns } = size
  const [view, setView] = useState({ left: 0, top: 0, width: 0, height: 0 })
  const anchor = useRef<{ readonly id: string | undefined; readonly offset: number } | null>(null)
  const measure = (): void => {
    const element = frame.current
    if (element === null) return
    const { scrollLeft, scrollTop, scrollWidth, clientWidth: width, clientHeight: height } = element
    const isAtEnd = scrollLeft + width >= scrollWidth - 2
    anchor.current = isAtEnd
      ? null
      : { id: columns[Math.floor(scrollLeft / cellWidth)], offset: scrollLeft % cellWidth }
    const [left, top] = [
      scrollLeft - (scrollLeft % (block * cellWidth)),
      scrollTop - (scrollTop % (block * rowHeight)),
    ]
    setView((old) =>
      old.left === left && old.top === top && old.width === width && old.height === height
        ? old
        : { left, top, width, height },
    )
  }
  const latestMeasure = useRef(measure)
  // Older runs arrive on the left. The run that was in view must stay where it is.
  useLayoutEffect(() => {
    latestMeasure.current = measure
    const element = frame.current
    if (element === null) return
    const index = columns.indexOf(anchor.current?.id ?? '')
    const left = index < 0 ? element.scrollWidth : index * cellWidth + (anchor.current?.offset ?? 0)
    if (Math.abs(element.scrollLeft - left) >= 1) element.scrollTo({ left })
    measure()
    // oxlint-disable-next-line react-hooks/exhaustive-deps -- only a change of the columns may move the view
  }, [columns.join(), cellWidth])
  useLayoutEffect(() => {
    const observer = new ResizeObserver(() => latestMeasure.current())
    if (frame.current !== null) observer.observe(frame.current)
    return () => observer.disconnect()
  }, [frame])

  /** Scrolls as little as needed. A negative row is part of the head, which is always in view. */
  const reveal = (row: number, column: number): void => {
    const element = frame.current
    if (element === null) return
    const { scrollLeft, scrollTop, clientWidth, clientHeight } = element
    const clamp = (offset: number, index: number, step: number, room: number): number =>
      Math.min(index * step, Math.max(offset, (index + 1) * step - room))
    element.scrollTo({
      left: clamp(scrollLeft, column, cellWidth, clientWidth - nameWidth),
      top: row < 0 ? scrollTop : clamp(scrollTop, row, rowHeight, clientHeight - headHeight),
    })
    measure()
  }
  return {
    width: view.width,
    rows: rangeOf(view.top, view.height - headHeight, rowHeight, rows),
    columns: rangeOf(view.left, view.width - nameWidth, cellWidth, columns.length),
    onScroll: measure,
    reveal,
  }
}
