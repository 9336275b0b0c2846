import type { QueryOf } from '@celeriac/client'
import type { TaskCallPageView } from '@celeriac/contracts/http'
import { useInfiniteQuery, useQuery } from '@tanstack/react-query'
import { useRef, useState } from 'react'
import { api, ApiError } from '../api/client.ts'
import { resolveFilter, type CallFilter } from './call-filter.ts'

export const isHistoryOff = (error: unknown): boolean =>
  error instanceof ApiError && error.code === 'CONFLICT_HISTORY_OFF'

function readPage(filter: CallFilter, cursor: string | null, signal: AbortSignal): Promise<TaskCallPageView> {
  const query = { ...resolveFilter(filter), state: filter.state, retried: filter.retried, cursor }
  return api.listTaskCalls(query as QueryOf<'listTaskCalls'>, { signal })
}

export interface LiveOptions {
  /** The user reads or selects rows, so they must stay in place. Their contents are still updated. */
  readonly isHeld: boolean
  /** Nothing is polled. */
  readonly isPaused: boolean
}

/** Polls only the first page. Older pages are read once, and hold the list while they are shown. */
export function useLiveCalls(filter: CallFilter, { isHeld, isPaused }: LiveOptions) {
  const tookMs = useRef(0)
  const head = useQuery({
    queryKey: ['/api/v1/task-calls', filter, 'live'],
    async queryFn({ signal }) {
      const startedAt = performance.now()
      const page = await readPage(filter, null, signal)
      tookMs.current = performance.now() - startedAt
      return page
    },
    // A rare filter scans the whole history. Poll it less often, so that a page left open costs little.
    refetchInterval: ({ state }) =>
      isPaused || isHistoryOff(state.error) ? false : Math.min(30_000, Math.max(2_000, 20 * tookMs.current)),
    refetchOnWindowFocus: !isPaused,
    gcTime: 0,
  })
  const [held, setHeld] = useState<TaskCallPageView | null>(null)
  const [showsOlder, setShowsOlder] = useState(false)
  const shouldHold = isHeld || isPaused || showsOlder
  if (shouldHold && held === null && head.data?.items.length) setHeld(head.data)
  if (!shouldHold && held !== null) setHeld(null)

  const first = held ?? head.data
  const older = useInfiniteQuery({
    queryKey: ['older-task-calls', filter, held?.next_cursor],
    queryFn: ({ pageParam, signal }) => readPage(filter, pageParam, signal),
    initialPageParam: held?.next_cursor ?? null,
    getNextPageParam: ({ next_cursor: cursor }) => cursor,
    enabled: showsOlder && held !== null,
    staleTime: Infinity,
    gcTime: 0,
  })
  const pages = first === undefined ? [] : [first, ...((showsOlder && older.data?.pages) || [])]
  const latest = new Map(head.data?.items.map((call) => [call.id, call]))
  const shown = new Map(
    pages.flatMap(({ items }) => items).map((call) => [call.id, latest.get(call.id) ?? call]),
  )
  const newer = [...latest.keys()].filter((id) => !shown.has(id)).length
  return {
    head,
    rows: [...shown.values()],
    isHolding: held !== null,
    newer,
    /** The first page is all that is polled, so there may be more. */
    mayHaveMoreNewer: newer === latest.size && Boolean(head.data?.next_cursor),
    hasOlder: Boolean(pages.at(-1)?.next_cursor),
    older,
    showOlder: () => (showsOlder ? void older.fetchNextPage() : setShowsOlder(true)),
    async showLatest() {
      await head.refetch()
      setShowsOlder(false)
      setHeld(null)
    },
  }
}
