import type { ModelView } from '@celeriac/contracts/http'
import { useQuery } from '@tanstack/react-query'
import { api } from '../api/client.ts'
import { inputsOf, type Input } from './signature.ts'

/** Tables that are looked at: the one that was read stands in front. */
const mostTables = 4

/**
 * Rows that the model could be asked about: the first ones of a table of the run it came from, the earliest that has
 * all inputs. They are as they were before any transform, as rows of requests are. None when the run is gone.
 */
async function readSampleRows(
  runId: string,
  inputs: readonly Input[],
): Promise<readonly Readonly<Record<string, unknown>>[]> {
  const { operators } = await api.getRun(runId)
  const tables = operators.filter(({ outputs }) => outputs['0']?.type === 'Table').slice(0, mostTables)
  for (const { id } of tables) {
    const { preview } = await api.getOutput(runId, id, 0)
    const columns = preview?.columns ?? []
    if (preview === null || !inputs.every(({ name }) => columns.includes(name))) continue
    return preview.rows.map((row) => Object.fromEntries(columns.map((name, index) => [name, row[index]])))
  }
  return []
}

export function useSampleRows(model: ModelView) {
  return useQuery({
    queryKey: ['sample rows', model.name, model.version],
    queryFn: () => readSampleRows(model.run_id, inputsOf(model)),
    staleTime: Infinity,
    retry: false,
  })
}
