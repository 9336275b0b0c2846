import type { RunView } from '@celeriac/contracts/http'
import { at, post } from '../api/client.ts'
import { queryClient, useChange } from '../api/queries.ts'
import { runPath } from './live-run.ts'

const runs = '/api/v1/runs'
const show = (run: RunView): RunView => {
  queryClient.setQueryData([runPath(run.id), {}], run)
  return run
}

export const useCancelRun = () =>
  useChange(async (id: string) => show(await post<RunView>(at`/api/v1/runs/${id}/cancel`)), runs)

export interface Rerun {
  readonly id: string
  /** `failed`, or the operator to begin with. */
  readonly from: string
  readonly only?: boolean
}
/** Goes on with the same run; what is not run again keeps its outputs. */
export const useRerun = () =>
  useChange(
    async ({ id, from, only = false }: Rerun) =>
      show(await post<RunView>(at`/api/v1/runs/${id}/rerun`, { from, only })),
    runs,
  )
