/** How a handler ended, in a form that crosses between processes. */
import {
  encodeException,
  Ignore,
  MaxRetriesExceededError,
  Reject,
  Retry,
  tracebackOf,
  type SignatureDict,
  type SignatureOptions,
  type TaskFailure,
  type TaskObject,
  type TaskValue,
} from '@celeriac/celery'
import { readErrorFields, type ErrorFields } from '../../durable/error-fields.ts'
import { retriedMark, StepError } from '../../durable/step-protocol.ts'
import { planHold, type KeyHold } from '../../limits/key-hold.ts'
import type { RegisteredTask, TaskOptions } from './app/registered-task.ts'
import type { JobSignal } from '../pool/job-signal.ts'
import { runAsCurrentTask, type RunningHandler } from './app/current-task.ts'
import { Replaced, RetryRequested, type RetryOptions, type TaskContext } from './app/task-context.ts'

export type HandlerOutcome =
  | { readonly kind: 'returned'; readonly value: TaskValue }
  | {
      readonly kind: 'failed'
      readonly failure: TaskFailure
      readonly hold?: KeyHold
      /** Only a task with `onFailure` needs them. */
      readonly fields?: ErrorFields
    }
  | {
      readonly kind: 'retry'
      readonly failure: TaskFailure | null
      readonly hold?: KeyHold
      readonly args?: readonly TaskValue[]
      readonly kwargs?: TaskObject
      /** They hold `countdown` or `eta`. */
      readonly options: SignatureOptions
    }
  | { readonly kind: 'replaced'; readonly signature: SignatureDict }
  | { readonly kind: 'ignored' }
  | { readonly kind: 'rejected'; readonly requeue: boolean; readonly failure: TaskFailure }

export const defaultMaxRetries = 3
const defaultRetryDelayS = 180
const defaultBackoffMaxS = 600
const notRetriedAdvice =
  'The call was not retried, because maxRetries only limits retries. Set retryBackoff to retry every error, or retryFor to choose the errors.'

export const failureOf = (thrown: unknown): TaskFailure => ({
  exception: encodeException(thrown),
  traceback: tracebackOf(thrown),
})

/** Whatever the handler throws becomes an outcome. It gives a promise only if the handler does, and never rejects. */
export function runHandler(
  handler: RunningHandler,
  signal: JobSignal,
): HandlerOutcome | Promise<HandlerOutcome> {
  const { task, context } = handler
  try {
    const { args, kwargs } = context.request
    const value = runAsCurrentTask(handler, () => task.run(args, kwargs, context))
    return isThenable(value) ? outcomeOfPromise(value, handler, signal) : returned(value)
  } catch (thrown) {
    return outcomeOfThrown(thrown, handler)
  }
}

const outcomeOfPromise = (
  promise: PromiseLike<unknown>,
  handler: RunningHandler,
  signal: JobSignal,
): Promise<HandlerOutcome> =>
  new Promise((resolve) => {
    const end = (outcome: HandlerOutcome): void => {
      handler.fail = undefined
      resolve(outcome)
    }
    handler.fail = (thrown) => {
      end(outcomeOfThrown(thrown, handler))
      signal.abort(new DOMException('the task has failed', 'AbortError'))
    }
    Promise.resolve(promise).then(
      (value) => end(returned(value)),
      (thrown: unknown) => end(outcomeOfThrown(thrown, handler)),
    )
  })

const returned = (value: unknown): HandlerOutcome => ({
  kind: 'returned',
  value: (value ?? null) as TaskValue,
})

const isThenable = (value: unknown): value is PromiseLike<unknown> =>
  (typeof value === 'object' || typeof value === 'function') &&
  value !== null &&
  'then' in value &&
  typeof value.then === 'function'

/** `retryFor` is user code too. If it throws, the task fails with its own error, and the traceback shows both. */
function outcomeOfThrown(thrown: unknown, { task, context }: RunningHandler): HandlerOutcome {
  try {
    const outcome = classifyThrown(thrown, task, context)
    if (outcome.kind !== 'failed' || task.onFailure === undefined) return outcome
    return { ...outcome, fields: readErrorFields(thrown instanceof Retry ? thrown.cause : thrown) }
  } catch (second) {
    const { exception, traceback } = failureOf(thrown)
    const note = `While deciding whether to retry, another error occurred: ${tracebackOf(second) ?? 'unknown'}`
    return {
      kind: 'failed',
      failure: { exception, traceback: traceback === null ? note : `${traceback}\n${note}` },
    }
  }
}

function classifyThrown(thrown: unknown, task: RegisteredTask, context: TaskContext): HandlerOutcome {
  const { request } = context
  if (thrown instanceof StepError) return { kind: 'failed', failure: failureOf(thrown) }
  if (thrown instanceof Replaced) return { kind: 'replaced', signature: thrown.signature }
  if (thrown instanceof Retry) {
    const asked = thrown instanceof RetryRequested ? thrown.options : retryOptionsOf(thrown)
    return retried(asked, task, request.retries)
  }
  if (thrown instanceof Reject)
    return { kind: 'rejected', requeue: thrown.requeue, failure: failureOf(thrown) }
  if (thrown instanceof Ignore) return { kind: 'ignored' }
  const { signal } = context
  // An API that was given the signal may wrap its reason in an AbortError.
  const cause = signal.aborted && isAbortError(thrown) ? (signal.reason as unknown) : thrown
  const mark = cause instanceof Error && retriedMark in cause ? cause[retriedMark] : undefined
  if ((mark ?? task.options.retryFor?.(cause)) === true)
    return retried({ cause, ...backoffOf(task.options, request.retries) }, task, request.retries)
  const failure = failureOf(cause)
  const { maxRetries = 0, retryFor } = task.options
  if (maxRetries === 0 || retryFor !== undefined || mark !== undefined) return { kind: 'failed', failure }
  const traceback = [failure.traceback, notRetriedAdvice].filter(Boolean).join('\n')
  return { kind: 'failed', failure: { ...failure, traceback } }
}

const isAbortError = (thrown: unknown): boolean => thrown instanceof Error && thrown.name === 'AbortError'

function retryOptionsOf({ when, cause }: Retry): RetryOptions {
  return {
    ...(when instanceof Date ? { eta: when } : when === null ? {} : { countdown: when }),
    ...(cause === undefined ? {} : { cause }),
  }
}

function retried(asked: RetryOptions, task: RegisteredTask, retries: number): HandlerOutcome {
  const { countdown, eta, cause, args, kwargs, options = {}, hold: held = false } = asked
  const { maxRetries: ownMaximum = defaultMaxRetries, defaultRetryDelay = defaultRetryDelayS } = task.options
  const maxRetries = asked.maxRetries === undefined ? ownMaximum : asked.maxRetries
  const when = eta === undefined ? { countdown: countdown ?? defaultRetryDelay } : { eta }
  const hold = held !== false && planHold(task, held, when)
  if (hold instanceof Error) return { kind: 'failed', failure: failureOf(hold) }
  if (maxRetries !== null && retries >= maxRetries) {
    const text = `Can't retry ${task.name}: it has used all ${maxRetries} retries`
    return {
      kind: 'failed',
      failure: failureOf(cause ?? new MaxRetriesExceededError([text])),
      ...(hold && { hold }),
    }
  }
  return {
    kind: 'retry',
    failure: cause === undefined ? null : failureOf(cause),
    ...(args === undefined ? {} : { args }),
    ...(kwargs === undefined ? {} : { kwargs }),
    options: { ...options, ...when },
    ...(hold && { hold }),
  }
}

/** When an automatic retry is due. Without a backoff it has the default delay, as any retry that does not say when. */
export function backoffOf(options: TaskOptions, retries: number): RetryOptions {
  const { retryBackoff = false, retryBackoffMax = defaultBackoffMaxS, retryJitter = true } = options
  if (retryBackoff === false) return {}
  const ceiling = Math.max(0, Math.min(retryBackoffMax, retryBackoff * 2 ** retries))
  return { countdown: retryJitter ? Math.floor(Math.random() * (ceiling + 1)) : ceiling }
}
