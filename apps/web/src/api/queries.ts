import type { ApiRequest, Page } from '@celeriac/client'
import {
  QueryClient,
  keepPreviousData,
  useInfiniteQuery,
  useMutation,
  useQuery,
  type UseMutationResult,
  type UseQueryResult,
} from '@tanstack/react-query'
import { api, ApiError } from './client.ts'

export const queryClient = new QueryClient({
  defaultOptions: {
    queries: {
      staleTime: 2_000,
      // What the server refused, it refuses again.
      retry: (failures, error) =>
        failures < 2 && error instanceof ApiError && [0, 502, 503].includes(error.status),
    },
  },
})

export interface ReadOptions {
  /** Asked again while the page is visible. */
  readonly everyMs?: number
  readonly isOff?: boolean
}

/** The key is the address, so that pages that ask for the same share one answer. */
export const keyOf = ({ path, query = {} }: ApiRequest) => [path, query] as const

/** An empty search or filter field is omitted from the query. */
function read<T>(request: ApiRequest<T>, signal: AbortSignal): Promise<T> {
  const query = Object.fromEntries(Object.entries(request.query ?? {}).filter(([, value]) => value !== ''))
  return api.send({ ...request, query }, { signal })
}

export const readQuery = <T>(request: ApiRequest<T>) => ({
  queryKey: keyOf(request),
  queryFn: ({ signal }: { readonly signal: AbortSignal }) => read(request, signal),
})

export const useRead = <T>(
  request: ApiRequest<T>,
  { everyMs, isOff = false }: ReadOptions = {},
): UseQueryResult<T, ApiError> =>
  useQuery({
    ...readQuery(request),
    placeholderData: keepPreviousData,
    enabled: !isOff,
    ...(everyMs === undefined ? {} : { refetchInterval: everyMs }),
  })

/** A list that grows by `fetchNextPage`. */
export function usePages<T>(request: ApiRequest<Page<T>>, { everyMs }: ReadOptions = {}) {
  const pages = useInfiniteQuery({
    queryKey: [...keyOf(request), 'pages'],
    queryFn: ({ pageParam: cursor, signal }) =>
      read({ ...request, query: { ...request.query, cursor } }, signal),
    initialPageParam: null as string | null,
    getNextPageParam: ({ next_cursor: cursor }) => cursor,
    placeholderData: keepPreviousData,
    ...(everyMs === undefined ? {} : { refetchInterval: everyMs }),
  })
  return { ...pages, items: pages.data?.pages.flatMap(({ items }) => items) ?? [] }
}

/** The first path segment after `/api/v1` or `/api`. */
export type Resource =
  | 'approvals'
  | 'attention'
  | 'connections'
  | 'dags'
  | 'datasets'
  | 'experiments'
  | 'iris'
  | 'models'
  | 'notifications'
  | 'parked-messages'
  | 'pools'
  | 'queues'
  | 'retention'
  | 'runs'
  | 'schedules'
  | 'task-calls'
  | 'task-changes'
  | 'task-stats'
  | 'tasks'
  | 'tokens'
  | 'users'
  | 'worker-pauses'
  | 'workers'

/** Reads everything below these resources again. */
export const refresh = (...resources: readonly Resource[]): Promise<void> =>
  queryClient.invalidateQueries({
    predicate: ({ queryKey: [path] }) =>
      resources.some((each) => each === /^\/api(?:\/v1)?\/([^/]+)/.exec(String(path))?.[1]),
  })

/** A change, after which these resources are read again. */
export const useChange = <Given, Answer>(
  change: (given: Given) => Promise<Answer>,
  ...resources: readonly Resource[]
): UseMutationResult<Answer, ApiError, Given> =>
  useMutation({ mutationFn: change, onSuccess: () => refresh(...resources) })
