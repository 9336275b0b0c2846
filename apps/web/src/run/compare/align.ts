import type { OperatorTaskView } from '@celeriac/contracts/http'

export interface ComparedOperator extends Pick<OperatorTaskView, 'id' | 'algo_name' | 'metrics'> {
  /** As run, defaults included. */
  readonly params: Readonly<Record<string, unknown>>
}

/** The same step in several runs; null where a run has none such. */
export interface Step {
  readonly key: string
  readonly operators: readonly (ComparedOperator | null)[]
}

/**
 * Which operators of the runs are the same step: those of one id; of runs of different DAGs, whose ids differ, the first of
 * one algorithm, the second, and so on.
 */
export function alignOperators(runs: readonly (readonly ComparedOperator[])[]): readonly Step[] {
  const uses = new Map<string, number>()
  for (const { id } of runs.flat()) uses.set(id, (uses.get(id) ?? 0) + 1)
  const steps = new Map<string, (ComparedOperator | null)[]>()
  runs.forEach((operators, run) => {
    const seen = new Map<string, number>()
    for (const operator of operators) {
      const { id, algo_name: algorithm } = operator
      const count = (seen.get(algorithm) ?? 0) + 1
      seen.set(algorithm, count)
      const key = (uses.get(id) ?? 0) > 1 ? id : count === 1 ? algorithm : `${algorithm} ${count}`
      const step = steps.get(key) ?? runs.map(() => null)
      step[run] ??= operator
      steps.set(key, step)
    }
  })
  return [...steps].map(([key, operators]) => ({ key, operators }))
}

const better = /(^|_)(accuracy|auc|ks|ap|f1|precision|recall|r2|silhouette|purity|explained_variance)$/
const worse = /(^|_)(loss|brier|mae|mse|rmse|mape|error|inertia|seconds|davies_bouldin)$/

/** Whether more of a measure is better; null where it says nothing of quality, such as numbers of rows. */
export const isMoreBetter = (metric: string): boolean | null =>
  better.test(metric) ? true : worse.test(metric) ? false : null

export interface Row<Value> {
  readonly step: string
  readonly name: string
  readonly values: readonly (Value | undefined)[]
}
export interface MetricRow extends Row<number> {
  readonly isBest: readonly boolean[]
}

/** On rows that the model has not seen, on those that it learned from, times, and what says nothing of quality. */
const placeOf = (metric: string): number =>
  isMoreBetter(metric) === null ? 3 : metric.endsWith('seconds') ? 2 : metric.startsWith('train_') ? 1 : 0

/** Measures side by side: those that tell how good a run is come first. */
export function metricRows(steps: readonly Step[]): readonly MetricRow[] {
  const rows = steps.flatMap(({ key, operators }) => {
    const names = new Set(operators.flatMap((operator) => Object.keys(operator?.metrics ?? {})))
    return [...names].map((name) => {
      const values = operators.map((operator) => operator?.metrics[name])
      return { step: key, name, values, isBest: bestOf(name, values) }
    })
  })
  return rows.toSorted((a, b) => placeOf(a.name) - placeOf(b.name))
}

/** None is best where all are the same, or where only one run has the measure. */
function bestOf(name: string, values: readonly (number | undefined)[]): readonly boolean[] {
  const known = values.filter((value) => value !== undefined)
  const isMore = isMoreBetter(name)
  const [least, most] = [Math.min(...known), Math.max(...known)]
  if (isMore === null || known.length < 2 || least === most) return values.map(() => false)
  return values.map((value) => value === (isMore ? most : least))
}

/** What only some algorithms have comes last: it tells little. */
const missing = ({ values }: Row<unknown>): number => values.filter((value) => value === undefined).length

const differs = ({ values }: Row<unknown>): boolean =>
  new Set(values.map((value) => JSON.stringify(value))).size > 1

/** The values of the documents' `parameters` that are not the same in all runs. */
export const differingValues = (runs: readonly ComparedOperator['params'][]): readonly Row<unknown>[] =>
  [...new Set(runs.flatMap((values) => Object.keys(values)))]
    .map((name) => ({ step: 'parameters', name, values: runs.map((values) => values[name]) }))
    .filter(differs)

/** Parameters that are not the same in all runs, the algorithm itself among them. */
export function differingParameters(steps: readonly Step[]): readonly Row<unknown>[] {
  const rows = steps.flatMap(({ key, operators }) => {
    const names = new Set(operators.flatMap((operator) => Object.keys(operator?.params ?? {})))
    const all: Row<unknown>[] = [
      { step: key, name: 'algo_name', values: operators.map((operator) => operator?.algo_name) },
      ...[...names].map((name) => ({
        step: key,
        name,
        values: operators.map((operator) => operator?.params[name]),
      })),
    ]
    return all.filter(differs)
  })
  return rows.toSorted((a, b) => missing(a) - missing(b))
}
