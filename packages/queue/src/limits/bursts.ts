/** The bursts of a debounced key that have not started. Calls can arrive in any order, so a closed burst can still grow. */
import type { MergeLimit } from './task-limits.ts'

export interface Burst {
  readonly id: string
  /** The time of the call that opened it, from which `maxWait` counts. */
  readonly firstAt: number
  /** The time of its oldest call, which may have arrived later. */
  readonly earliestAt?: number
  readonly lastAt: number
  readonly dueAt: number
  readonly lastTaskId: string
  /** A run or another burst was ahead of it when it was opened, and no run has ended since. */
  readonly isBehind?: boolean
}

export interface Bursts {
  /** The latest burst. */
  readonly open?: Burst | undefined
  /** The bursts before it, oldest first. */
  readonly closed?: readonly Burst[]
}

const mostClosed = 8

const listBursts = ({ closed = [], open }: Bursts): readonly Burst[] =>
  open === undefined ? closed : [...closed, open]

const endOf = ({ periodMs, longestMs }: MergeLimit, { firstAt, lastAt }: Burst): number =>
  Math.min(lastAt + periodMs, firstAt + longestMs)

/** Finds the first burst that was not over when a call was made. */
export const findBurst = (limit: MergeLimit, bursts: Bursts, order: number): Burst | undefined =>
  listBursts(bursts).find((burst) => order < endOf(limit, burst))

/** Finds the next burst if a late call has filled the gap between the two. */
export function findSequel(limit: MergeLimit, bursts: Bursts, id: string): Burst | undefined {
  const all = listBursts(bursts)
  const index = all.findIndex((burst) => burst.id === id)
  const [own, next] = [all[index], all[index + 1]]
  return own && next && (next.earliestAt ?? next.firstAt) < endOf(limit, own) ? next : undefined
}

/** Replaces the burst with this id, or else opens it. */
export function putBurst(bursts: Bursts, burst: Burst): Bursts {
  const { open, closed = [] } = bursts
  if (open?.id === burst.id) return { open: burst }
  if (closed.some(({ id }) => id === burst.id))
    return { closed: closed.map((each) => (each.id === burst.id ? burst : each)) }
  return { open: burst, closed: listBursts(bursts).slice(-mostClosed) }
}

/** Removes a burst that starts, and the earlier ones, which its run answers. */
export function removeBurst({ open, closed = [] }: Bursts, id: string): Bursts {
  if (open?.id === id) return { open: undefined, closed: [] }
  return { closed: closed.slice(closed.findIndex((burst) => burst.id === id) + 1) }
}
