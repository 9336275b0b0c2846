import type { z } from 'zod'
import type { Signature } from '../canvas/signature.ts'
import type { SignatureLike, TaskContext } from '../worker/plain/app/task-context.ts'

export interface StepInfo {
  /** The same for every run of this step in this call. Use it as an idempotency key. */
  readonly key: string
}

export interface EventOptions<Value> {
  /** Seconds. @default no limit */
  readonly timeout?: number
  /** Checks the event's value and gives it a type. */
  readonly schema?: z.ZodType<Value>
}

/** The context of a task with `durable: true`. Its handler runs again from the top after every wait. Times are seconds. */
export interface DurableContext extends TaskContext {
  /** Runs `work` and records its value or error. Later runs of the handler get the record instead. */
  step<Value>(this: void, name: string, work: (step: StepInfo) => Value): Promise<Awaited<Value>>
  /** Waits without holding a slot. */
  sleep(this: void, name: string, seconds: number): Promise<void>
  /** Resolves with the value of `app.emit(event, value)`, even if that came first, or with null after the timeout. */
  waitFor<Value = unknown>(this: void, event: string, options?: EventOptions<Value>): Promise<Value | null>
  /** Calls a task or a canvas, in any language, and resolves with its result. The default timeout is one day. */
  call<Result = unknown>(
    this: void,
    name: string,
    signature: Signature<never, Result> | SignatureLike,
    options?: { readonly timeout?: number },
  ): Promise<Result>
}
