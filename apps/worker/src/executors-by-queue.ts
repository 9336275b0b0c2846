import type { Topology } from '@celeriac/broker'
import type { Executor } from '@celeriac/core'
import {
  loadExecutor,
  reportServing,
  type ExecutorContext,
  type LogLimits,
  type PredictFleet,
} from '@celeriac/executors'
import { configFault } from './config-fault.ts'
import type { Connections } from './connections/connections-setting.ts'
import { withMasking } from './connections/with-masking.ts'

const builtInQueues = ['local', 'predict']

/**
 * Queue → executor of its tasks. Predictions have a consumer and processes of their own. Throws
 * CONFIG_INVALID for a queue that this worker has no executor for, and for a module that cannot be loaded.
 */
export async function executorsByQueue(
  names: readonly string[],
  parts: {
    readonly topology: Topology
    readonly local: Executor
    /** Absent when no compute platforms are configured. */
    readonly dc?: Executor
    /** Own executor → its module. */
    readonly modules: Readonly<Record<string, string>>
    readonly context: Omit<ExecutorContext, 'name'>
    readonly logs: LogLimits
    /** Their secrets are masked in what `dc` and custom executors report. `local` does that itself. */
    readonly connections?: Connections
    readonly onDraining?: () => void
    readonly warm?: PredictFleet['warm']
  },
): Promise<ReadonlyMap<string, Executor>> {
  const { topology, local, dc, modules, context, logs, connections = {}, warm, onDraining } = parts
  const known = [...builtInQueues, ...(dc === undefined ? [] : ['dc']), ...Object.keys(modules)]
  const unknown = names.filter((name) => !known.includes(name))
  const problems = unknown.map((name) =>
    name === 'dc'
      ? "the executor 'dc' needs a compute platform: set CELERIAC_PLATFORMS"
      : `there is no executor '${name}' in this worker`,
  )
  if (problems.length > 0)
    throw configFault(
      problems.map((problem) => ({
        setting: 'queues',
        source: 'CELERIAC_QUEUES',
        message: `${problem}; known: ${known.join(', ')}`,
      })),
    )
  const served = new Map<string, Executor>()
  if (names.includes('local'))
    served.set(topology.executorQueue('local'), {
      ...reportServing(local, { warm }),
      ...(onDraining && { onDraining }),
    })
  if (dc !== undefined && names.includes('dc'))
    served.set(topology.executorQueue('dc'), reportServing(withMasking(dc, connections), { warm }))
  for (const [name, module] of Object.entries(modules))
    if (names.includes(name))
      served.set(
        topology.executorQueue(name),
        withMasking(await loadExecutor(module, { ...context, name }, { logs }), connections),
      )
  return served
}
