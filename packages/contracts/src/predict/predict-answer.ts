import { isTaskObject } from '@celeriac/celery/protocol'
import { AppError, isErrorCode, type Delivery, type JsonObject } from '@celeriac/core'
import { z } from 'zod'
import { decodePythonJson, jsonObject, parseWith } from '../messages/json-body.ts'
import type { Prediction } from './model-signature.ts'

const timingSchema = z.looseObject({
  /** The call waited this long in the worker. */
  queue_ms: z.number().nonnegative(),
  /** The scoring took this long. */
  compute_ms: z.number().nonnegative(),
})

/** The predictions are only counted, because looking into each would cost more than making them. */
const predictionList = z.custom<readonly Prediction[]>(Array.isArray, { message: 'a list is expected' })

const answerSchema = z.discriminatedUnion('status', [
  z.looseObject({
    status: z.literal('SUCCESS'),
    result: z.looseObject({
      predictions: predictionList,
      /** Workers of the release before do not tell it. */
      timing: timingSchema.nullish(),
      changed: z.array(z.string()).optional(),
    }),
  }),
  z.looseObject({
    status: z.literal('FAILURE'),
    result: z.looseObject({
      code: z.string().optional(),
      message: z.string().optional(),
      details: jsonObject.optional(),
    }),
  }),
])

/** A predict worker answers with predictions or with a failure. */
export type PredictOutcome =
  | {
      readonly kind: 'predictions'
      readonly predictions: readonly Prediction[]
      /** This is null when the worker does not tell. */
      readonly timing: { readonly queueMs: number; readonly computeMs: number } | null
      /** The libraries and files that differ from those that the version recorded. */
      readonly changed?: readonly string[]
    }
  | { readonly kind: 'failure'; readonly error: AppError }

/** Reads an answer. Throws BROKER_MESSAGE_MALFORMED. */
export function decodePredictAnswer(delivery: Pick<Delivery, 'body'>): PredictOutcome {
  const given = decodePythonJson(delivery.body)
  return plainPredictions(given) ?? outcomeOf(parseWith(answerSchema, given, 'answer'))
}

/** Reads a usual answer without the schema, which takes as long as everything else. Any other gives null. */
function plainPredictions(answer: unknown): PredictOutcome | null {
  if (!isTaskObject(answer) || answer['status'] !== 'SUCCESS') return null
  const result = answer['result']
  if (!isTaskObject(result) || !Array.isArray(result['predictions']) || !isTaskObject(result['timing']))
    return null
  if (result['changed'] !== undefined) return null
  const { queue_ms: queueMs, compute_ms: computeMs } = result['timing']
  if (!isDuration(queueMs) || !isDuration(computeMs)) return null
  return { kind: 'predictions', predictions: result['predictions'], timing: { queueMs, computeMs } }
}

const isDuration = (value: unknown): value is number => Number.isFinite(value) && (value as number) >= 0

function outcomeOf(answer: z.output<typeof answerSchema>): PredictOutcome {
  if (answer.status === 'SUCCESS') {
    const { predictions, timing, changed } = answer.result
    return {
      kind: 'predictions',
      predictions,
      timing: timing == null ? null : { queueMs: timing.queue_ms, computeMs: timing.compute_ms },
      ...(changed && { changed }),
    }
  }
  const { code = 'TASK_FAILED', message = 'the prediction failed', details = {} } = answer.result
  return {
    kind: 'failure',
    error: new AppError(isErrorCode(code) ? code : 'TASK_FAILED', message, {
      details: details as JsonObject,
    }),
  }
}
