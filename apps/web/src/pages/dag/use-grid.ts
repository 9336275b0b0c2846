import type { QueryOf } from '@celeriac/client'
import type { DagGridView } from '@celeriac/contracts/http'
import { useInfiniteQuery } from '@tanstack/react-query'
import { api, requests, type ApiError } from '../../api/client.ts'
import { keyOf, queryClient } from '../../api/queries.ts'

export type GridFilter = Pick<QueryOf<'getDagGrid'>, 'state' | 'from' | 'until' | 'drafts'>

interface Pages {
  readonly pages: readonly DagGridView[]
}

const isOpen = ({ state }: DagGridView['items'][number]): boolean =>
  state === 'queued' || state === 'running' || state === 'cancelling'

/** The grid of a DAG, page by page. It is read again every few seconds, and more often while runs are open. */
export function useGrid(dag: string, filter: GridFilter) {
  const queryKey = [...keyOf(requests.getDagGrid(dag, filter)), 'pages']
  return useInfiniteQuery<DagGridView, ApiError, Pages, readonly unknown[], string | undefined>({
    queryKey,
    queryFn: ({ pageParam: cursor, signal }) =>
      readPage(
        (since) => api.getDagGrid(dag, { ...filter, cursor, cells_since: since }, { signal }),
        queryClient.getQueryData<Pages>(queryKey)?.pages ?? [],
      ),
    initialPageParam: undefined,
    getNextPageParam: (page) => page.next_cursor,
    // The page stays while another filter loads, but never stands in for another DAG.
    placeholderData: (previous, query) => (query?.queryKey[0] === queryKey[0] ? previous : undefined),
    refetchInterval: ({ state }) =>
      state.data?.pages.some(({ items }) => items.some(isOpen)) ? 2_000 : 5_000,
  })
}

/** Finished runs keep the cells that are known, so a refresh reads only what changes. Any doubt reads the whole page. */
export async function readPage(
  read: (cellsSince: string | undefined) => Promise<DagGridView>,
  earlier: readonly DagGridView[],
): Promise<DagGridView> {
  const known = new Map(earlier.flatMap(({ items }) => items.map((run) => [run.id, run] as const)))
  const page = await read(earlier[0]?.read_at)
  const items = page.items.map((run) => {
    const before = known.get(run.id)
    return run.cells === undefined && before?.version === run.version ? { ...run, cells: before.cells } : run
  })
  return earlier.length > 0 && items.some(({ cells }) => cells === undefined)
    ? read(undefined)
    : { ...page, items }
}
