import { encodeOutcome, type TaskMessage } from '@celeriac/contracts/messages'
import { AppError, showBytes, maxMessageBytes, type OutgoingMessage, type TaskFailure } from '@celeriac/core'
import type { PredictAnswer } from './predict-runtime.ts'

const keptTextChars = 4_096

/** Answers are dropped rather than kept, because the caller may be gone and wants none that is late. */
const passing = { mandatory: false, persistent: false } as const

/**
 * A Celery result with `{predictions, model, timing: {queue_ms, compute_ms, batch_rows}, runtime}`; one that is too large
 * for a message is the failure BROKER_MESSAGE_TOO_LARGE.
 */
export function predictionMessage(
  { id, replyTo }: Pick<TaskMessage, 'id' | 'replyTo'>,
  worker: string,
  { predictions, model, runtime, timing, changed }: PredictAnswer,
): OutgoingMessage {
  const text = JSON.stringify({
    task_id: id,
    status: 'SUCCESS',
    result: {
      predictions,
      model,
      runtime,
      changed,
      timing: {
        queue_ms: rounded(timing.queueMs),
        compute_ms: rounded(timing.computeMs),
        batch_rows: timing.batchRows,
      },
    },
    traceback: null,
    children: [],
    worker,
  })
  // A small Buffer comes from Node's pool, while TextEncoder allocates outside the heap each time.
  const body = Buffer.from(text)
  if (body.byteLength > maxMessageBytes)
    return failureMessage(
      id,
      replyTo,
      worker,
      new AppError(
        'BROKER_MESSAGE_TOO_LARGE',
        `the answer is larger than a message, which may have ${showBytes(maxMessageBytes)}; send fewer rows`,
        {
          details: { bytes: body.byteLength, limit: maxMessageBytes },
        },
      ),
    )
  return {
    exchange: '',
    routingKey: replyTo,
    contentType: 'application/json',
    contentEncoding: 'utf-8',
    correlationId: id,
    body,
    ...passing,
  }
}

/** A failure that is larger than a message keeps its code and the beginning of its text. */
export function failureMessage(
  taskId: string,
  replyTo: string,
  worker: string,
  { code, message, details, retryable }: AppError,
): OutgoingMessage {
  const encode = (failure: TaskFailure): OutgoingMessage => ({
    ...encodeOutcome(taskId, replyTo, { worker, startedAt: null }, { status: 'failed', failure, retryable }),
    ...passing,
  })
  const whole = encode({ code, message, details })
  if (whole.body.byteLength <= maxMessageBytes) return whole
  return encode({ code, message: message.slice(0, keptTextChars) })
}

/** Rounds to microseconds, because further digits are noise. */
const rounded = (milliseconds: number): number => Math.round(milliseconds * 1_000) / 1_000
