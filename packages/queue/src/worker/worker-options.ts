import type { Topology } from '@celeriac/broker'
import type { WorkerEvent } from '@celeriac/contracts/messages'
import type { Broker, Clock, Executor } from '@celeriac/core'
import type { Logger, MetricsRegistry } from '@celeriac/runtime'
import type { ConsumerOptions, TaskConsumer } from './delivery/task-consumer.ts'
import type { ControlCommand } from './node/remote-control.ts'
import type { PlainTasksOptions } from './plain/plain-tasks-options.ts'

export interface WorkerOptions {
  /** It must be started, and it stays open when the worker stops. */
  readonly broker: Broker
  readonly topology: Topology
  /** So many attempts of each queue run at a time. */
  readonly concurrency: number
  /** Without it the worker takes no plain tasks. */
  readonly plain?: PlainTasksOptions
  /** It is called when remote control tells the worker to stop. @default it stops taking tasks as `stop` does */
  readonly onShutdown?: () => void
  /** Additional remote control commands, by name. */
  readonly commands?: Readonly<Record<string, ControlCommand>>
  /** It must be unique in the fleet, as Celery's node names are: `celeriac-1@host`. */
  readonly nodeName: string
  /** An admin can also pause the worker by these. @internal */
  readonly site?: {
    readonly host: string | undefined
    readonly labels: Readonly<Record<string, string>> | undefined
  }
  readonly logger: Logger
  readonly clock?: Clock
  readonly metrics?: MetricsRegistry
  /** How long `stop` lets attempts finish. @default 30,000 */
  readonly drainTimeoutMs?: number
  readonly version?: string
  /** Tests turn them off, because a day on their clock would take 86,400 of them. @default true */
  readonly sendsHeartbeats?: boolean
}

/** A consumer of one queue. A `SlotConsumer`'s tasks are also counted, inspected and revoked. */
export type ExtensionConsumer = { readonly queue: string } & Pick<
  TaskConsumer<unknown, ConsumerOptions>,
  'start' | 'stopTaking' | 'drained'
>

/** Another kind of work that a worker takes besides plain tasks, like a bootstep in Celery. */
export interface WorkerExtension {
  readonly consumers: readonly ExtensionConsumer[]
  /** Started before the consumers, and stopped after them. */
  readonly services: readonly Pick<Executor, 'name' | 'start' | 'stop'>[]
  /** Listed by `inspect registered`. */
  readonly taskNames?: readonly string[]
  /** Stops taking work for the given reason. Pass undefined to resume. */
  setBlocked(reason: string | undefined): void
  /** Called once all consumers have started. */
  start?(): Promise<void>
  /** Called once the worker is online. `beat` sends a heartbeat out of turn. */
  onRunning?(beat: () => void): void
  /** Called after the consumers have drained, possibly more than once. */
  stop?(): Promise<void>
  /** Fields to add to each heartbeat. */
  report?(): Partial<WorkerEvent>
}
