import type { OutputView } from '@celeriac/contracts/http'
import { useQueries } from '@tanstack/react-query'
import { requests } from '../api/client.ts'
import { readQuery, useRead } from '../api/queries.ts'
import type { ReportChart, Sidecar } from './sidecar.ts'

/**
 * Charts of the reports of a run; with the operator that deployed a model, only those that stand in front of it.
 * None while they are read, or when the run is gone.
 */
export function useReports(runId: string | null, deployedBy?: string): readonly ReportChart[] {
  const { data: run } = useRead(requests.getRun(runId ?? ''), { isOff: runId === null })
  const operators = run?.operators ?? []
  const before = operators.find(({ id }) => id === deployedBy)?.upstream
  const places = operators
    .filter(({ id }) => before === undefined || before.includes(id))
    .flatMap(({ id, outputs }) =>
      Object.entries(outputs)
        .filter(([, { type }]) => type === 'Report')
        .map(([port]) => requests.getOutput(runId ?? '', id, port)),
    )
  return useQueries({
    queries: places.map((place) => ({ ...readQuery(place), staleTime: Infinity })),
    combine: allCharts,
  })
}

/** Clusters are measured twice, on the rows they were found in and on those held out: the latter count. */
function allCharts(answers: readonly { readonly data?: OutputView | undefined }[]): readonly ReportChart[] {
  const charts = answers.flatMap(({ data }) => (data?.sidecar as Sidecar | undefined)?.charts ?? [])
  return [...new Map(charts.map((chart) => [chart.name, chart])).values()]
}
