import type { OperatorTaskView } from '@celeriac/contracts/http'
import {
  estimateMargin,
  findDoubtfulOperators,
  findLeaders,
  groupByLabel,
  isModelDoubt,
  isMoreBetter,
  measuredLabel,
} from '@celeriac/core'
import { compareMeasures } from '../../report/measures.ts'

export interface ComparedOperator
  extends
    Pick<OperatorTaskView, 'id' | 'algo_name' | 'metrics' | 'values' | 'warnings'>,
    Partial<Pick<OperatorTaskView, 'upstream' | 'outputs'>> {
  /** As run, defaults included. */
  readonly params: Readonly<Record<string, unknown>>
}

/** The same step in several runs; null where a run has none such. */
export interface Step {
  readonly key: string
  readonly operators: readonly (ComparedOperator | null)[]
}

const qualityMetricsOf = ({ metrics }: ComparedOperator): string[] =>
  Object.keys(metrics).filter((name) => isMoreBetter(name) !== null && !name.endsWith('seconds'))

/** The ways in which operators of two runs can be the same step, best first. */
const matchers: readonly ((one: ComparedOperator, other: ComparedOperator) => boolean)[] = [
  (one, other) => one.id === other.id,
  (one, other) => one.algo_name !== '' && one.algo_name === other.algo_name,
  (one, other) => qualityMetricsOf(one).some((name) => Object.hasOwn(other.metrics, name)),
]

/** Finds the operators that are the same step in several runs, which may be runs of different DAGs. */
export function alignOperators(runs: readonly (readonly ComparedOperator[])[]): readonly Step[] {
  const steps: (ComparedOperator | null)[][] = []
  runs.forEach((operators, run) => {
    const free = new Set(steps)
    let unplaced = operators
    for (const isSame of matchers)
      unplaced = unplaced.filter((operator) => {
        for (const step of free) {
          if (!step.some((other) => other !== null && isSame(operator, other))) continue
          step[run] = operator
          free.delete(step)
          return false
        }
        return true
      })
    steps.push(...unplaced.map((operator) => runs.map((_, index) => (index === run ? operator : null))))
  })
  return steps.map((operators) => ({
    key: [...new Set(operators.flatMap((operator) => operator?.id ?? []))].join(' / '),
    operators,
  }))
}

export interface Row<Value> {
  readonly step: string
  readonly name: string
  readonly values: readonly (Value | undefined)[]
}
export interface MetricRow extends Row<number> {
  readonly isBest: readonly boolean[]
  readonly label: string | undefined
}

export const hasDoubt = (operator: ComparedOperator | null | undefined): boolean =>
  operator?.warnings?.some(({ code }) => isModelDoubt(code)) === true

/** Measures side by side: those that tell how good a run is come first. Each positive label has its own row. */
export function metricRows(steps: readonly Step[]): readonly MetricRow[] {
  const doubtful = steps[0]?.operators.map((_, run) =>
    findDoubtfulOperators(
      steps
        .flatMap(({ operators }) => operators[run] ?? [])
        .map((operator) => ({
          id: operator.id,
          upstream: operator.upstream ?? [],
          hasDoubt: hasDoubt(operator),
          hasModel: Object.values(operator.outputs ?? {}).some(({ type }) => type === 'Model'),
        })),
    ),
  )
  const rows = steps.flatMap(({ key, operators }) => {
    const names = new Set(operators.flatMap((operator) => Object.keys(operator?.metrics ?? {})))
    return [...names].flatMap((name) => {
      const labelOf = (operator: ComparedOperator | null) =>
        measuredLabel(name, operator?.values?.['positive_label'])
      const measured = operators.filter((operator) => operator?.metrics[name] !== undefined)
      return groupByLabel(measured, labelOf).map((group) => {
        const labels = group.map(labelOf)
        const label = labels.includes(undefined) ? undefined : labels[0]
        const values = operators.map((operator) =>
          group.includes(operator) ? operator?.metrics[name] : undefined,
        )
        const sound = values.map((value, run) =>
          doubtful?.[run]?.has(operators[run]?.id ?? '') ? undefined : value,
        )
        return { step: key, name, label, values, isBest: markBest(name, sound, operators) }
      })
    })
  })
  return rows.toSorted((a, b) => compareMeasures(a.name, b.name))
}

function markBest(
  name: string,
  values: readonly (number | undefined)[],
  operators: Step['operators'],
): readonly boolean[] {
  const isMore = isMoreBetter(name)
  if (isMore === null) return values.map(() => false)
  const scores = values.flatMap((value, run) =>
    value === undefined ? [] : [{ value, margin: estimateMargin(name, operators[run]?.metrics ?? {}) }],
  )
  const leaders = findLeaders(scores, isMore)
  return values.map((value) => value !== undefined && leaders.has(value))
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
