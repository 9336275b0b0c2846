import type { ExperimentPageView, ExperimentView } from '@celeriac/contracts/http'

type Columns<Kind extends 'metrics' | 'parameters'> = Map<string, ExperimentPageView[Kind][number]>

/** Joins the pages of `listExperiments({ mergeable: true })` into the table that one large page would be. */
export function mergeExperimentPages(pages: readonly ExperimentPageView[]): ExperimentPageView {
  const parameters = mergeParameters(pages)
  const reported = new Map(pages.flatMap(({ metrics }) => metrics).map((column) => [column.key, column]))
  const runs = pages.flatMap(({ items }) => items)
  const repeated = findRepeatedMetrics(runs, reported)
  const used = new Set<string>()
  const renameKey = (dag: string, key: string): string => {
    const name = reported.get(key)?.name ?? key
    const merged = repeated.has(`${dag} ${name}`) ? key : name
    used.add(merged)
    return merged
  }
  const rename = <Value>(dag: string, cells: Record<string, Value>): Record<string, Value> =>
    Object.fromEntries(Object.entries(cells).map(([key, value]) => [renameKey(dag, key), value]))
  const items = runs.map((run) => ({
    ...run,
    metrics: rename(run.dag_id, run.metrics),
    ...(run.doubtful_metrics && {
      doubtful_metrics: run.doubtful_metrics.map((key) => renameKey(run.dag_id, key)),
    }),
    ...(run.margins && { margins: rename(run.dag_id, run.margins) }),
    ...(run.positive_labels && { positive_labels: rename(run.dag_id, run.positive_labels) }),
    parameters: Object.fromEntries(Object.entries(run.parameters).filter(([key]) => parameters.has(key))),
  }))
  const metrics = [...reported.values()]
    .flatMap((column) => [{ ...column, key: column.name, operator: null }, column])
    .filter(({ key }) => used.delete(key))
  return {
    metrics,
    parameters: [...parameters.values()],
    items,
    next_cursor: pages.at(-1)?.next_cursor ?? null,
  }
}

/** A setting may be the same within each page, and still differ between pages. */
function mergeParameters(pages: readonly ExperimentPageView[]): Columns<'parameters'> {
  const columns: Columns<'parameters'> = new Map()
  for (const column of pages.flatMap(({ parameters }) => parameters)) {
    const first = columns.get(column.key) ?? column
    const differs = first.differs || column.differs || first.digest !== column.digest
    columns.set(column.key, { ...first, differs })
  }
  return new Map([...columns].filter(([, { operator, differs }]) => operator === null || differs))
}

/** Returns `DAG NAME` for each metric that several operators of one run report. */
function findRepeatedMetrics(runs: readonly ExperimentView[], columns: Columns<'metrics'>): Set<string> {
  const repeated = new Set<string>()
  for (const run of runs) {
    const seen = new Set<string>()
    for (const name of Object.keys(run.metrics).map((key) => columns.get(key)?.name ?? key))
      if (seen.has(name)) repeated.add(`${run.dag_id} ${name}`)
      else seen.add(name)
  }
  return repeated
}
