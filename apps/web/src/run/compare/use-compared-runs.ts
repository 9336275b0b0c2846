import type { RunView } from '@celeriac/contracts/http'
import { useQueries } from '@tanstack/react-query'
import { readQuery } from '../../api/queries.ts'
import { ApiError, requests } from '../../api/client.ts'
import type { ReportChart, Sidecar } from '../../report/sidecar.ts'
import type { ComparedOperator } from './align.ts'
import { labelVersion } from '../version-label.ts'

export interface ComparedRun {
  readonly run: RunView
  /** A letter, and what tells it from the others. */
  readonly label: string
  readonly operators: readonly ComparedOperator[]
  readonly charts: readonly ReportChart[]
}

/** Runs with their parameters and the charts of their reports. What is not there yet is undefined. */
export function useComparedRuns(ids: readonly string[]) {
  const runs = useQueries({ queries: ids.map((id) => readQuery(requests.getRun(id))) })
  const known = runs.flatMap(({ data }) => data ?? [])
  const dags = useQueries({
    queries: known.map((run) => readQuery(requests.getDagVersion(run.dag_id, run.dag_version))),
  })
  const reports = known.flatMap((run) =>
    run.operators.flatMap(({ id, outputs }) =>
      Object.entries(outputs)
        .filter(([, { type }]) => type === 'Report')
        .map(([port]) => ({ run: run.id, request: requests.getOutput(run.id, id, port) })),
    ),
  )
  const outputs = useQueries({ queries: reports.map(({ request }) => readQuery(request)) })
  const compared = known.map((run, index): ComparedRun => {
    const dag = dags[index]?.data
    const params = new Map(dag?.operators.map((operator) => [operator.id, operator.params]))
    return {
      run,
      label: `${String.fromCodePoint(65 + index)} · ${labelVersion(run.dag_version)}`,
      operators: run.operators.map((operator) => ({ ...operator, params: params.get(operator.id) ?? {} })),
      charts: outputs.flatMap(({ data }, place) =>
        reports[place]?.run === run.id ? ((data?.sidecar as Sidecar | undefined)?.charts ?? []) : [],
      ),
    }
  })
  const all = [...runs, ...dags, ...outputs]
  const error = all.find((query) => query.error !== null)?.error ?? null
  return {
    compared,
    isLoading: all.some(({ isLoading }) => isLoading),
    error: error instanceof ApiError ? error : null,
  }
}
