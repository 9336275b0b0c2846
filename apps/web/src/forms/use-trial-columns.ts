import type { OutputView } from '@celeriac/contracts/http'
import { useQueries } from '@tanstack/react-query'
import { useMemo } from 'react'
import { requests } from '../api/client.ts'
import { readQuery } from '../api/queries.ts'
import type { DagDocument } from '../document/document.ts'
import type { Sidecar } from '../report/sidecar.ts'
import type { TrialResult } from '../trial/trial-results.ts'
import { useTrialResults } from '../trial/use-trials.ts'
import { datasetTypeOf, type InputColumns, type TrialColumns } from './columns-at.ts'

/** The nearest table that a draft run wrote, on each way up from the operator. */
function listNearestTables({ edges }: DagDocument, results: ReadonlyMap<string, TrialResult>, id: string) {
  const tables = new Map<string, TrialResult & { readonly port: number }>()
  const reached = new Set(results.size === 0 ? [] : [id])
  for (const target of reached)
    for (const { source, sourcePort: port } of edges.filter((edge) => edge.target === target)) {
      if (port === null) continue
      const result = results.get(source)
      if (result?.task.state === 'succeeded' && result.task.outputs[port]?.type === 'Table')
        tables.set(`${port} ${source}`, { ...result, port })
      else reached.add(source)
    }
  return [...tables]
}

const combine = (answers: readonly { readonly data: OutputView | undefined }[]) =>
  answers.map(({ data }) => (data?.sidecar as Sidecar | undefined)?.columns)

export function useTrialColumns(document: DagDocument, id: string): TrialColumns {
  const results = useTrialResults()
  const tables = useMemo(() => listNearestTables(document, results, id), [document, results, id])
  const profiles = useQueries({
    queries: tables.map(([, { run, task, port }]) => ({
      ...readQuery(requests.getOutput(run.id, task.id, String(port))),
      staleTime: Infinity,
    })),
    combine,
  })
  return useMemo(() => {
    const tried = new Map<string, InputColumns>()
    for (const [index, [key, { change }]] of tables.entries()) {
      const columns = profiles[index]?.map(({ name, dtype, nulls = null }) => ({
        name,
        type: datasetTypeOf(dtype),
        nulls,
      }))
      if (columns !== undefined) tried.set(key, { columns, isGuess: change !== null })
    }
    return tried
  }, [tables, profiles])
}
