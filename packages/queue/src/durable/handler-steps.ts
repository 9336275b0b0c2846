import { AsyncLocalStorage } from 'node:async_hooks'
import { hash } from 'node:crypto'
import {
  decodeJson,
  encodeJson,
  Ignore,
  Reject,
  Retry,
  toTaskError,
  wordsOf,
  type SignatureDict,
} from '@celeriac/celery'
import { z } from 'zod'
import { failureOf } from '../worker/plain/handler-outcome.ts'
import type { TaskOptions } from '../worker/plain/app/registered-task.ts'
import { dictOf, type TaskContext } from '../worker/plain/app/task-context.ts'
import { hostOf } from '../worker/pool/job-context.ts'
import type { DurableContext } from './durable-context.ts'
import { Replay } from './replay.ts'
import {
  journalLimits,
  retriedMark,
  StepError,
  Suspended,
  type StepKind,
  type StepOutcome,
} from './step-protocol.ts'

export interface DurableTask extends Pick<TaskOptions, 'retryFor'> {
  readonly name: string
  /** Takes a child's signature through the middleware. */
  prepare(signature: SignatureDict): Promise<SignatureDict>
}

const defaultCallTimeoutS = 86_400
const timeout = z.number().nonnegative().optional()
const schemas = {
  step: z.object({ work: z.custom((given) => typeof given === 'function', 'expected a function') }),
  sleep: z.object({ seconds: z.number() }),
  waitFor: z.strictObject({ timeout, schema: z.instanceof(z.ZodType).optional() }),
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

const decodeValue = (text: string | undefined): unknown => (text === undefined ? undefined : decodeJson(text))

/** Gives a handler its steps, in whichever process it runs. */
export class HandlerSteps {
  readonly #task: DurableTask
  readonly #context: TaskContext
  readonly #replay: Replay
  /** The step that each recorded error came from. */
  readonly #sources = new Map<unknown, string>()
  /** The errors of this run's steps as they were thrown, for middleware and tests. */
  readonly #originals = new Map<string | undefined, unknown>()

  constructor(task: DurableTask, context: TaskContext) {
    const ask = hostOf(context)?.askJournal
    if (ask === undefined)
      throw new StepError(`${task.name} is durable, so it needs a call of its own; use delay() or a group`)
    this.#task = task
    this.#context = context
    this.#replay = new Replay(ask)
  }

  /** @throws Suspended, StepError, and whatever the handler throws */
  async run(handler: (context: DurableContext) => unknown): Promise<unknown> {
    const replay = this.#replay
    await replay.open()
    new Promise((resolve) => resolve(handler(this.#createContext()))).then(
      (value) => this.#isOpen() && replay.end({ value }),
      (error: unknown) => this.#isOpen() && replay.end({ error }),
    )
    const ending = await replay.drive((error) => this.#blame(error, new Set()))
    if ('value' in ending) return ending.value
    throw this.#originals.get(this.#sources.get(ending.error)) ?? ending.error
  }

  #createContext(): DurableContext {
    const [context, replay] = [this.#context, this.#replay]
    return {
      ...context,
      updateState: (...given) => replay.during(context.updateState(...given)),
      apply: (...given) => replay.during(context.apply(...given)),
      addToChord: (signature) => replay.during(context.addToChord(signature)),
      step: (name, work) =>
        this.#add(name, 'step', { work }, () => replay.runStep(name, () => this.#work(name, work))),
      sleep: (name, seconds) =>
        this.#add(name, 'sleep', { seconds }, () => replay.beginWait({ name, kind: 'sleep', seconds })),
      waitFor: (name, options = {}) =>
        this.#add(
          name,
          'waitFor',
          options,
          () => replay.beginWait({ name, kind: 'waitFor', seconds: options.timeout ?? null }),
          (text) => (text === undefined ? null : parseEvent(name, text, options.schema)),
        ),
      call: (name, given, options = {}) =>
        this.#add(name, 'call', options, () => {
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

  #add<Value>(
    name: string,
    kind: StepKind,
    given: unknown,
    begin: () => void,
    decode = decodeValue,
  ): Promise<Value> {
    const promise = new StepPromise<Value>((resolve, reject) => {
      const deliver = ({ text, failure, isRetried }: StepOutcome): void => {
        try {
          if (failure === undefined) return resolve(decode(text) as Value)
          const error = toTaskError(failure.exception, failure.traceback)
          this.#sources.set(error, name)
          reject(isRetried === true ? Object.assign(error, { [retriedMark]: true }) : error)
        } catch (error) {
          this.#sources.set(error, name)
          this.#replay.noteFailed(name)
          reject(error)
        }
      }
      try {
        this.#check(name, kind, given)
        if (this.#isOpen() && this.#replay.add(name, kind, deliver)) begin()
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

  async #work(name: string, work: Parameters<DurableContext['step']>[1]): Promise<StepOutcome> {
    const key = hash('sha256', `${this.#replay.journalId}/${name}`).slice(0, 32)
    let value: unknown
    try {
      value = await insideStep.run(this, work, { key })
    } catch (error) {
      // These end the handler, and are no outcome of the step.
      if (error instanceof Retry || error instanceof Ignore || error instanceof Reject) throw error
      this.#originals.set(name, error)
      return { failure: failureOf(error), isRetried: this.#task.retryFor?.(error) === true }
    }
    try {
      const outcome = value === undefined ? {} : { text: encodeJson(value, { nonFinite: 'write' }) }
      decodeValue(outcome.text)
      return outcome
    } catch (error) {
      throw new StepError(
        `the value of the step "${name}" cannot be stored: ${wordsOf(error)}; return plain data`,
      )
    }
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

function parseEvent(name: string, text: string, schema: z.ZodType = z.unknown()): unknown {
  const { data, error } = schema.safeParse(decodeJson(text))
  if (error === undefined) return data
  const problems = error.issues.slice(0, 3).map(({ path, message }) => [...path, message].join(': '))
  throw new TypeError(
    `the event "${name}" does not fit its schema: ${problems.join(', ')}; emit a corrected value, and retry the call`,
    { cause: error },
  )
}
