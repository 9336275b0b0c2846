import type { z } from 'zod'
import {
  decodeJson,
  encodeJson,
  TaskError,
  type TaskCall,
  type TaskObject,
  type TaskValue,
} from '@celeriac/celery'
import { digest } from '../durable/journal-records.ts'
import { CallInput, digestShape } from '../durable/kept-input.ts'
import type { KeptInput } from '../durable/step-protocol.ts'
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
import {
  bindArguments,
  checkedSchema,
  parametersOf,
  type BoundArguments,
  type Parameters,
  type TaskSchema,
} from './parameters.ts'
import { parseWireValues } from './wire-values.ts'

/** How a task is run, and how it is called unless the call says otherwise. Times are seconds. */
export interface TaskDeclarationOptions<Args = never>
  extends Omit<TaskOptions, 'retryFor'>, TaskLimitOptions<Args> {
  /** Errors that are retried without being asked to: their classes, or a test. @default none */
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
  args: z.output<Schema>,
  context: TaskContext,
) => Result | Promise<Result>

/** The arguments have values that the task does not take; the fields are named. */
export class ArgumentsError extends TaskError {
  constructor(task: string, problems: readonly { readonly path: string; readonly message: string }[]) {
    const text = problems.map(({ path, message }) => `${path}: ${message}`).join('; ')
    super([`the arguments of ${task} are not valid: ${text}`], {
      excType: 'ValidationError',
      excModule: 'celeriac.errors',
    })
  }
}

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
  readonly #schema: Schema
  readonly #parameters: Parameters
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
    const { retryFor, onFailure, ...options } = declared
    this.name = name
    this.declared = declared
    this.options = retryFor === undefined ? options : { ...options, retryFor: toErrorTest(retryFor) }
    this.takesFailure = declared.takesFailure ?? false
    this.onFailure =
      onFailure &&
      ((call, kept, error, context) => onFailure(this.#readFailed(call, kept) as never, error, context))
    this.#schema = schema
    this.#parameters = parametersOf(checkedSchema(name, schema))
    this.#handler = handler
    this.#durable = declared.durable === true ? withSteps(handler, this, middleware) : null
    this.#middleware = middleware
  }

  /** @internal */
  get parameterNames(): readonly string[] {
    return this.#parameters.named.map(({ name }) => name)
  }

  /** Whether the schema is a tuple. */
  get isPositional(): boolean {
    return this.#parameters.isTuple
  }

  /** @throws TypeError with Python's text when the arguments do not fit the parameters */
  check(args: readonly TaskValue[], kwargs: TaskObject): BoundArguments {
    return bindArguments(this.name, this.#parameters, args, kwargs)
  }

  /** @internal */
  fingerprint(part?: 'limits'): string {
    if (part === undefined) return digest(String(this.#handler), digestShape(this.#schema))
    const { unique, concurrency, rate } = this.declared
    return (this.#limitsFingerprint ??= digest(
      JSON.stringify([unique, concurrency, rate], (_, value: unknown) =>
        typeof value === 'function' ? String(value) : value,
      ),
    ))
  }

  /**
   * The arguments as the handler gets them. With `isAccepted`, unknown fields are dropped and no refinement fails.
   * @throws TypeError, ArgumentsError
   */
  read(args: readonly TaskValue[], kwargs: TaskObject, isAccepted = false): z.output<Schema> {
    const input = isAccepted ? new CallInput(this.#schema, this.#parameters, args, kwargs) : null
    const restored = input === null || this.accepts(args, kwargs) ? null : input.restore()
    if (restored?.problems.length === 0) return restored.value as z.output<Schema>
    const parsed = parseWireValues(this.#schema, this.check(args, kwargs))
    if (parsed.success) return parsed.data as z.output<Schema>
    const { named } = this.#parameters
    throw new ArgumentsError(
      this.name,
      parsed.error.issues.map(({ path: [first, ...rest], message }) => ({
        path: [typeof first === 'number' ? (named[first]?.name ?? first) : first, ...rest].join('.'),
        message,
      })),
    )
  }

  /** @internal */
  accepts(args: readonly TaskValue[], kwargs: TaskObject): boolean {
    try {
      this.read(args, kwargs)
      return true
    } catch {
      return false
    }
  }

  /** Rejects a call that the worker would reject. @throws TypeError, ArgumentsError */
  checkCall(args: readonly TaskValue[], kwargs: TaskObject): void {
    if (!this.#isInvalid(this.check(args, kwargs))) return
    // The worker sees the values as they arrive: a URL, for example, has become a string by then.
    const arrived = decodeJson(encodeJson([args, kwargs], { nonFinite: 'write' }))
    this.read(...(arrived as [readonly TaskValue[], TaskObject]))
  }

  /** A transform or refinement that throws here may depend on the worker's environment, so the worker decides. */
  #isInvalid(bound: BoundArguments): boolean {
    try {
      return !this.#schema.safeParse(bound).success
    } catch {
      return false
    }
  }

  run(args: readonly TaskValue[], kwargs: TaskObject, context: TaskContext): Result | Promise<Result> {
    if (this.#middleware?.wrapsRuns !== true) return this.#runHandler(args, kwargs, context)
    // The arguments are read inside, so that middleware also sees their errors.
    const run = (wrapped: TaskContext): unknown => this.#runHandler(args, kwargs, wrapped)
    return this.#middleware.run({ task: this.name, args, kwargs, context }, run) as Promise<Result>
  }

  /** Gives the arguments for `onFailure`. It may need the valid fields of an invalid call, so only the invalid ones throw. */
  #readFailed({ args, kwargs }: TaskCall, given: KeptInput | undefined): object {
    const input = new CallInput(this.#schema, this.#parameters, args, kwargs)
    const kept = given?.digest === input.digest ? given : undefined
    if (kept === undefined && this.accepts(args, kwargs)) return this.read(args, kwargs)
    const { value, problems } = input.restore(kept, kept === undefined)
    for (const problem of problems)
      Object.defineProperty(value, problem.path, {
        get: () => {
          throw new ArgumentsError(this.name, [problem])
        },
      })
    return value
  }

  #runHandler(
    args: readonly TaskValue[],
    kwargs: TaskObject,
    context: TaskContext,
  ): Result | Promise<Result> {
    if (this.#durable === null) return this.#handler(this.read(args, kwargs), context)
    const input = new CallInput(this.#schema, this.#parameters, args, kwargs)
    return this.#durable(
      {
        input,
        parse: () => this.read(args, kwargs),
        explain: (problems) => new ArgumentsError(this.name, problems),
      },
      context,
    )
  }
}
