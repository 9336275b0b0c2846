import {
  isTaggedValue,
  isTaskObject,
  markTakesFailure,
  taskNode,
  type SignatureOptions,
  type TaskObject,
  type TaskValue,
} from '@celeriac/celery'
import { Signature } from '../canvas/signature.ts'
import type { Arrived } from '../durable/durable-context.ts'
import type { AsyncResult } from './async-result.ts'
import {
  refuseArgumentList,
  signatureOptionsOf,
  type ApplyOptions,
  type CallOptions,
  type InTransaction,
} from './call-options.ts'
import { asArguments, type SendableKwargs } from './sendable.ts'
import type { SentArguments } from './task-arguments.ts'
import type { TaskDeclaration } from './task-declaration.ts'
import type { InputOf, ObjectSchema, TaskSchema, TupleSchema } from './task-schema.ts'
import { checkedHeader } from './unknown-keys.ts'

type Items<Schema extends TaskSchema> = Extract<InputOf<Schema>, readonly unknown[]>

/** What `delay` takes: the arguments in order for a tuple, and otherwise one value. */
export type DelayArguments<Schema extends TaskSchema> = Schema extends TupleSchema
  ? Items<Schema>
  : IsOptional<InputOf<Schema>> extends true
    ? [kwargs?: InputOf<Schema>]
    : [kwargs: InputOf<Schema>]

type IsOptional<Input> = Record<never, never> extends Input ? true : undefined extends Input ? true : false

/** The compiler does not know the titles of a tuple's items, so a tuple takes any `kwargs`. */
type Payload<Schema extends TaskSchema> = Schema extends TupleSchema
  ? { readonly args: Readonly<Items<Schema>> } | { readonly kwargs: SendableKwargs }
  : | { readonly kwargs: InputOf<Schema> }
    | (Schema extends ObjectSchema
        ? FieldsByPosition<InputOf<Schema>>
        : { readonly args: readonly [InputOf<Schema>] })

/** The compiler does not know the order of an object's fields, so each argument may be any of them. */
type FieldsByPosition<Input, Field = Input[keyof Input]> =
  | { readonly args: readonly Field[]; readonly kwargs?: undefined }
  | { readonly args: readonly [Field, ...Field[]]; readonly kwargs: Partial<Input> }

/** What `applyAsync` takes. The arguments are required unless `delay()` needs none. */
export type ApplyArguments<Schema extends TaskSchema> =
  [] extends DelayArguments<Schema>
    ? [call?: ApplyOptions & InTransaction]
    : [call: ApplyOptions & InTransaction & Payload<Schema>]

/** What a caller gives by position. The order of an object's keys is unknown to the compiler: it takes any. */
export type PositionalArguments<Schema extends TaskSchema> = Schema extends TupleSchema
  ? Readonly<Items<Schema>>
  : readonly unknown[]

/** The last arguments of a task, the others of which its caller gives. */
export type LastArguments<Schema extends TaskSchema> = Schema extends TupleSchema
  ? Suffixes<Readonly<Items<Schema>>>
  : readonly [kwargs?: Partial<InputOf<Schema>>]

/** Every suffix is readonly, as the arguments that `s` infers are. Otherwise the compiler falls back to the whole union. */
type Suffixes<All extends readonly unknown[]> =
  | All
  | (All extends readonly [unknown?, ...infer Rest]
      ? number extends All['length']
        ? never
        : All extends readonly []
          ? never
          : Suffixes<Readonly<Rest>>
      : never)

/** What is still to be given when the last arguments are. */
export type Remaining<
  Schema extends TaskSchema,
  Given extends readonly unknown[],
> = Schema extends TupleSchema ? WithoutLast<Readonly<Items<Schema>>, Given> : readonly unknown[]

type WithoutLast<All extends readonly unknown[], Given extends readonly unknown[]> = [Given] extends [
  Readonly<All>,
]
  ? readonly []
  : [Given] extends [readonly []]
    ? All
    : All extends readonly [infer First, ...infer Rest]
      ? readonly [First, ...WithoutLast<Rest, Given>]
      : All

/** How a task reaches its application. */
export interface TaskCaller {
  call(
    node: Signature<never, unknown>,
    options: SignatureOptions,
    tx: InTransaction['tx'],
  ): Promise<AsyncResult>
}

/** A task that this program declares: call it, or compose it. */
export class Task<Schema extends TaskSchema = TaskSchema, Result = unknown> {
  readonly name: string
  readonly declaration: TaskDeclaration<Schema, Result>
  readonly #caller: TaskCaller

  constructor(declaration: TaskDeclaration<Schema, Result>, caller: TaskCaller) {
    this.name = declaration.name
    this.declaration = declaration
    this.#caller = caller
  }

  /**
   * Calls the task; resolves when the broker has the call.
   * @throws TypeError when the arguments do not fit the parameters; ArgumentsError for invalid values; AppError as `applyAsync`
   */
  delay(...given: DelayArguments<Schema>): Promise<AsyncResult<Arrived<Result>>> {
    // Options such as `tx` would be dropped without a word. An index, as `map` passes it, does no harm.
    if (!this.declaration.isPositional && isTaskObject((given as readonly unknown[])[1]))
      return Promise.reject(
        new TypeError(`${this.name}.delay takes no options; use applyAsync({ kwargs, ...options })`),
      )
    return this.#apply(this.#argumentsOf(given))
  }

  /** @throws TypeError, ArgumentsError; AppError BROKER_UNROUTABLE, BROKER_REJECTED, BROKER_UNAVAILABLE, BROKER_MESSAGE_TOO_LARGE, CONFIG_INVALID */
  applyAsync(...[call]: ApplyArguments<Schema>): Promise<AsyncResult<Arrived<Result>>> {
    return this.#apply((call ?? {}) as ApplyOptions)
  }

  /** A call that is not made yet. What is given here follows what the caller gives: `add.s(4)` in a chain adds 4. */
  s<const Given extends LastArguments<Schema>>(
    ...given: Given
  ): Signature<Remaining<Schema, Given & readonly unknown[]>, Result> {
    return this.signature(this.#argumentsOf(given))
  }

  /** As `s`, with all arguments: nothing is taken from the caller. */
  si(...given: DelayArguments<Schema>): Signature<readonly [], Result> {
    return this.signature<never>(this.#argumentsOf(given)).immutable() as Signature<readonly [], Result>
  }

  /** A call with options that is not made yet. */
  signature<Args extends readonly unknown[] = PositionalArguments<Schema>>(
    call: ApplyOptions = {},
  ): Signature<Args, Result> {
    refuseArgumentList(call, 'signature({ args, kwargs, ...options })')
    const { args = [], kwargs = {}, ...options } = call
    const sent = this.#tryPrepare(asArguments(args, kwargs))
    const node = taskNode(this.name, {
      args: sent.args,
      kwargs: sent.kwargs,
      options: this.#optionsOf(options, sent),
    })
    return Signature.ofNode(this.declaration.takesFailure ? markTakesFailure(node) : node)
  }

  async #apply(call: ApplyOptions & InTransaction): Promise<AsyncResult<Arrived<Result>>> {
    refuseArgumentList(call, 'applyAsync({ args, kwargs, ...options })')
    const { args: givenArgs = [], kwargs: givenKwargs = {}, tx, ...options } = call
    const given = asArguments(givenArgs, givenKwargs)
    const checked = this.declaration.checkCall(given.args, given.kwargs)
    // Calls are sent in the order in which they are made, so only an asynchronous schema is awaited.
    const sent = checked instanceof Promise ? await checked : checked
    const signature = Signature.ofNode<never, Result>(
      taskNode(this.name, { args: sent.args, kwargs: sent.kwargs }),
    )
    return (await this.#caller.call(signature, this.#optionsOf(options, sent), tx)) as AsyncResult<
      Arrived<Result>
    >
  }

  /** A signature may hold only a part of the arguments, so the schema's verdict does not count. */
  #tryPrepare(given: SentArguments): SentArguments {
    const { declaration } = this
    if (declaration.declared.typing === false) return given
    try {
      const sent = declaration.checkCall(given.args, given.kwargs)
      if (!(sent instanceof Promise)) return sent
      sent.catch(() => undefined)
    } catch {
      // The worker checks the whole call.
    }
    return declaration.arguments.dropUnknownFields(given)
  }

  #optionsOf(given: CallOptions, { isChecked }: SentArguments): SignatureOptions {
    const options = signatureOptionsOf(given)
    return isChecked === true
      ? { ...options, headers: { ...options.headers, [checkedHeader]: this.name } }
      : options
  }

  #argumentsOf(given: readonly unknown[]): {
    readonly args: readonly TaskValue[]
    readonly kwargs: TaskObject
  } {
    if (this.declaration.isPositional) return { args: withoutTrailing(given), kwargs: {} }
    const [kwargs = {}] = given as readonly [TaskObject?]
    const hasFields = Object.prototype.toString.call(kwargs) === '[object Object]' && !isTaggedValue(kwargs)
    if (!hasFields && this.declaration.arguments.parameters.isOneValue === true)
      return { args: [kwargs], kwargs: {} }
    return {
      args: [],
      kwargs: Object.fromEntries(
        Object.entries(asArguments([], kwargs).kwargs).filter(
          ([, value]) => (value as unknown) !== undefined,
        ),
      ),
    }
  }
}

/** What is left out at the end is not sent; elsewhere it is null, as JSON has it. */
function withoutTrailing(given: readonly unknown[]): readonly TaskValue[] {
  const last = given.findLastIndex((value) => value !== undefined)
  return given.slice(0, last + 1).map((value) => (value ?? null) as TaskValue)
}
