/** Something that a call waits for. */
export interface CallWait {
  /** A `step` waits for its next try. With `code`, a durable call waits for a worker whose code fits its journal. */
  readonly kind: 'limit' | 'sleep' | 'event' | 'child' | 'step' | 'code'
  /** The name of the step or the event, masked. It is null for a limit and for code. */
  readonly name: string | null
  /** It is null for a limit. */
  readonly since: Date | null
  /** The end of a sleep, or the timeout. */
  readonly until: Date | null
  readonly childIds: readonly string[]
}

/** A call as `app.findCall` reports it. A field is null if no store holds its value. */
export interface FoundCall<Input = unknown> {
  readonly id: string
  /**
   * - `queued`: it waits for a worker;
   * - `delayed`: it is not due until `dueAt`, also between automatic retries;
   * - `waiting`: see `waitsFor`;
   * - `unknown`: it was never sent, is not sent yet, or has left no trace.
   */
  readonly state:
    | 'queued'
    | 'delayed'
    | 'waiting'
    | 'running'
    | 'succeeded'
    | 'failed'
    | 'revoked'
    | 'unknown'
  /** False if `state` is only the last one recorded, or if an `unknown` call may be in a place that was not searched. */
  readonly isCertain: boolean
  readonly task: string | null
  readonly queue: string | null
  /** How often the task has retried by itself. */
  readonly retries: number | null
  readonly tags: readonly string[]
  /**
   * The arguments as they were sent: an object for a `z.object`, and an array for a `z.tuple`. Secrets are masked as in the
   * history. It is null for a sensitive call, and above 256 KiB.
   */
  readonly input: Input | null
  /** When a delayed call is due, or the first sleep or timeout of a waiting one ends. */
  readonly dueAt: Date | null
  readonly waitsFor: readonly CallWait[]
  /** The id of the call that was sent to retry this one. */
  readonly retriedAs: string | null
}

/** Selects the calls that `app.waiting()` lists. */
export interface WaitingFilter {
  readonly task?: string
  readonly queue?: string
  readonly tag?: string
}
