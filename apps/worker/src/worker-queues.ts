import type { Topology } from '@celeriac/broker'
import type { WorkerConfig } from './config.ts'
import { configFault } from './config-fault.ts'

/** What a worker consumes: executors, by name, and queues of plain tasks. */
export interface ServedQueues {
  readonly executors: readonly string[]
  readonly plain: readonly string[]
}

const builtInExecutors = ['local', 'predict']

/**
 * What was asked for with `-Q`, each the name of an executor, the queue of one, or (with `--import`) any other queue. Else
 * `local`, `predict` and the own executors; with `--import` Celery's default queue, which the application's queues
 * then replace, and the own executors: a program of plain tasks needs no Python. `dc` is among the defaults where platforms are configured.
 * @throws AppError CONFIG_INVALID for an empty list
 */
export function queuesToServe(
  {
    queues,
    executor,
    import: modules,
    platforms = null,
  }: Pick<WorkerConfig, 'queues' | 'executor' | 'import'> & Partial<Pick<WorkerConfig, 'platforms'>>,
  { celeryQueue, executorQueue }: Pick<Topology, 'celeryQueue' | 'executorQueue'>,
): ServedQueues {
  const own = [...(platforms === null ? [] : ['dc']), ...Object.keys(executor)]
  const takesTasks = modules.length > 0
  if (queues === null)
    return takesTasks
      ? { executors: own, plain: [celeryQueue] }
      : { executors: [...builtInExecutors, ...own], plain: [] }
  const known = [...builtInExecutors, 'dc', ...own]
  const executorOf = (name: string): string | null =>
    known.find((each) => name === each || name === executorQueue(each)) ?? (takesTasks ? null : name)
  if (queues.length === 0)
    throw configFault([
      { setting: 'queues', source: 'CELERIAC_QUEUES', message: 'at least one queue is needed' },
    ])
  const names = [...new Set(queues)]
  return {
    executors: [...new Set(names.flatMap((name) => executorOf(name) ?? []))],
    plain: names.filter((name) => executorOf(name) === null),
  }
}

/**
 * Narrows a topology to what a worker uses, so that it creates no queue that another program wants to declare in its own
 * way. The names stay the same.
 */
export function workerTopology(
  topology: Topology,
  uses: { readonly executors: boolean; readonly celeryQueue: boolean },
): Topology {
  const { celeryQueue, deadLetter, answerExchange, eventExchange, controlExchange, controlReplyExchange } =
    topology
  const always = new Set([deadLetter, answerExchange, eventExchange, controlExchange, controlReplyExchange])
  const isUsed = (name: string): boolean =>
    name === celeryQueue ? uses.celeryQueue : uses.executors || always.has(name)
  return {
    ...topology,
    exchanges: topology.exchanges.filter(({ name }) => isUsed(name)),
    queues: topology.queues.filter(({ name }) => isUsed(name)),
    bindings: topology.bindings.filter(({ queue }) => isUsed(queue)),
  }
}
