import type { PlainTask } from '../plain-task.ts'

/** Slots beside the worker's concurrency, for calls that need no child of their own, such as Python's coroutines. @internal */
export interface ExtraSlots {
  /** The running calls that hold one of these slots. */
  readonly running: ReadonlySet<PlainTask>
  /** Sees each call that is due, before its limits are checked. */
  noteDue(task: PlainTask): void
  /** Returns false for a call that must wait for an ordinary slot. */
  reserve(task: PlainTask): boolean
  /** Starts a waiting call, or lends a slot to the limiter. Returns false if it can do neither. */
  fill(): boolean
  occupy(task: PlainTask): void
  free(task: PlainTask): void
  /** Tells whether the limiter gets these slots for the queue, instead of ordinary ones. */
  lendsTo(queue: string): boolean
  /** Takes back slots from the limiter, and gives the number that were its own. */
  takeBack(queue: string, count: number): number
  /** It is added to the queue's prefetch count. */
  findPrefetch(queue: string): number
}

/** @internal */
export interface ExtraSlotsHost {
  /** The call waits for an extra slot. */
  reserve(task: PlainTask): void
  hasRoom(queue: string): boolean
  /** The queue's prefetch count for ordinary calls. */
  findPrefetch(queue: string): number
  /** Lends a slot to the limiter for one of the chosen queues, and returns that queue. */
  lend(isChosen: (queue: string) => boolean): string | null
  start(task: PlainTask): void
  giveBack(isMeant: (task: PlainTask) => boolean): void
  pump(): void
  /** Lets the subscriptions follow their prefetch counts. */
  adjust(): Promise<unknown>
}
