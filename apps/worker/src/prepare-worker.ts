import type { Topology } from '@celeriac/broker'
import type { Clock } from '@celeriac/core'
import { newId, type Logger, type MetricsRegistry } from '@celeriac/runtime'
import { hostname } from 'node:os'
import type { WorkerConfig } from './config.ts'
import type { OperatorExecutors, OperatorSettings } from './operator-executors.ts'
import type { PlacementSettings } from './placement-settings.ts'
import { placementOf, type WorkerPlacement } from './worker-placement.ts'
import { queuesToServe } from './worker-queues.ts'

/** The parts of a worker that need no broker. Nothing has been started, but `operators.pool` may be started early. */
export interface PreparedWorker {
  readonly nodeName: string
  readonly served: ReturnType<typeof queuesToServe>
  readonly placement: WorkerPlacement | null
  readonly operators: OperatorExecutors
}

export const newNodeName = (): string => `worker-${newId().slice(-8)}@${hostname()}`

/** Rejects with CONFIG_INVALID, or with EXECUTOR_UNAVAILABLE if there is no Python. */
export async function prepareWorker(
  settings: Parameters<typeof queuesToServe>[0] &
    Pick<WorkerConfig, 'name'> &
    OperatorSettings &
    Partial<PlacementSettings>,
  parts: {
    readonly topology: Topology
    readonly logger: Logger
    readonly clock: Clock
    readonly metrics: MetricsRegistry
  },
): Promise<PreparedWorker> {
  const nodeName = settings.name ?? newNodeName()
  const served = queuesToServe(settings, parts.topology)
  const placement = await placementOf(settings, nodeName, served.executors)
  // A worker of plain tasks alone needs no Python, and none of the modules that run it.
  if (served.executors.length === 0)
    return { nodeName, served, placement, operators: { byQueue: new Map(), predict: null, pool: null } }
  const { operatorExecutors } = await import('./operator-executors.ts')
  const operators = await operatorExecutors(served.executors, settings, { ...parts, host: placement?.host })
  return { nodeName, served, placement, operators }
}
