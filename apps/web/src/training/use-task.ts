import { hasTaskEnded } from '@celeriac/client'
import type { TaskView } from '@celeriac/contracts/http'
import { useQuery, type UseQueryResult } from '@tanstack/react-query'
import { readQuery } from '../api/queries.ts'
import { requests, type ApiError } from '../api/client.ts'

/** A task, asked for again each second until it has ended. */
export const useTask = (id: string | null): UseQueryResult<TaskView, ApiError> =>
  useQuery({
    ...readQuery(requests.getTask(id ?? '')),
    enabled: id !== null,
    refetchInterval: ({ state: { data } }) => (data !== undefined && hasTaskEnded(data) ? false : 1_000),
  })
