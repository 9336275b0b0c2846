import { isMapping, type JsonObject } from '../encoding/json.ts'
import type { WarningCode } from '../errors/warning-codes.ts'
import type { OperatorTask, TaskResult } from '../runs/run.ts'
import { hiddenText } from '../values/sensitivity.ts'

/** These warnings mean that a model's scores cannot be taken at face value. */
export const doubtCodes: ReadonlySet<string> = new Set<WarningCode>([
  'leaking_feature',
  'no_better_than_baseline',
  'similar_labels',
  'leakage',
  'copied_rows',
  'nearly_perfect',
])

export const isModelDoubt = (code: string): boolean => doubtCodes.has(code)

interface JudgedOperator<Id> {
  readonly id: Id
  readonly upstream: readonly Id[]
  readonly hasDoubt: boolean
  readonly hasModel: boolean
}

/** A doubt covers its operator, the models upstream of it, and everything downstream of either. */
export function findDoubtfulOperators<Id>(operators: readonly JudgedOperator<Id>[]): ReadonlySet<Id> {
  const sources = new Set(operators.filter(({ hasDoubt }) => hasDoubt).map(({ id }) => id))
  if (sources.size === 0) return sources
  const graph = new Map(operators.map(({ id, upstream }) => [id, { upstream, downstream: [] as Id[] }]))
  for (const { id, upstream } of operators) for (const from of upstream) graph.get(from)?.downstream.push(id)
  for (const id of sources) for (const from of graph.get(id)?.upstream ?? []) sources.add(from)
  const doubtful = new Set(
    operators
      .filter(({ id, hasDoubt, hasModel }) => hasDoubt || (hasModel && sources.has(id)))
      .map(({ id }) => id),
  )
  for (const id of doubtful) for (const next of graph.get(id)?.downstream ?? []) doubtful.add(next)
  return doubtful
}

interface DoubtOrigin {
  readonly silence?: readonly string[]
  readonly sensitivity?: OperatorTask['sensitivity'] | undefined
}

const hideFindings = ({ findings, ...comparison }: JsonObject): JsonObject => ({
  ...comparison,
  findings: (Array.isArray(findings) ? findings : [])
    .filter(isMapping)
    .map((finding) => ({ ...finding, message: hiddenText })),
})

/** A deployment copies its doubts from artifacts, which know nothing of `silence` and `sensitive`. This applies both. */
export function settleDoubts(
  result: TaskResult,
  findOrigin: (operatorId: string) => DoubtOrigin | undefined,
  { silence: ownSilence = [], sensitivity }: DoubtOrigin = {},
): TaskResult {
  const compared = result.deployment?.['comparisons']
  if (sensitivity !== undefined && Array.isArray(compared))
    result = {
      ...result,
      deployment: { ...result.deployment, comparisons: compared.filter(isMapping).map(hideFindings) },
    }
  // The store compares the version with the serving one, and needs to know which of its warnings to leave out.
  if (result.deployment !== undefined && ownSilence.length > 0)
    result = { ...result, deployment: { ...result.deployment, silence: [...ownSilence] } }
  const copied = result.deployment?.['doubts']
  if (!Array.isArray(copied)) return result
  const doubts = copied.filter(isMapping).flatMap((doubt): JsonObject[] => {
    const { code, operator_id: id, is_minor: isMinor } = doubt
    const origin = typeof id === 'string' ? findOrigin(id) : undefined
    if (typeof code !== 'string' || [...ownSilence, ...(origin?.silence ?? [])].includes(code)) return []
    return [
      origin?.sensitivity === undefined
        ? doubt
        : { code, message: hiddenText, ...(isMinor === true && { is_minor: true }) },
    ]
  })
  return { ...result, deployment: { ...result.deployment, doubts } }
}
