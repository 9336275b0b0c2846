/** Keeps the rows of a live list in place, so that a click never reaches a row that has just moved under the pointer. */
import { useEffect, useState, type DOMAttributes, type MouseEvent, type PointerEvent } from 'react'

interface PlacedRow<Row> {
  readonly key: string
  readonly row: Row
  /** It has left the list, and only holds its place. */
  readonly isGone: boolean
}

/** Shown rows keep their order, and new ones come last. Their content stays live. */
function keepPlaces<Row>(
  shown: readonly PlacedRow<Row>[],
  live: readonly PlacedRow<Row>[],
): PlacedRow<Row>[] {
  const unplaced = new Map(live.map((each) => [each.key, each]))
  const kept = shown.map((old) => {
    const now = unplaced.get(old.key)
    unplaced.delete(old.key)
    return now ?? { ...old, isGone: true }
  })
  return [...kept, ...unplaced.values()]
}

/** Unless `isHeld`, the rows are shown as they come. */
export function useSteadyRows<Row>(
  rows: readonly Row[],
  keyOf: (row: Row, place: number) => string,
  isHeld: boolean,
): readonly PlacedRow<Row>[] {
  const [held, hold] = useState<readonly PlacedRow<Row>[]>([])
  const live = rows.map((row, place) => ({ key: keyOf(row, place), row, isGone: false }))
  const placed = isHeld ? keepPlaces(held, live) : []
  if (placed.length !== held.length || placed.some(({ row }, place) => row !== held[place]?.row)) hold(placed)
  return isHeld ? placed : live
}

/** Gives whether the mouse is over a row, and the handlers for the rows' parent. */
export function usePointedRow(): readonly [boolean, DOMAttributes<HTMLElement>] {
  const [list, setList] = useState<HTMLElement | null>(null)
  const [hasFollowedLink, setFollowedLink] = useState(false)
  useEffect(() => {
    if (list === null) return
    const listening = new AbortController()
    const options = { signal: listening.signal, capture: true }
    const release = (): void => {
      setList(null)
      setFollowedLink(false)
    }
    // React's own event would count a dialog that a row has opened as part of the list.
    list.addEventListener('pointerleave', release, { signal: listening.signal })
    // Somebody who types a filter or goes back expects other rows.
    for (const name of ['keydown', 'input', 'popstate']) window.addEventListener(name, release, options)
    return () => listening.abort()
  }, [list])
  const point = ({ currentTarget, target, pointerType }: PointerEvent<HTMLElement>): void => {
    if (pointerType !== 'touch' && currentTarget.contains(target as Node)) setList(currentTarget)
  }
  // A link that stays on the page, such as a tag, filters the list. Its rows arrive while the pointer is still here.
  const follow = ({ target, ctrlKey, metaKey }: MouseEvent): void => {
    if (!ctrlKey && !metaKey && (target as Element).closest('a') !== null) setFollowedLink(true)
  }
  return [list !== null && !hasFollowedLink, { onPointerMove: point, onClickCapture: follow }]
}
