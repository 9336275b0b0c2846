import type { RunView } from '@celeriac/contracts/http'
import { api } from '../api/client.ts'
import { queryClient, useChange } from '../api/queries.ts'
import { runKey } from './live-run.ts'

export const showRun = (run: RunView): RunView => {
  queryClient.setQueryData(runKey(run.id), run)
  return run
}

export const useCancelRun = () => useChange(async (id: string) => showRun(await api.cancelRun(id)), 'runs')
