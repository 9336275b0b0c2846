import { callHeader, type TaskCall, type TaskError, type TaskObject, type TaskValue } from '@celeriac/celery'
import type { z } from 'zod'
import { digest } from '../durable/journal-records.ts'
import { CallInput, digestShape, type InputKeeper } from '../durable/kept-input.ts'
import { retriedMark, type KeptInput } from '../durable/step-protocol.ts'
import { WholeInput } from '../durable/whole-input.ts'
import { withSteps } from '../durable/with-steps.ts'
import type { TaskLimitOptions } from '../limits/limit-options.ts'
import {
  toErrorTest,
  type ErrorFilter,
  type RegisteredTask,
  type TaskOptions,
} from '../worker/plain/app/registered-task.ts'
import type { TaskContext } from '../worker/plain/app/task-context.ts'
import type { MiddlewareStack } from './middleware.ts'
import { ArgumentsError, TaskArguments, type SentArguments } from './task-arguments.ts'
import { andThen, type MaybePromise, type OutputOf, type TaskSchema } from './task-schema.ts'
import { checkedHeader } from './unknown-keys.ts'

/** How a task is run, and how it is called unless the call says otherwise. Times are seconds. */
export interface TaskDeclarationOptions<Args = never>
  extends Omit<TaskOptions, 'retryFor'>, TaskLimitOptions<Args> {
  /** Errors that are retried without being asked to: their classes, or a test. @default every error with `retryBackoff`, and otherwise none */
  readonly retryFor?: ErrorFilter
  /**
   * Labels by which you find a call, such as `customer:42`: up to 10, of up to 128 characters. It gets the arguments with their
   * secrets masked. The result backend then keeps each call's state and arguments for `app.findCall`. @default none
   */
  readonly tags?: (args: Args) => readonly string[]
  readonly queue?: string
  readonly priority?: number
  /** `json`, `msgpack` or `yaml`. @default the application's */
  readonly serializer?: string
  readonly compression?: string
  /** From the call on. */
  readonly expires?: number
  /** Calls of this program are checked against the schema before they are sent. @default true */
  readonly typing?: boolean
  /** An errback that is called with `(request, exception, traceback)` where the task failed. @default false */
  readonly takesFailure?: boolean
  /**
   * Runs in the worker when a call has failed for good: at least once, and twice only after a crash. It has 60 seconds. If
   * the arguments were invalid, reading an invalid one throws.
   */
  readonly onFailure?: (
    args: Args,
    error: TaskError,
    context: Pick<TaskContext, 'request' | 'signal' | 'logger'>,
  ) => unknown
}

/** `args` are those that the schema gave: a list for a tuple, an object for an object. */
export type TaskHandler<Schema extends TaskSchema, Result> = (
  args: OutputOf<Schema>,
  context: TaskContext,
) => Result | Promise<Result>

/** A task as this program declares it: the worker runs it, callers are checked against it. */
export class TaskDeclaration<
  Schema extends TaskSchema = TaskSchema,
  Result = unknown,
> implements RegisteredTask {
  readonly name: string
  readonly options: TaskOptions
  readonly declared: TaskDeclarationOptions
  readonly takesFailure: boolean
  /** @internal */
  readonly onFailure: RegisteredTask['onFailure']
  /** @internal */
  declaringFiles: readonly string[] = []
  /** @internal */
  readonly arguments: TaskArguments
  readonly #middleware: MiddlewareStack | null
  readonly #handler: TaskHandler<Schema, Result>
  readonly #durable: ReturnType<typeof withSteps<Result>> | null
  #limitsFingerprint: string | undefined

  constructor(
    name: string,
    schema: Schema,
    handler: TaskHandler<Schema, Result>,
    declared: TaskDeclarationOptions,
    middleware: MiddlewareStack | null = null,
  ) {
    const {
      retryFor = typeof declared.retryBackoff === 'number' ? (): boolean => true : undefined,
      onFailure,
      ...options
    } = declared
    this.name = name
    this.declared = declared
    this.options = retryFor === undefined ? options : { ...options, retryFor: toErrorTest(retryFor) }
    this.takesFailure = declared.takesFailure ?? false
    this.onFailure =
      onFailure &&
      ((call, kept, error, context) =>
        andThen(this.#readFailed(call, kept), (args) => onFailure(args as never, error, context)))
    this.arguments = new TaskArguments(name, schema)
    this.#handler = handler
    this.#durable = declared.durable === true ? withSteps(handler, this, middleware) : null
    this.#middleware = middleware
  }

  /** @internal */
  get parameterNames(): readonly string[] {
    return this.arguments.parameters.named.map(({ name }) => name)
  }

  /** Whether the schema is a tuple. */
  get isPositional(): boolean {
    return this.arguments.parameters.isTuple
  }

  /** @throws TypeError when the arguments do not fit the parameters */
  check(args: readonly TaskValue[], kwargs: TaskObject): unknown {
    return this.arguments.bind(args, kwargs)
  }

  /** @internal */
  fingerprint(part?: 'limits'): string {
    const { schema, parameters } = this.arguments
    if (part === undefined)
      return digest(String(this.#handler), parameters.isZod === true ? digestShape(schema as z.ZodType) : '')
    const { unique, concurrency, rate } = this.declared
    return (this.#limitsFingerprint ??= digest(
      JSON.stringify([unique, concurrency, rate], (_, value: unknown) =>
        typeof value === 'function' ? String(value) : value,
      ),
    ))
  }

  /**
   * Gives the arguments for keys and tags: parsed, or as they were sent if the schema is asynchronous. Unknown fields are
   * dropped, so that a call keeps its place while it waits for a newer worker. With `isAccepted`, no refinement fails.
   * @throws TypeError, ArgumentsError
   */
  read(args: readonly TaskValue[], kwargs: TaskObject, isAccepted = false): OutputOf<Schema> {
    let parsed: unknown
    try {
      parsed = this.arguments.parseKnown({ args, kwargs })
    } catch (error) {
      if (!isAccepted) throw error
      parsed = andThen(this.#openInput(args, kwargs).restore(), ({ value, problems }) => {
        if (problems.length > 0) throw error
        return value
      })
    }
    if (!(parsed instanceof Promise)) return parsed
    parsed.catch(() => undefined)
    return this.check(args, kwargs)
  }

  /** @internal */
  accepts(args: readonly TaskValue[], kwargs: TaskObject, headers: TaskObject = {}): MaybePromise<boolean> {
    try {
      const parsed = this.#parse(args, kwargs, headers)
      return parsed instanceof Promise
        ? parsed.then(
            () => true,
            () => false,
          )
        : true
    } catch {
      return false
    }
  }

  /** Gives the arguments to send. @throws TypeError, ArgumentsError if the worker would reject them */
  checkCall(args: readonly TaskValue[], kwargs: TaskObject): MaybePromise<SentArguments> {
    return this.declared.typing === false ? { args, kwargs } : this.arguments.prepare({ args, kwargs })
  }

  run(args: readonly TaskValue[], kwargs: TaskObject, context: TaskContext): Result | Promise<Result> {
    if (this.#middleware?.wrapsRuns !== true) return this.#runHandler(args, kwargs, context)
    // The arguments are read inside, so that middleware also sees their errors.
    const run = (wrapped: TaskContext): unknown => this.#runHandler(args, kwargs, wrapped)
    return this.#middleware.run({ task: this.name, args, kwargs, context }, run) as Promise<Result>
  }

  /** Gives the arguments for `onFailure`. It may need the valid fields of an invalid call, so only the invalid ones throw. */
  async #readFailed({ args, kwargs }: TaskCall, given: KeptInput | undefined): Promise<unknown> {
    const input = this.#openInput(args, kwargs)
    const kept = given?.digest === input.digest ? given : undefined
    if (kept === undefined && (await this.accepts(args, kwargs)))
      return this.arguments.parse({ args, kwargs })
    const { value, problems } = await input.restore(kept, kept === undefined)
    for (const problem of typeof value === 'object' && value !== null ? problems : [])
      Object.defineProperty(value, problem.path, {
        configurable: true,
        get: () => {
          throw new ArgumentsError(this.name, [problem])
        },
      })
    return value
  }

  #openInput(args: readonly TaskValue[], kwargs: TaskObject): InputKeeper {
    return new (this.arguments.parameters.isZod === true ? CallInput : WholeInput)(
      this.arguments,
      args,
      kwargs,
    )
  }

  #parse(args: readonly TaskValue[], kwargs: TaskObject, headers: TaskObject): unknown {
    // The identity of a call from Celery has a dash in place of its time.
    const identity = headers[callHeader]
    const wording = typeof identity === 'string' && identity[0] === '-' ? 'python' : 'javascript'
    return this.arguments.parse({ args, kwargs, isChecked: headers[checkedHeader] === this.name }, wording)
  }

  /** Another try cannot fix the arguments, so `retryFor` does not apply to their errors. */
  #parseForRun(args: readonly TaskValue[], kwargs: TaskObject, { request }: TaskContext): unknown {
    try {
      const parsed = this.#parse(args, kwargs, request.headers)
      return parsed instanceof Promise ? parsed.catch(throwUnretried) : parsed
    } catch (error) {
      return throwUnretried(error)
    }
  }

  #runHandler(
    args: readonly TaskValue[],
    kwargs: TaskObject,
    context: TaskContext,
  ): Result | Promise<Result> {
    if (this.#durable === null)
      return andThen(this.#parseForRun(args, kwargs, context), (parsed) => this.#handler(parsed, context))
    return this.#durable(
      {
        input: this.#openInput(args, kwargs),
        parse: () => this.#parseForRun(args, kwargs, context),
        explain: (problems) => new ArgumentsError(this.name, problems),
      },
      context,
    )
  }
}

function throwUnretried(error: unknown): never {
  const isAboutArguments = error instanceof ArgumentsError || error instanceof TypeError
  throw isAboutArguments
    ? Object.defineProperty(error, retriedMark, { value: false, configurable: true })
    : error
}
