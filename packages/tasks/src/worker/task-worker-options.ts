import type { Topology } from '@celeriac/broker'
import type { Broker, Clock, Executor } from '@celeriac/core'
import type { Logger, MetricsRegistry } from '@celeriac/runtime'
import type { PlacementOptions } from './operators/assignment-queue.ts'
import type { ControlCommand } from './node/remote-control.ts'
import type { LogSink } from './operators/log-sink.ts'
import type { PlainTasksOptions } from './plain/plain-tasks-options.ts'
import type { PredictOptions } from './predict/predict-runtime.ts'

export interface TaskWorkerOptions {
  /** It must be started, and it stays open when the worker stops. */
  readonly broker: Broker
  readonly topology: Topology
  /** The executor of each queue. The worker starts and stops the executors. */
  readonly executors: ReadonlyMap<string, Executor>
  /** So many attempts of each queue run at a time. */
  readonly concurrency: number
  /** So many further tasks of each queue are reserved, which hides the round trip to the broker. @default 2 */
  readonly prefetchSurplus?: number
  /** Without it the worker has no queue of its own, and takes operators from the shared queues only. */
  readonly placement?: PlacementOptions
  /** Without it the worker takes no predictions. */
  readonly predict?: PredictOptions
  /** Without it the worker takes no plain tasks. */
  readonly plain?: PlainTasksOptions
  /** It is called when remote control tells the worker to stop. @default it stops taking tasks as `stop` does */
  readonly onShutdown?: () => void
  /** Additional remote control commands, by name. */
  readonly commands?: Readonly<Record<string, ControlCommand>>
  /** It must be unique in the fleet, as Celery's node names are: `celeriac-1@host`. */
  readonly nodeName: string
  readonly logger: Logger
  readonly clock?: Clock
  /** Where the output of attempts goes. @default nowhere */
  readonly logs?: LogSink
  readonly metrics?: MetricsRegistry
  /**
   * An attempt that is older is handed over from its delivery to the lease of this worker: it is acked while it runs, so that
   * the broker's limit of unacked deliveries (RabbitMQ: 30 minutes) does not concern it. @default 600,000
   */
  readonly handOverAfterMs?: number
  /** How long `stop` lets attempts finish. @default 30,000 */
  readonly drainTimeoutMs?: number
  readonly version?: string
}

export interface TaskWorker {
  readonly nodeName: string
  readonly state: 'new' | 'starting' | 'running' | 'draining' | 'stopped'
  /** Attempts that executors are working on now, and attempts settled since the start. */
  counts(): { readonly active: number; readonly processed: number }
  /**
   * Takes no more operators, and gives back those that did not start, until `resumeOperators`. What runs goes on.
   * Heartbeats carry the reason, for `celeriac workers` and `celeriac explain`.
   */
  pauseOperators(reason?: string): void
  resumeOperators(): void
  /** Like `pauseOperators`, but independent of it, and for predictions too. Pass undefined to resume. */
  setBlocked(reason: string | undefined): void
  /** Whether the broker has the consumers of all queues of plain tasks. */
  readonly isConsuming: boolean
  /** Resolves when all queues are consumed. Rejects with EXECUTOR_UNAVAILABLE or BROKER_UNAVAILABLE. */
  start(): Promise<void>
  /** Gives back what waits and lets the rest finish until the drain timeout. It may be called twice, or before `start`. */
  stop(): Promise<void>
  /** Ends at once, also while a `stop` drains. */
  abort(): Promise<void>
}
