import type { Logger } from '@celeriac/runtime'
import type { Isolation } from '../worker/plain/app/registered-task.ts'
import type { TaskApp } from '../worker/plain/app/task-app.ts'
import type { CeleriacOptions } from './app-options.ts'
import type { InProcessServer } from './in-process-server.ts'

/** The options of `app.worker()`. Times are seconds. */
export interface EmbeddedWorkerOptions {
  /** @default the queues of `queueConcurrency`, or else the default queue and those of the declared tasks */
  readonly queues?: readonly string[]
  /** Tasks at a time, of all queues together. @default 10, or the sum of `queueConcurrency` if that is more */
  readonly concurrency?: number
  /** The most tasks at a time of each named queue, within `concurrency`. */
  readonly queueConcurrency?: Readonly<Record<string, number>>
  /** The node name, which must be unique in the fleet. @default `worker-RANDOM@HOST` */
  readonly name?: string
  /** The path or file URL of the module that exports the application. Child processes and threads load it. */
  readonly module?: string | URL
  /** Where tasks run that declare no `isolation`. @default `inline` */
  readonly isolation?: Isolation
  /** Tasks prefetched per queue for each concurrency slot. @default 4 */
  readonly prefetchMultiplier?: number
  /** For tasks without a limit of their own. @default none */
  readonly timeLimit?: number
  /** For tasks without a limit of their own. @default none */
  readonly softTimeLimit?: number
  /** Send task events for monitors, as Celery's `-E`. @default false */
  readonly taskEvents?: boolean
  /** `stop` lets running tasks finish for this long, and then returns them to their queue. @default 30 */
  readonly drainTimeout?: number
  /** @default the application's logger, or warnings and errors on standard error */
  readonly logger?: Logger
}

/** A worker that runs in the application's process. */
export interface EmbeddedWorker {
  readonly name: string
  /** Whether it is running and connected, with a consumer on each of its queues. */
  readonly isReady: boolean
  /** Resolves when the worker has stopped for any reason, including the remote `shutdown` command. */
  readonly stopped: Promise<void>
  /** The tasks that are running, and those that have ended since the start. */
  counts(): { readonly active: number; readonly processed: number }
  /** The worker's metrics in Prometheus's text format. */
  metrics(): Promise<string>
  /** Takes no more tasks and waits for the running ones. The application stays connected. Idempotent. */
  stop(): Promise<void>
  /** Stops at once, also during a `stop`. Running tasks return to their queue. */
  abort(): Promise<void>
}

/** The part of an application that its embedded workers use. */
export interface WorkerHost {
  start(): Promise<void>
  forWorker(): Promise<TaskApp>
}

/** Tells a worker how to reach the broker of its application. */
export interface HostConnections {
  readonly options: CeleriacOptions
  readonly inProcess: InProcessServer | null
}
