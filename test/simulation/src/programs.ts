/** The real programs: a scheduler's engine and a worker, put together as their composition roots do. */
import { artifactLayout } from '@celeriac/artifacts'
import type { Topology } from '@celeriac/broker'
import type { Pool, Store } from '@celeriac/core'
import { createAlgorithmCatalog } from '@celeriac/dag'
import {
  type EngineDeps,
  type EngineMetrics,
  Engine,
  UndeliveredConsumer,
  WorkerRegistry,
} from '@celeriac/engine'
import { createMetrics, type Logger } from '@celeriac/runtime'
import { createTaskWorker } from '@celeriac/tasks'
import { childCreator } from '../../../packages/workflows/src/children/create-children.ts'
import { createEventBeat } from './flows/event-starts.ts'
import type { ScriptedExecutor } from './scripted-executor.ts'
import type { SimBroker } from './sim-broker.ts'
import type { SimProcess } from './sim-process.ts'

export interface Program {
  start(): Promise<void>
  /** As after SIGTERM. */
  stop(): Promise<void>
}

export interface ProgramParts {
  readonly process: SimProcess
  readonly broker: SimBroker
  readonly topology: Topology
  readonly logger: Logger
}

/** Nobody reads the workers' metrics. The registry drops collectors, which would keep the world of each seed in memory. */
const registry = { ...createMetrics({ processMetrics: false }), onExpose: () => {} }
const algorithms = createAlgorithmCatalog([])
/** No limit holds a run back. */
const admission = { gate: () => undefined as never, kick: () => {} }
const uncounted = new Proxy({}, { get: () => () => {} }) as never

export function createScheduler(
  parts: ProgramParts & {
    readonly store: Store
    readonly pools: ReadonlyMap<string, Pool>
    readonly metrics: EngineMetrics
    readonly random: () => number
    readonly hasBeat: boolean
    readonly engine: Pick<EngineDeps, 'newAttemptId' | 'putArtifact' | 'maxLoadedTasks'>
  },
): Program {
  const { process, broker, topology, logger, store, metrics, random } = parts
  const deps = { store, broker, topology, clock: process.steadyClock, logger, name: process.name }
  const workers = new WorkerRegistry({ ...deps, onLeases: (event) => engine.workerHeard(event) })
  const engine = new Engine({
    ...deps,
    ...parts.engine,
    createChildren: childCreator({ store, algorithms, admission }),
    artifacts: artifactLayout('file:///artifacts'),
    metrics,
    random,
    poolSources: { defined: () => parts.pools, slots: () => workers.counts().slots },
    workers,
  })
  const undelivered = new UndeliveredConsumer(deps)
  const beat = parts.hasBeat ? createEventBeat({ ...deps, algorithms, admission, metrics: uncounted }) : null
  return {
    start: async () => {
      await broker.start()
      await workers.start()
      await undelivered.start()
      await engine.start()
      if (beat !== null) await beat.start()
    },
    stop: async () => {
      if (beat !== null) await beat.stop()
      await engine.stop()
      await undelivered.stop()
      await broker.stop()
    },
  }
}

export interface WorkerSettings {
  readonly nodeName: string
  readonly concurrency: number
  readonly drainTimeoutMs: number
  readonly handOverAfterMs: number
}

export function createWorker(
  parts: ProgramParts & { readonly executor: ScriptedExecutor; readonly settings: WorkerSettings },
): Program {
  const { process, broker, topology, logger, executor, settings } = parts
  const worker = createTaskWorker({
    ...settings,
    broker,
    topology,
    logger,
    clock: process.clock,
    metrics: registry,
    executors: new Map([[topology.executorQueue('local'), executor]]),
  })
  return {
    start: async () => {
      await broker.start()
      await worker.start()
    },
    stop: async () => {
      await worker.stop()
      await broker.stop()
    },
  }
}
