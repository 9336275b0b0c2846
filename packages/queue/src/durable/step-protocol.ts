/** A durable handler may run in a child process, so it exchanges only plain data with its worker. */
import { Ignore, TaskError, type SignatureDict, type TaskFailure } from '@celeriac/celery'

export type StepKind = 'step' | 'sleep' | 'waitFor' | 'call'

export interface StepOutcome {
  /** The value as JSON. A sleep, an event's timeout and `undefined` have none. */
  readonly text?: string
  readonly failure?: TaskFailure
  /** The task's `retryFor` matched the error, whose class is not recorded. */
  readonly isRetried?: boolean
  /** It comes from a sensitive call. */
  readonly isPrivate?: boolean
  /** The members of a failed group that have succeeded in this attempt, by their keys. */
  readonly members?: Readonly<Record<string, StepOutcome>>
}

export interface KnownStep {
  readonly name: string
  readonly kind: StepKind
  readonly outcome?: StepOutcome
  /** Its child has been published. */
  readonly isSent?: boolean | undefined
}

export type EndedStep = KnownStep & { readonly outcome: StepOutcome }

export interface WaitRequest {
  readonly name: string
  readonly kind: Exclude<StepKind, 'step'>
  readonly seconds: number | null
  readonly signature?: SignatureDict
}

export type StepRequest =
  | { readonly kind: 'open' }
  /** Records steps, begins waits, and asks which waits are over. */
  | { readonly kind: 'sync'; readonly finished: readonly EndedStep[]; readonly waits: readonly WaitRequest[] }
  | { readonly kind: 'suspend' }
  /** A retry runs the steps in `failed` again. The handler has not asked for those in `unread`. */
  | { readonly kind: 'end'; readonly failed: readonly string[]; readonly unread: readonly string[] }

export type StepReply =
  /** The outcomes are in the journal's order. */
  | { readonly kind: 'steps'; readonly journalId: string; readonly steps: readonly KnownStep[] }
  /** The call goes on in another run. */
  | { readonly kind: 'leave' }
  | { readonly kind: 'fault'; readonly message: string }

export const journalLimits = { steps: 1_000, bytes: 4_194_304, nameLength: 255 }

/** A misuse of steps. It fails the call, whatever the handler catches or `retryFor` says. */
export class StepError extends TaskError {
  constructor(message: string) {
    super([message], { excType: 'StepError', excModule: 'celeriac.errors' })
  }
}

export const journalFull = (name: string, limit: string): StepError =>
  new StepError(
    `the step "${name}" takes the journal past its limit of ${limit}; store less, or go on in a new call with ctx.replace`,
  )

/** Middleware sees this when a handler begins to wait, so that its `finally` runs. The handler itself never sees it. */
export class Suspended extends Ignore {
  constructor() {
    super(['the call waits'])
  }
}

/** Marks a recorded error that `retryFor` has matched. */
export const retriedMark = Symbol('retried')
