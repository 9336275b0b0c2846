import { mergeExperimentPages, type QueryOf } from '@celeriac/client'
import { keepPreviousData, useInfiniteQuery } from '@tanstack/react-query'
import { useEffect, useMemo, useState } from 'react'
import { requests } from '../../api/client.ts'
import { keyOf, readQuery } from '../../api/queries.ts'

/** Merely opening the page must not read a history of a million runs. */
const pagesUnasked = 10

/** Loads all matching runs, page by page. The newest can be shown while the others arrive. */
export function useExperiments(filters: QueryOf<'listExperiments'>) {
  const request = (cursor?: string) => requests.listExperiments({ ...filters, mergeable: true, cursor })
  const address = JSON.stringify(filters)
  const [agreed, setAgreed] = useState<string | null>(null)
  const { data, error, refetch, hasNextPage, isFetching, isPlaceholderData, fetchNextPage } =
    useInfiniteQuery({
      queryKey: keyOf(request()),
      queryFn: ({ pageParam, signal }) => readQuery(request(pageParam)).queryFn({ signal }),
      initialPageParam: undefined as string | undefined,
      getNextPageParam: (page) => page.next_cursor,
      placeholderData: keepPreviousData,
      refetchInterval: ({ state }) => (state.data?.pages.length ?? 1) === 1 && 30_000,
      refetchOnWindowFocus: ({ state }) => state.data?.pages.length === 1,
    })
  const count = data?.pages.length ?? 0
  const isPaused = count >= pagesUnasked && agreed !== address
  const needsMore = hasNextPage && !isFetching && !isPaused && error === null
  useEffect(() => {
    if (needsMore) void fetchNextPage()
  }, [needsMore, count, fetchNextPage])
  return {
    data: useMemo(() => data && mergeExperimentPages(data.pages), [data]),
    error,
    refetch,
    isPlaceholderData,
    loadRest: isPaused ? () => setAgreed(address) : null,
  }
}
