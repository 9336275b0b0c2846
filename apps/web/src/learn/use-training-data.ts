import type { JsonObject } from '@celeriac/core'
import { requests } from '../api/client.ts'
import { useRead } from '../api/queries.ts'
import { readDocument } from '../document/document.ts'

/** Ids of the data sets that a run read, by its document. None while that is read, or when the run is gone. */
export function useTrainingData(runId: string): readonly number[] {
  const { data: run } = useRead(requests.getRun(runId))
  const { data: dag } = useRead(requests.getDagVersion(run?.dag_id ?? '', run?.dag_version ?? 0), {
    isOff: run === undefined,
  })
  if (dag === undefined) return []
  const ids = [...readDocument(dag.document as JsonObject).operators.values()].map(({ params }) =>
    Number(params['data_id'] ?? 0),
  )
  return [...new Set(ids)].filter((id) => id > 0)
}
