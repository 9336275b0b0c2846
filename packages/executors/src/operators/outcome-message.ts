import { refusalOf } from '@celeriac/broker'
import { encodeOutcome, type AttemptRunner } from '@celeriac/contracts/messages'
import { maxMessageBytes, type AttemptOutcome, type OutgoingMessage } from '@celeriac/core'
import { failedForGood, type Answer } from './read-attempt.ts'

const keptTextChars = 4_096

/** The note of an attempt that answered "not yet". That travels as a failure, but is none. */
export const pollNoteOf = (outcome: AttemptOutcome): string | undefined =>
  outcome.status === 'failed' && outcome.failure.code === 'TASK_NOT_YET' ? outcome.failure.message : undefined

export type AttemptEnd = AttemptOutcome['status'] | 'not_yet'

/** How metrics, logs and traces name an outcome. */
export const endOf = (outcome: AttemptOutcome): AttemptEnd =>
  pollNoteOf(outcome) === undefined ? outcome.status : 'not_yet'

/**
 * The result message of an outcome. What is too large for a message is cut down to one that fits: the sender must learn
 * that the attempt ended.
 */
export function outcomeMessage(
  answer: Answer,
  runner: AttemptRunner,
  outcome: AttemptOutcome,
): OutgoingMessage {
  const encode = (what: AttemptOutcome): OutgoingMessage =>
    encodeOutcome(answer.taskId, answer.replyTo, runner, what)
  const message = encode(outcome)
  return message.body.byteLength <= (message.maxBytes ?? maxMessageBytes)
    ? message
    : encode(shortened(outcome))
}

/** A broker may be set up to refuse a result with long lists. This failure then ends the attempt in its place. */
export function explainRefusal(message: OutgoingMessage): AttemptOutcome | null {
  const refusal = refusalOf(message)
  if (refusal === null || message.body.byteLength <= maxMessageBytes) return null
  return failedForGood({
    code: 'TASK_MALFORMED_RESULT',
    message: `the broker refused the result of ${message.body.byteLength} bytes (${refusal}); raise its size limit, or repeat over a shorter list`,
  })
}

function shortened(outcome: AttemptOutcome): AttemptOutcome {
  switch (outcome.status) {
    case 'succeeded':
      return failedForGood({
        code: 'TASK_MALFORMED_RESULT',
        message: `the result of the operator is larger than ${maxMessageBytes} bytes; put data into its outputs`,
      })
    case 'failed': {
      const { code, message, excType, traceback } = outcome.failure
      return {
        status: 'failed',
        failure: {
          code,
          message: message.slice(0, keptTextChars),
          ...(excType === undefined ? {} : { excType: excType.slice(0, 255) }),
          ...(traceback === undefined ? {} : { traceback: traceback.slice(-keptTextChars) }),
        },
        retryable: outcome.retryable,
      }
    }
    case 'revoked':
      return { status: 'revoked', reason: outcome.reason.slice(0, keptTextChars) }
  }
}
