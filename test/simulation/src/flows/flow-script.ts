import type { AttemptOutcome, JsonObject, OperatorAttempt } from '@celeriac/core'
import type { Random } from '../random.ts'
import { drawList, pollAlgorithm } from './draw-flows.ts'

/** What an attempt of a workflow does beyond a plain one. */
export interface FlowScript {
  /** Present when it answers "not yet". */
  readonly notYet?: { readonly afterMs: number | null }
  readonly values?: JsonObject
}

export function drawFlowScript({ algoName, params }: OperatorAttempt, random: Random): FlowScript {
  if (params['flow'] !== true) return {}
  const isPoll = algoName === pollAlgorithm
  // Custom code may answer "not yet" too.
  if (random.chance(isPoll ? 0.55 : 0.05))
    return { notYet: { afterMs: isPoll && random.chance(0.7) ? null : 1_500 } }
  return {
    values: { list: random.chance(0.05) ? 'no list' : drawList(random), echo: params['item'] ?? null },
  }
}

export const notYetOutcome = (afterMs: number | null): AttemptOutcome => ({
  status: 'failed',
  failure: {
    code: 'TASK_NOT_YET',
    message: 'not there',
    details: afterMs === null ? {} : { after_ms: afterMs },
  },
  retryable: false,
})
