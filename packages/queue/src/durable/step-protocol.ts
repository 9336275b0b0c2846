/** A durable handler may run in a child process, so it exchanges only plain data with its worker. */
import { shareClass } from '@celeriac/core'
import { Ignore, TaskError, type SignatureDict, type TaskFailure } from '@celeriac/celery'
import type { ErrorFields } from './error-fields.ts'
import type { Change } from './value-changes.ts'

export type StepKind = 'step' | 'sleep' | 'waitFor' | 'call'

export interface StepOutcome {
  /** The value as JSON. A sleep, an event's timeout and `undefined` have none. */
  readonly text?: string
  /** The types that JSON has changed in the value. */
  readonly casts?: readonly Change[]
  readonly failure?: TaskFailure
  readonly fields?: ErrorFields
  /** The step has used up its own retries, so `retryFor` does not retry the call for it. */
  readonly isSpent?: boolean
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
  readonly outcome?: StepOutcome | undefined
  /** Its child has been published. */
  readonly isSent?: boolean | undefined
  /** The failed tries of a step with its own retries. */
  readonly tries?: number | undefined
}

/** `position` is the place of its latest record in the journal. */
export type PlacedStep = KnownStep & { readonly position?: number }

/** The recorded steps that a handler has not asked for. */
export interface StepGap {
  /** It has passed over these. */
  readonly skipped: readonly string[]
  /** It may still ask for these. */
  readonly unseen: readonly string[]
  /** It wants to run these steps or children, which are not recorded, before it has caught up with its journal. */
  readonly added: readonly string[]
  /** It has returned in a look-ahead, without reading from the value of a new step. */
  readonly hasReturned?: boolean
}

export type EndedStep = KnownStep & { readonly outcome: StepOutcome }

export interface WaitRequest {
  readonly name: string
  /** A `step` waits for its next try. */
  readonly kind: StepKind
  readonly seconds: number | null
  readonly signature?: SignatureDict
  /** A try has just failed with this error. */
  readonly failure?: TaskFailure
}

export interface KeptInput {
  /** The digest of the arguments as they were sent. */
  readonly digest: string
  /** The parameters, in their order at that time. */
  readonly names: readonly string[]
  readonly fields: Readonly<Record<string, { readonly shape: string; readonly changes?: readonly Change[] }>>
}

/** Facts that a run adds to its journal, beside the records of steps. */
export interface RunNotes {
  readonly input?: KeptInput
  /** These steps have been running for more than 100 ms. */
  readonly running?: readonly string[]
  /** The next attempt may take another branch, without these steps. */
  readonly optional?: readonly string[]
  /** The handler has asked for a step after I/O outside steps, so a replay may ask in another order. */
  readonly isLoose?: boolean
  /** Pairs of a step's name and its former one. */
  readonly renamed?: readonly (readonly [string, string])[]
}

/** The facts of the journal that a handler needs before it starts. */
export interface RunStart {
  /** The kept input. It is absent if the journal has none, or has just stored the one that this run sent with `open`. */
  readonly input?: KeptInput | undefined
  readonly hasTakenOffer: boolean
  /** A worker of 0.5.0, which keeps no input, has accepted these arguments. */
  readonly wasAccepted: boolean
  /** The steps that the handler must ask for again, in the journal's order. */
  readonly expected: readonly string[]
  /** Other code has recorded these steps, and a retry may skip them. */
  readonly optional: readonly string[]
  readonly renamed: readonly (readonly [string, string])[]
  readonly isLoose: boolean
  /** Other code has recorded some of the steps. */
  readonly isChanged: boolean
  /** All runs had the same source, so only the steps can show a change, such as one in an installed package. */
  readonly hasOneVersion: boolean
  /** Another version has run the call last. */
  readonly isHandover: boolean
}

export type StepRequest = {
  /** This code does not fit the journal. */
  readonly isMismatch?: boolean
  readonly gap?: StepGap
  readonly notes?: RunNotes | undefined
  /** The handler has gone on after these steps failed with an error that `retryFor` matches. */
  readonly caught?: readonly string[]
} & (
  | { readonly kind: 'open'; readonly offer?: KeptInput | undefined }
  /** Records steps, begins waits, and asks which waits are over. */
  | { readonly kind: 'sync'; readonly finished: readonly EndedStep[]; readonly waits: readonly WaitRequest[] }
  | { readonly kind: 'suspend' }
  /** A retry runs the steps in `failed` again. */
  | { readonly kind: 'end'; readonly failed: readonly string[] }
)

export type StepReply =
  /** The outcomes are in the journal's order. */
  | {
      readonly kind: 'steps'
      readonly journalId: string
      readonly steps: readonly KnownStep[]
      /** The steps whose next try is due. */
      readonly due?: readonly string[]
      readonly start?: RunStart
    }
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

/** It is true on a recorded error that `retryFor` has matched, and false if its step has used up its own retries. */
export const retriedMark = Symbol.for('celeriac.retried')

shareClass('StepError', StepError)
shareClass('Suspended', Suspended)
