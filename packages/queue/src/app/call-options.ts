import { hasNone, type SignatureOptions, type TaskObject } from '@celeriac/celery'
import { AppError } from '@celeriac/core'
import { callSettings } from '../canvas/call-settings.ts'
import type { Transaction } from '../outbox/transaction.ts'
import { replacesHeader } from '../revocation/call-time.ts'
import type { SignatureLike } from '../worker/plain/app/task-context.ts'
import type { Sendable, SendableKwargs } from './sendable.ts'

/** How one call is made. Times are seconds. What is left out is as the task, its route or the application say. */
export interface CallOptions {
  /** @default a new id */
  readonly taskId?: string
  /** Takes the place of the earlier calls with this `taskId` that have not started. They neither run nor leave a result. */
  readonly replace?: boolean
  readonly queue?: string
  /** With `routingKey`, instead of a queue. */
  readonly exchange?: string
  readonly routingKey?: string
  /** On RabbitMQ 0 to 255, higher first, in queues that have priorities. On Redis 0 to 9, lower first. */
  readonly priority?: number
  /** From now on. The message waits at the broker, not in a worker. */
  readonly countdown?: number
  readonly eta?: Date
  /** From now on, or a moment: a worker that gets the task later does not run it. */
  readonly expires?: number | Date
  readonly timeLimit?: number
  readonly softTimeLimit?: number
  readonly serializer?: string
  readonly compression?: string
  /** Nobody can ask for the result then. False does not undo what the task is declared with. */
  readonly ignoreResult?: boolean
  /** Display name for logs and monitors. */
  readonly shadow?: string
  readonly headers?: TaskObject
  /** Called with the result. */
  readonly link?: SignatureLike | readonly SignatureLike[]
  /** Called when the task fails. */
  readonly linkError?: SignatureLike | readonly SignatureLike[]
  /** AMQP properties. */
  readonly appId?: string
  readonly messageId?: string
  /** Further options under Celery's names; stamps with `stamped_headers`. */
  readonly options?: SignatureOptions
}

/** A call of a task that is known: what to call it with, and how. */
export interface ApplyOptions extends CallOptions {
  readonly args?: readonly Sendable[]
  readonly kwargs?: SendableKwargs
}

export interface InTransaction {
  /** The call is sent if and only if this transaction commits. The application needs the option `outbox`. */
  readonly tx?: Transaction
}

/** The options under Celery's names. @throws AppError CONFIG_INVALID for what is no option, or no value for it */
export function signatureOptionsOf(options: CallOptions): SignatureOptions {
  if (hasNone(options)) return {}
  const { options: further, replace = false, ...own } = options
  if (typeof replace !== 'boolean')
    throw new AppError('CONFIG_INVALID', 'the call options are invalid: replace: true or false is expected')
  const settings = callSettings({ ...further, ...own })
  return replace ? { ...settings, headers: { ...settings.headers, [replacesHeader]: true } } : settings
}

/** Celery takes a list of arguments in this place. Its indexes would be reported as unknown options. */
export function refuseArgumentList(given: object, usage: string): void {
  if (Array.isArray(given) && given.length > 0)
    throw new AppError('CONFIG_INVALID', `the arguments belong in an object: call ${usage}`)
}
