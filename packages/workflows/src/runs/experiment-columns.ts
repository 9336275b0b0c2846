import { createHash } from 'node:crypto'
import type { ExperimentPageView, ExperimentView } from '@celeriac/contracts'
import {
  estimateMargin,
  findDoubtfulOperators,
  hideStoredSecrets,
  isMapping,
  isModelDoubt,
  isMoreBetter,
  measuredLabel,
  metricRank,
  type JsonObject,
  type JsonValue,
  type PlanOperator,
  type RunOutcome,
} from '@celeriac/core'
import type { AlgorithmCatalog } from '@celeriac/dag'
import { fillKnownValues } from './values-as-run.ts'

type MetricColumn = ExperimentPageView['metrics'][number]
type ParameterColumn = ExperimentPageView['parameters'][number]
type Cell = ExperimentView['parameters'][string]

const keyOf = (operator: string | null, name: string): string =>
  operator === null ? name : `${operator}.${name}`

/**
 * A metric goes by its name alone, so that DAGs with different operator ids share its column. It gets the id of its operator
 * where several operators of one DAG report it, and on a page that will be merged with others.
 */
export function collectMetrics(
  outcomes: readonly RunOutcome[],
  algorithms: AlgorithmCatalog,
  isPart: boolean,
) {
  const repeated = new Set<string>()
  for (const { head, operators } of outcomes) {
    const seen = new Set<string>()
    for (const name of operators.flatMap(({ metrics }) => Object.keys(metrics)))
      if (seen.has(name)) repeated.add(`${head.dagId} ${name}`)
      else seen.add(name)
  }
  const columns = new Map<string, MetricColumn>()
  const rows = outcomes.map(({ head, operators }) => {
    const cells = new Map<string, number>()
    const margins = new Map<string, number>()
    const labels = new Map<string, string>()
    const doubted = findDoubtfulOperators(
      operators.map(({ operator, warningCodes = [] }) => ({
        id: operator.ordinal,
        upstream: operator.upstream,
        hasDoubt: warningCodes.some(isModelDoubt),
        hasModel: hasModel(operator, algorithms),
      })),
    )
    const doubtful: string[] = []
    for (const { operator: reporter, metrics, positiveLabel } of operators)
      for (const [name, value] of Object.entries(metrics)) {
        if (typeof value !== 'number') continue
        const operator = isPart || repeated.has(`${head.dagId} ${name}`) ? reporter.id : null
        const key = keyOf(operator, name)
        if (!columns.has(key)) columns.set(key, { key, name, operator, better: directionOf(name) })
        cells.set(key, value)
        if (doubted.has(reporter.ordinal)) doubtful.push(key)
        const margin = estimateMargin(name, metrics)
        if (margin !== undefined) margins.set(key, Number(margin.toPrecision(3)))
        // A sensitive operator has no metrics here, so its label stays hidden too.
        const label = measuredLabel(name, positiveLabel)
        if (label !== undefined) labels.set(key, label.slice(0, longestText))
      }
    return {
      metrics: Object.fromEntries(cells),
      ...(doubted.size > 0 && { doubtful_metrics: doubtful }),
      ...(margins.size > 0 && { margins: Object.fromEntries(margins) }),
      ...(labels.size > 0 && { positive_labels: Object.fromEntries(labels) }),
    }
  })
  return { columns: [...columns.values()].toSorted(byImportance), rows }
}

/** A Python operator declares its outputs in its parameters. */
function hasModel({ algoName, params: { outputs } }: PlanOperator, algorithms: AlgorithmCatalog): boolean {
  if (Array.isArray(outputs)) return outputs.filter(isMapping).some((port) => port['type'] === 'Model')
  return algorithms.get(algoName)?.outputs.some(({ type }) => type === 'Model') === true
}

function directionOf(metric: string): MetricColumn['better'] {
  const isMore = isMoreBetter(metric)
  return isMore === null ? null : isMore ? 'higher' : 'lower'
}

const leadingMetrics = ['auc', 'accuracy', 'r2', 'rmse', 'silhouette', 'f1', 'macro_f1', 'log_loss', 'mae']
const placeOf = (name: string): number => leadingMetrics.indexOf(name) + 1 || leadingMetrics.length + 1

const byImportance = (a: MetricColumn, b: MetricColumn): number =>
  metricRank(a.name) - metricRank(b.name) || placeOf(a.name) - placeOf(b.name) || a.key.localeCompare(b.key)

/** All parameters of the runs, and those of their operators that the documents set differently. A part of a table has all. */
export function collectParameters(
  outcomes: readonly RunOutcome[],
  algorithms: AlgorithmCatalog,
  isPart: boolean,
) {
  const columns = new Map<string, ParameterColumn>()
  const firstValues = new Map<string, string>()
  const note = (operator: string | null, values: JsonObject): void => {
    for (const [name, value] of Object.entries(values)) {
      const [key, text] = [keyOf(operator, name), JSON.stringify(value)]
      if (!firstValues.has(key)) firstValues.set(key, text)
      const differs = columns.get(key)?.differs === true || firstValues.get(key) !== text
      const digest = isPart && { digest: columns.get(key)?.digest ?? hashSetting(key, value) }
      if (isPart || operator === null || differs)
        columns.set(key, { key, name, operator, differs, ...digest })
    }
  }
  for (const { head } of outcomes) note(null, head.context?.parameters ?? {})
  // Settings are compared as written, so a reference to a parameter of the run does not repeat its column.
  for (const operator of new Set(outcomes.flatMap(({ operators }) => operators.map((each) => each.operator))))
    note(operator.id, settingsOf(operator, algorithms))
  const varying = new Set([...columns.values()].map(({ operator }) => operator))
  const rows = outcomes.map(({ head, operators }) => {
    const settings = operators
      .filter(({ operator }) => varying.has(operator.id))
      .flatMap(({ operator }) =>
        Object.entries(
          settingsOf(fillKnownValues(operator, { head, task: () => undefined }), algorithms),
        ).map(([name, value]) => [keyOf(operator.id, name), value] as const),
      )
    const values = [...Object.entries(head.context?.parameters ?? {}), ...settings]
    // Secrets go before a long value is cut, because a cut one is no longer recognized.
    const shown = hideStoredSecrets(Object.fromEntries(values.filter(([key]) => columns.has(key))))
    return Object.fromEntries(Object.entries(shown).map(([key, value]) => [key, toCell(value)]))
  })
  return { columns: [...columns.values()].toSorted((a, b) => rankOf(a) - rankOf(b)), rows }
}

/** Secrets are hidden first, or the hash would let a viewer test guesses. */
const hashSetting = (key: string, value: JsonValue): string =>
  createHash('sha256')
    .update(JSON.stringify(hideStoredSecrets({ [key]: value })))
    .digest('hex')
    .slice(0, 16)

const rankOf = ({ operator, name }: ParameterColumn): number =>
  operator === null ? 0 : name === 'algorithm' ? 1 : 2

function settingsOf({ algoName, params, task }: PlanOperator, algorithms: AlgorithmCatalog): JsonObject {
  if (task !== undefined) return { ...task.kwargs, task: task.name, args: task.args }
  // A few algorithms have a parameter that is itself named `algorithm`.
  const { algorithm: own, ...others } = params
  return {
    algorithm: algorithms.plainName(algoName),
    ...others,
    ...(own !== undefined && { 'params.algorithm': own }),
  }
}

const longestText = 200

function toCell(value: JsonValue): Cell {
  if (value === null || typeof value === 'number' || typeof value === 'boolean') return value
  const text = typeof value === 'string' ? value : JSON.stringify(value)
  return text.length > longestText ? `${text.slice(0, longestText - 1)}…` : text
}
