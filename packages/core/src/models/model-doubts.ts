import { isMapping, type JsonObject } from '../encoding/json.ts'
import type { WarningCode } from '../errors/warning-codes.ts'
import type { OperatorTask, TaskResult } from '../runs/run.ts'
import { hiddenText } from '../values/sensitivity.ts'

/** These warnings mean that a model's scores cannot be taken at face value. `drift/model_review.py` has the same list. */
const doubtCodes: ReadonlySet<string> = new Set<WarningCode>([
  'leaking_feature',
  'no_better_than_baseline',
  'similar_labels',
  'leakage',
])

export const isModelDoubt = (code: string): boolean => doubtCodes.has(code)

interface DoubtOrigin {
  readonly silence?: readonly string[]
  readonly sensitivity?: OperatorTask['sensitivity'] | undefined
}

/** A deployment copies its doubts from artifacts, which know nothing of `silence` and `sensitive`. This applies both. */
export function settleDoubts(
  result: TaskResult,
  findOrigin: (operatorId: string) => DoubtOrigin | undefined,
  ownSilence: readonly string[] = [],
): TaskResult {
  const copied = result.deployment?.['doubts']
  if (!Array.isArray(copied)) return result
  const doubts = copied.filter(isMapping).flatMap((doubt): JsonObject[] => {
    const { code, operator_id: id } = doubt
    const origin = typeof id === 'string' ? findOrigin(id) : undefined
    if (typeof code !== 'string' || [...ownSilence, ...(origin?.silence ?? [])].includes(code)) return []
    return [origin?.sensitivity === undefined ? doubt : { code, message: hiddenText }]
  })
  return { ...result, deployment: { ...result.deployment, doubts } }
}
