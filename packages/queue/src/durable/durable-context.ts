import type { TaggedValue } from '@celeriac/celery'
import type { TaskSchema } from '../app/task-schema.ts'
import type { Signature } from '../canvas/signature.ts'
import type { ErrorFilter } from '../worker/plain/app/registered-task.ts'
import type { SignatureLike, TaskContext } from '../worker/plain/app/task-context.ts'

export interface StepInfo {
  /** The same for every run of this step in this call. Use it as an idempotency key. */
  readonly key: string
}

/** The retries of one step. The call holds no slot between the tries. Times are seconds. */
export interface StepOptions {
  /** The step rejects only after this many retries. The task's `retryFor` then no longer retries its error. @default 3 with `retryFor` or `retryBackoff` */
  readonly retries?: number
  /** @default the task's, or else every error */
  readonly retryFor?: ErrorFilter
  /** The delay of the first retry, which doubles with each further one. @default the task's, or else 1 */
  readonly retryBackoff?: number
  /** @default the task's */
  readonly retryBackoffMax?: number
  /** @default the task's */
  readonly retryJitter?: boolean
}

type Exact = string | number | boolean | bigint | null | undefined | void | Date | Uint8Array | TaggedValue
type Callable = (...args: never[]) => unknown
type Unstorable =
  | Callable
  | symbol
  | RegExp
  | ReadonlyMap<unknown, unknown>
  | ReadonlySet<unknown>
  | { arrayBuffer(): Promise<ArrayBuffer> } // a Response, a Request or a Blob
  | { readonly [Symbol.toStringTag]: string }

/** Plain data can have a name and a message too, but only an `Error` has all its fields and an optional stack. */
type IsError<Value> = [Value, keyof Error, object] extends [
  Error,
  keyof Value,
  Pick<Value, 'stack' & keyof Value>,
]
  ? true
  : false

/** A value as the journal gives it back: the result of its `toJSON`, or its fields without its methods. */
export type Stored<Value> = Carried<Value, 'journal'>

/** A child's result comes in a message, which does not say that a number was a bigint or that bytes were a Buffer. */
type Received<Value> = Carried<Value, 'message'>

/** A task's result as its caller gets it. A type that arrives as it is keeps its name, and `undefined` arrives as null. */
export type Arrived<Value> = unknown extends Value
  ? Value
  : Value extends undefined
    ? null
    : [Received<Value>] extends [Value]
      ? Value
      : Received<Value>

type InMessage<Value> = Value extends bigint
  ? number | bigint
  : Value extends Uint8Array
    ? ReturnType<Uint8Array['slice']>
    : Value

type Carried<Value, Via> = unknown extends Value
  ? Value
  : Value extends Exact
    ? Via extends 'message'
      ? InMessage<Value>
      : Value
    : Value extends { toJSON(): infer Json }
      ? Carried<Json, Via>
      : Value extends Unstorable
        ? unknown
        : Value extends readonly unknown[]
          ? CarriedList<Value, Via>
          : IsError<Value> extends true
            ? unknown
            : {
                [
                  Key in keyof Value as Key extends symbol
                    ? never
                    : IsMethod<Value[Key]> extends true
                      ? never
                      : Key
                ]: Carried<Value[Key], Via>
              }

type IsMethod<Value> = unknown extends Value
  ? false
  : [Value] extends [never]
    ? false
    : [Value] extends [Callable]
      ? true
      : false

/** An array type is resolved lazily and a mapped one is not, which matters for recursive types. */
type CarriedList<List extends readonly unknown[], Via> = List[number][] extends List
  ? Carried<List[number], Via>[]
  : { [Index in keyof List]: Carried<List[Index], Via> }

export interface EventOptions<Value> {
  /** Seconds. @default no limit */
  readonly timeout?: number
  /** Checks the event's value and gives it a type. */
  readonly schema?: TaskSchema<Value>
}

/** The context of a task with `durable: true`. Its handler runs again from the top after every wait. Times are seconds. */
export interface DurableContext extends TaskContext {
  /** Runs `work` and records its value or error. Later runs of the handler get the record instead. */
  step<Value>(
    this: void,
    name: unknown extends Value ? string : [Stored<Awaited<Value>>] extends [Awaited<Value>] ? never : string,
    work: (step: StepInfo) => Value,
    options?: StepOptions,
  ): Promise<Stored<Awaited<Value>>>
  /** Runs `work` and records its value or error. A value that the journal gives back as it is keeps its type. */
  step<Value>(
    this: void,
    name: string,
    work: (step: StepInfo) => Value,
    options?: StepOptions,
  ): Promise<Awaited<Value>>
  /** Waits without holding a slot. */
  sleep(this: void, name: string, seconds: number): Promise<void>
  /** Resolves with the value of `app.emit(event, value)`, even if that came first, or with null after the timeout. */
  waitFor<Value = unknown>(this: void, event: string, options?: EventOptions<Value>): Promise<Value | null>
  /** Calls a task or a canvas, in any language, and resolves with its result. The default timeout is one day. */
  call<Result = unknown>(
    this: void,
    name: [Received<Result>] extends [Result] ? never : string,
    signature: Signature<never, Result>,
    options?: { readonly timeout?: number },
  ): Promise<Received<Result>>
  /** Calls a task or a canvas. A result that arrives as it is keeps its type. */
  call<Result = unknown>(
    this: void,
    name: string,
    signature: Signature<never, Result> | SignatureLike,
    options?: { readonly timeout?: number },
  ): Promise<Result>
}
