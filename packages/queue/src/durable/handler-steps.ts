import { AsyncLocalStorage } from 'node:async_hooks'
import { hash } from 'node:crypto'
import {
  decodeJson,
  defined,
  encodeJson,
  Ignore,
  Reject,
  Retry,
  wordsOf,
  type SignatureDict,
} from '@celeriac/celery'
import { z } from 'zod'
import { isSchema } from '../app/task-schema.ts'
import { backoffOf, defaultMaxRetries, failureOf } from '../worker/plain/handler-outcome.ts'
import { toErrorTest, type TaskOptions } from '../worker/plain/app/registered-task.ts'
import { dictOf, type TaskContext } from '../worker/plain/app/task-context.ts'
import { hostOf } from '../worker/pool/job-context.ts'
import type { DurableContext, StepInfo, StepOptions } from './durable-context.ts'
import { readErrorFields, rebuildError } from './error-fields.ts'
import { hasRunBefore } from './journal-records.ts'
import type { InputKeeper, RestoredInput } from './kept-input.ts'
import { LookAhead } from './look-ahead.ts'
import { Replay } from './replay.ts'
import {
  journalLimits,
  retriedMark,
  StepError,
  Suspended,
  type KeptInput,
  type StepKind,
  type StepOutcome,
  type WaitRequest,
} from './step-protocol.ts'
import { decodeEvent, decodeValue } from './step-values.ts'
import { findCasts } from './value-changes.ts'

export interface InputReader {
  readonly input: InputKeeper
  /** Parses the arguments as those of a new call. @throws TypeError, ArgumentsError */
  readonly parse: () => unknown
  readonly explain: (problems: RestoredInput['problems']) => Error
}

export interface DurableTask {
  readonly name: string
  readonly options: TaskOptions
  /** Takes a child's signature through the middleware. */
  prepare(signature: SignatureDict): Promise<SignatureDict>
}

const defaultCallTimeoutS = 86_400
const timeout = z.number().nonnegative().optional()
const callable = z.custom((given) => typeof given === 'function', 'expected a function')
const stepOptions = z.strictObject({
  retries: z.int().min(0).max(1_000).optional(),
  retryFor: z.union([z.array(callable), callable]).optional(),
  retryBackoff: timeout,
  retryBackoffMax: timeout,
  retryJitter: z.boolean().optional(),
})
const schemas = {
  step: z.object({ work: callable, options: stepOptions.optional() }),
  sleep: z.object({ seconds: z.number() }),
  waitFor: z.strictObject({ timeout, schema: z.custom(isSchema, 'expected a Standard Schema').optional() }),
  call: z.strictObject({ timeout }),
}

/** Holds the steps whose work is running in this asynchronous context. */
const insideStep = new AsyncLocalStorage<HandlerSteps>()

/** Reports when somebody waits for it. `await` calls `then` only on a subclass. */
class StepPromise<Value> extends Promise<Value> {
  static override readonly [Symbol.species] = Promise
  onAwaited?: () => void

  // oxlint-disable-next-line unicorn/no-thenable -- It is a promise.
  override then<Done = Value, Failed = never>(
    onDone?: ((value: Value) => Done | PromiseLike<Done>) | null,
    onFailed?: ((reason: unknown) => Failed | PromiseLike<Failed>) | null,
  ): Promise<Done | Failed> {
    this.onAwaited?.()
    return super.then(onDone, onFailed)
  }
}

const onRetriesRead = Symbol('on retries read')
/** All requests share this getter, because defining a new getter for each run is slow. */
const retriesProperty: PropertyDescriptor = {
  get(this: { readonly [onRetriesRead]: () => number }): number {
    return this[onRetriesRead]()
  },
}

/** Gives a handler its steps, in whichever process it runs. */
export class HandlerSteps {
  readonly #task: DurableTask
  readonly #context: TaskContext
  readonly #replay: Replay
  /** The step that each recorded error came from. */
  readonly #sources = new Map<unknown, string>()
  /** The errors of this run's steps as they were thrown, for middleware and tests. */
  readonly #originals = new Map<string | undefined, unknown>()
  #kept: KeptInput | undefined

  constructor(task: DurableTask, context: TaskContext) {
    const ask = hostOf(context)?.askJournal
    if (ask === undefined)
      throw new StepError(`${task.name} is durable, so it needs a call of its own; use delay() or a group`)
    this.#task = task
    this.#context = context
    this.#replay = new Replay(ask, task.options.formerSteps)
  }

  /** @throws Suspended, StepError, and whatever the handler throws */
  async run(
    reader: InputReader,
    handler: (args: never, context: DurableContext) => unknown,
  ): Promise<unknown> {
    const replay = this.#replay
    const args = (await this.#open(reader)) as never
    new Promise((resolve) => resolve(handler(args, this.#createContext()))).then(
      (value) => this.#isOpen() && replay.end({ value }),
      (error: unknown) => this.#isOpen() && replay.end({ error }),
    )
    const ending = await replay.drive(
      (error) => this.#blame(error, new Set()),
      // It gets a copy of the arguments, because the handler may change them.
      (order) =>
        new LookAhead(order).run(
          async (context) => handler((await reader.input.restore(this.#kept)).value as never, context),
          this.#context,
        ),
    )
    if ('value' in ending) return ending.value
    // Throw the recorded error if it must not be retried. The original cannot carry that mark, because other calls may share it.
    if (ending.error instanceof Error && Reflect.get(ending.error, retriedMark) === false) throw ending.error
    throw this.#originals.get(this.#sources.get(ending.error)) ?? ending.error
  }

  /** Gives the input. A new call's input goes into the write that opens its journal, so it costs no round trip. */
  async #open({ input, parse, explain }: InputReader): Promise<unknown> {
    const [{ request }, replay] = [this.#context, this.#replay]
    const isNew = !hasRunBefore(request, request.redelivered)
    const fresh = isNew ? await parse() : undefined
    const start = await replay.open(isNew ? input.keep(fresh) : undefined)
    if (start.hasTakenOffer) return fresh
    const kept = start.input?.digest === input.digest ? start.input : undefined
    this.#kept = kept
    if (start.input !== kept) replay.expected.makeOptional()
    const parseUnkept = async (): Promise<RestoredInput> => {
      try {
        return { value: isNew ? fresh : await parse(), problems: [], isChanged: true }
      } catch (error) {
        if (start.wasAccepted) return input.restore()
        throw error
      }
    }
    const { value, problems, isChanged } = await (kept ? input.restore(kept) : parseUnkept())
    if (problems.length > 0) {
      await replay.report({ isMismatch: true })
      throw explain(problems)
    }
    if (isChanged) await replay.report({ notes: { input: input.keep(value, kept) } })
    return value
  }

  #createContext(): DurableContext {
    const [context, replay] = [this.#context, this.#replay]
    const request = { ...context.request }
    // A handler that reads its retries may branch on them.
    Object.defineProperty(request, onRetriesRead, {
      value: () => (replay.expected.noteFork(), context.request.retries),
    })
    return {
      ...context,
      request: Object.defineProperty(request, 'retries', retriesProperty),
      updateState: (...given) => replay.during(context.updateState(...given)),
      apply: (...given) => replay.during(context.apply(...given)),
      addToChord: (signature) => replay.during(context.addToChord(signature)),
      step: (own: string, work: (step: StepInfo) => unknown, options?: StepOptions) =>
        this.#add<never>(own, 'step', { work, options }, (name) =>
          replay.runStep(name, (tries) => this.#work(name, work, options, tries)),
        ),
      sleep: (own, seconds) =>
        this.#add(own, 'sleep', { seconds }, (name) => replay.beginWait({ name, kind: 'sleep', seconds })),
      waitFor: (own, options = {}) =>
        this.#add(
          own,
          'waitFor',
          options,
          (name) => replay.beginWait({ name, kind: 'waitFor', seconds: options.timeout ?? null }),
          (outcome) => decodeEvent(own, outcome, options.schema),
        ),
      call: (own, given, options = {}) =>
        this.#add(own, 'call', options, (name) => {
          if (replay.isSent(name)) return replay.beginWait({ name, kind: 'call', seconds: null })
          const begin = async (): Promise<void> => {
            const signature = await this.#task.prepare(readSignature(name, () => dictOf(given)))
            replay.beginWait({
              name,
              kind: 'call',
              seconds: options.timeout ?? defaultCallTimeoutS,
              signature,
            })
          }
          void replay.during(begin().catch((error: unknown) => replay.end({ error })))
        }),
    }
  }

  /** `begin` gets the step's name in the journal, which is a former one if the step was renamed since. */
  #add<Value>(
    own: string,
    kind: StepKind,
    given: unknown,
    begin: (name: string) => void,
    decode = decodeValue,
  ): Promise<Value> {
    let name = own
    const promise = new StepPromise<Value>((resolve, reject) => {
      const deliver = (outcome: StepOutcome): void => {
        const { failure, fields, isRetried, isSpent } = outcome
        try {
          if (failure === undefined) return resolve(decode(outcome) as Value)
          const error = rebuildError(failure, fields)
          this.#sources.set(error, name)
          reject(isRetried || isSpent ? Object.assign(error, { [retriedMark]: isRetried === true }) : error)
        } catch (error) {
          this.#sources.set(error, name)
          this.#replay.noteFailed(name)
          reject(error)
        }
      }
      try {
        this.#check(name, kind, given)
        name = this.#replay.resolve(own)
        if (this.#isOpen()) this.#replay.add(name, kind, deliver, () => begin(name))
      } catch (error) {
        this.#replay.end({ error })
      }
    })
    // The handler may await a step long after it has failed.
    promise.catch(() => undefined)
    promise.onAwaited = () => this.#replay.noteAwaited(name)
    return promise
  }

  #check(name: unknown, kind: StepKind, given: unknown): void {
    if (typeof name !== 'string' || name === '' || name.length > journalLimits.nameLength)
      throw new StepError(`ctx.${kind} takes a name of 1 to ${journalLimits.nameLength} characters first`)
    if (insideStep.getStore() === this)
      throw new StepError(`the step "${name}" is inside another step; move it to the handler`)
    const [issue] = schemas[kind].safeParse(given).error?.issues ?? []
    if (issue !== undefined)
      throw new StepError(`the step "${name}" is invalid: ${[...issue.path, issue.message].join(': ')}`)
  }

  #isOpen(): boolean {
    const { ending } = this.#replay
    if (ending !== null && 'error' in ending && ending.error instanceof Suspended)
      this.#context.logger.error(
        {},
        'a durable handler was suspended while it awaited work outside a step, and goes on only after its wait; move that work into ctx.step',
      )
    return ending === null
  }

  async #work(
    name: string,
    work: (step: StepInfo) => unknown,
    options: StepOptions | undefined,
    tries: number,
  ): Promise<StepOutcome | WaitRequest> {
    const { journalId, names } = this.#replay
    const key = hash('sha256', `${journalId}/${names.findOriginal(name)}`).slice(0, 32)
    let value: unknown
    try {
      value = await insideStep.run(this, work, { key })
    } catch (error) {
      // These end the handler, and are no outcome of the step.
      if (error instanceof Retry || error instanceof Ignore || error instanceof Reject) throw error
      return this.#fail(name, error, options, tries)
    }
    try {
      if (value === undefined) return {}
      const text = encodeJson(value, { nonFinite: 'write' })
      const casts = findCasts(decodeJson(text), value)
      return casts.length === 0 ? { text } : { text, casts }
    } catch (error) {
      throw new StepError(
        `the value of the step "${name}" cannot be stored: ${wordsOf(error)}; return plain data`,
      )
    }
  }

  #fail(
    name: string,
    error: unknown,
    options: StepOptions | undefined,
    tries: number,
  ): StepOutcome | WaitRequest {
    const [failure, task] = [failureOf(error), this.#task.options]
    const retryFor = options?.retryFor === undefined ? task.retryFor : toErrorTest(options.retryFor)
    const hasRetries =
      options !== undefined && (options.retries ?? options.retryFor ?? options.retryBackoff) !== undefined
    const isOwn = hasRetries && (retryFor === undefined || retryFor(error) === true)
    if (isOwn && tries < (options.retries ?? defaultMaxRetries)) {
      const { retryBackoff = task.retryBackoff || 1, retryBackoffMax, retryJitter } = options
      const backoff = { ...task, retryBackoff, ...defined({ retryBackoffMax, retryJitter }) }
      return { name, kind: 'step', seconds: backoffOf(backoff, tries).countdown ?? 0, failure }
    }
    this.#originals.set(name, error)
    const fields = readErrorFields(error)
    return isOwn
      ? { failure, fields, isSpent: true }
      : { failure, fields, isRetried: task.retryFor?.(error) === true }
  }

  #blame(error: unknown, seen: Set<unknown>): readonly string[] {
    const name = this.#sources.get(error)
    if (name !== undefined) return [name]
    if (!(error instanceof Error) || seen.has(error)) return []
    const inner: readonly unknown[] = error instanceof AggregateError ? error.errors : []
    return [error.cause, ...inner].flatMap((each) => this.#blame(each, seen.add(error)))
  }
}

function readSignature(name: string, read: () => SignatureDict): SignatureDict {
  try {
    return decodeJson(encodeJson(read(), { nonFinite: 'write' })) as unknown as SignatureDict
  } catch (error) {
    throw new StepError(`the step "${name}" needs a signature that can be sent: ${wordsOf(error)}`)
  }
}
