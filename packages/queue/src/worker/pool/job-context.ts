import { SoftTimeLimitExceeded, TaskRevokedError, type TaskValue } from '@celeriac/celery'
import { AppError } from '@celeriac/core'
import { z } from 'zod'
import { callSettings } from '../../canvas/call-settings.ts'
import {
  dictOf,
  Replaced,
  RetryRequested,
  type TaskContext,
  type TaskRequest,
  type RetryOptions,
} from '../plain/app/task-context.ts'
import type { JobSignal } from './job-signal.ts'
import type { JobHost, KillReason } from './task-pool.ts'

const hostKey = Symbol('host')
const signalKey = Symbol('signal')

// Signal and logger are made on first use. They are own properties, so that `{ ...ctx }` has them, and all contexts share
// their getters, because a literal with getters of its own is slow to make.
const signalProperty: PropertyDescriptor = {
  enumerable: true,
  configurable: true,
  get(this: { readonly [signalKey]: JobSignal }): AbortSignal {
    return this[signalKey].signal
  },
}
const loggerProperty: PropertyDescriptor = {
  enumerable: true,
  configurable: true,
  get(this: { readonly [hostKey]: JobHost }): TaskContext['logger'] {
    return this[hostKey].logger
  },
}

const retrySchema = z.strictObject({
  countdown: z.number().optional(),
  eta: z.date().optional(),
  hold: z.union([z.boolean(), z.string()]).optional(),
  cause: z.unknown().optional(),
  maxRetries: z.int().nonnegative().nullish(),
  args: z.array(z.unknown()).optional(),
  kwargs: z.record(z.string(), z.unknown()).optional(),
  options: z.record(z.string(), z.unknown()).optional(),
})

/** What a handler asks for with `ctx.retry`. @throws AppError CONFIG_INVALID: a retry that is not as it was meant */
function retryOptions(given: RetryOptions = {}): RetryOptions {
  const parsed = retrySchema.safeParse(given)
  if (!parsed.success)
    throw new AppError('CONFIG_INVALID', 'the retry options are invalid', {
      details: {
        problems: parsed.error.issues.map(({ path, message }) => `${path.join('.')}: ${message}`),
      },
    })
  return given.options === undefined ? given : { ...given, options: callSettings(given.options) }
}

const retry: TaskContext['retry'] = (options) => {
  throw new RetryRequested(retryOptions(options))
}
const replace: TaskContext['replace'] = (signature) => {
  throw new Replaced(dictOf(signature))
}

/** What a handler is given, in whichever process it runs. */
export function jobContext(request: TaskRequest, host: JobHost, source: JobSignal): TaskContext {
  const context: Omit<TaskContext, 'signal' | 'logger'> & { [hostKey]?: JobHost; [signalKey]?: JobSignal } = {
    request,
    retry,
    replace,
    updateState: (state, meta = null) => host.updateState(state, meta as TaskValue),
    addToChord: (signature) => host.addToChord(dictOf(signature)),
    apply: (signature, options = {}) => host.apply(dictOf(signature), callSettings(options)),
  }
  context[hostKey] = host
  context[signalKey] = source
  Object.defineProperty(context, 'signal', signalProperty)
  return Object.defineProperty(context, 'logger', loggerProperty) as TaskContext
}

export const hostOf = (context: TaskContext): JobHost | undefined =>
  (context as { readonly [hostKey]?: JobHost })[hostKey]

/** The reason that a handler finds in its signal. */
export function abortReason(why: 'soft_time_limit' | KillReason): Error {
  switch (why) {
    case 'soft_time_limit':
      return new SoftTimeLimitExceeded()
    case 'terminated':
      return new TaskRevokedError(['terminated'])
    case 'time_limit':
    case 'handed_back':
      return new DOMException('the task was ended', 'AbortError')
  }
}
