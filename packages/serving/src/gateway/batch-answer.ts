import { decodePredictAnswer, type PredictOutcome, type Prediction } from '@celeriac/contracts'
import { AppError, type Delivery } from '@celeriac/core'
import type { Batch } from './call-lane.ts'

/** Reads a worker's answer to a message. Throws if it is malformed, or does not answer what was asked. */
export function readBatchAnswer({ rows }: Batch, delivery: Delivery): PredictOutcome {
  const answer = decodePredictAnswer(delivery)
  if (answer.kind === 'predictions' && answer.predictions.length !== rows)
    throw new AppError('INTERNAL_ERROR', 'the worker has not answered every row', {
      details: { rows, predictions: answer.predictions.length },
    })
  return answer
}

/** Gives each call of the message the predictions for its own rows. */
export function settleCalls(
  batch: Batch,
  predictions: readonly Prediction[],
  computeMs: number,
  changed?: readonly string[],
): void {
  let from = 0
  for (const call of batch.calls) {
    const own = batch.calls.length === 1 ? predictions : predictions.slice(from, from + call.rows)
    from += call.rows
    call.settle({ predictions: own, computeMs, messageRows: batch.rows, changed })
  }
}
