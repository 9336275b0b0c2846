import { useState, type ReactNode } from 'react'
import { More } from '../../ui/loaded.tsx'

interface FirstFewProps<T> {
  readonly of: readonly T[]
  readonly count: number
  readonly children: (shown: readonly T[]) => ReactNode
}

/** A step may record thousands of curves or images, and drawing all at once would freeze the page. */
export function FirstFew<T>({ of: all, count, children }: FirstFewProps<T>) {
  const [shown, setShown] = useState(count)
  if (all.length === 0) return null
  return (
    <>
      {children(all.slice(0, shown))}
      <More of={{ hasNextPage: all.length > shown, fetchNextPage: () => setShown(2 * shown) }} isCompact />
    </>
  )
}
