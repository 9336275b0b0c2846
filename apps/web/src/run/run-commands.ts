import type { RunView } from '@celeriac/contracts/http'
import { api } from '../api/client.ts'
import { queryClient, useChange } from '../api/queries.ts'
import { runKey } from './live-run.ts'

const show = (run: RunView): RunView => {
  queryClient.setQueryData(runKey(run.id), run)
  return run
}

export const useCancelRun = () => useChange(async (id: string) => show(await api.cancelRun(id)), 'runs')

export interface Rerun {
  readonly id: string
  /** `failed`, or the operator to begin with. */
  readonly from: string
  readonly only?: boolean
}
/** Goes on with the same run; what is not run again keeps its outputs. */
export const useRerun = () =>
  useChange(async ({ id, from, only = false }: Rerun) => show(await api.rerunRun(id, { from, only })), 'runs')
