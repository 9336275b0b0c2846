import type { AheadSender, TaskPool } from '../pool/task-pool.ts'
import type { ScaleRange } from './waiting/autoscaler.ts'
import type { ExtraSlots, ExtraSlotsHost } from './waiting/extra-slots.ts'
import type { QuarantineOptions } from './quarantine.ts'
import type { Isolation } from './app/registered-task.ts'
import type { TaskApp } from './app/task-app.ts'

/** The plain tasks of a worker: Celery's, beside operators. @internal */
export interface PlainTasksOptions {
  readonly app: TaskApp
  readonly queues: readonly string[]
  /** The application has started its backend and goes on using it, so the worker neither starts nor stops it. @default false */
  readonly borrowsServices?: boolean
  /** Where tasks run that do not say. @default inline */
  readonly isolation?: Isolation
  /** Those that tasks may run in; started and stopped by the worker. @default inline alone */
  readonly pools?: readonly TaskPool[]
  /** Where tasks run that may have killed a worker. @default they run like any other */
  readonly quarantine?: QuarantineOptions
  /** Runs a call alone if it keeps coming back from dead workers, and parks it if it still does. @default false */
  readonly countsCrashes?: boolean
  /** Tasks at a time. @default the worker's concurrency */
  readonly concurrency?: number
  /** The most tasks of each named queue at a time, within `concurrency`. @default any number */
  readonly queueConcurrency?: Readonly<Record<string, number>>
  /** @default none */
  readonly createExtraSlots?: ((host: ExtraSlotsHost) => ExtraSlots) | undefined
  /** Takes short calls while all slots are busy. @default none */
  readonly aheadSender?: AheadSender | undefined
  /** @default a fixed number of slots */
  readonly autoscale?: ScaleRange
  /** Deliveries held per slot and queue. @default 4 */
  readonly prefetchMultiplier?: number
  /** Without it, a call is fetched from Redis only when a slot is free. @default true */
  readonly prefetches?: boolean
  /** Ends the running calls that the broker delivers again after a lost connection. @default false */
  readonly cancelsOnLoss?: boolean
  /** Asks the other workers for their revocations at the start. @default true */
  readonly mingles?: boolean
  /** Seconds between heartbeats. @default they follow the work and the size of the fleet */
  readonly heartbeatIntervalS?: number | null
  /** Callers delay calls in Celery's own delay queues, whatever the prefix is. @default false */
  readonly usesCeleryDelays?: boolean
  /** Tells whether the result backend has a call's end. With it, the early calls of killed workers are failed. */
  readonly hasEnded?: (id: string) => Promise<boolean>
  /** Seconds, for tasks that have no limit of their own. @default none */
  readonly timeLimit?: number | null
  readonly softTimeLimit?: number | null
  /** Sends task events from the start (`-E`). @default false */
  readonly sendsEvents?: boolean
}
