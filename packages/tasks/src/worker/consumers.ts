import { createMetrics } from '@celeriac/runtime'
import type { ReceivedTask } from './delivery/received-task.ts'
import { TaskEvents } from './node/task-events.ts'
import type { WorkerNode } from './node/worker-node.ts'
import { AssignmentQueue } from './operators/assignment-queue.ts'
import { noLogs } from './operators/log-sink.ts'
import { taskWorkerMetricTable } from './operators/metrics.ts'
import { OperatorWorker } from './operators/operator-worker.ts'
import { plainTaskMetricTable } from './plain/metrics.ts'
import { PlainWorker } from './plain/plain-worker.ts'
import { PredictWorker } from './predict/predict-worker.ts'
import type { TaskWorkerOptions } from './task-worker-options.ts'

const defaultPrefetchSurplus = 2
/** This is a third of RabbitMQ's limit, which leaves time enough for a broker that is away just then. */
const defaultHandOverAfterMs = 600_000

/** The consumers of a worker: one per executor queue, one for predictions, and one for all queues of plain tasks. */
export class Consumers {
  readonly operators: readonly OperatorWorker[]
  readonly plain: PlainWorker | undefined
  readonly assignments: AssignmentQueue | undefined
  readonly events: TaskEvents
  readonly executorQueues: readonly string[]
  readonly #all: readonly (PredictWorker | OperatorWorker | PlainWorker)[]
  readonly #withSlots: readonly (OperatorWorker | PlainWorker)[]
  readonly #concurrency: number
  readonly #predict: PredictWorker | undefined
  #pausedFor: string | undefined
  #blockedFor: string | undefined

  constructor(node: WorkerNode, options: TaskWorkerOptions) {
    const { executors, plain, predict, concurrency } = options
    const registry = options.metrics ?? createMetrics({ processMetrics: false })
    // Both tables are always registered, so that every worker exposes the same series.
    const metrics = registry.register(taskWorkerMetricTable)
    const plainMetrics = registry.register(plainTaskMetricTable)
    this.events = new TaskEvents(node, plain?.sendsEvents ?? false)
    if (options.placement && executors.size > 0)
      this.assignments = new AssignmentQueue(node, options.placement)
    this.operators = [...executors].map(
      ([queue, executor]) =>
        new OperatorWorker({
          ...node,
          queue,
          executor,
          concurrency,
          prefetchSurplus: options.prefetchSurplus ?? defaultPrefetchSurplus,
          handOverAfterMs: options.handOverAfterMs ?? defaultHandOverAfterMs,
          placed: this.assignments?.placed,
          logs: options.logs ?? noLogs,
          logger: node.logger.child({ queue }),
          metrics,
        }),
    )
    if (plain !== undefined)
      this.plain = new PlainWorker({
        ...plain,
        ...node,
        concurrency: plain.autoscale?.min ?? plain.concurrency ?? concurrency,
        events: this.events,
        metrics: plainMetrics,
      })
    this.#withSlots = this.plain ? [...this.operators, this.plain] : this.operators
    this.#predict = predict && new PredictWorker({ ...node, ...predict })
    this.#all = this.#predict ? [this.#predict, ...this.#withSlots] : this.#withSlots
    this.executorQueues = [...executors.keys(), ...(predict ? [predict.queue] : [])]
    this.#concurrency = concurrency
    registry.onExpose(() => {
      for (const operators of this.operators) operators.report()
      if (this.plain) plainMetrics.active.set(this.plain.slots.active)
    })
  }

  get queues(): string[] {
    return [...this.executorQueues, ...(this.plain?.queues ?? [])]
  }

  get concurrency(): number {
    return this.plain?.slots.concurrency ?? this.#concurrency
  }

  /** How many tasks of each name have ended since the start. */
  get totals(): ReadonlyMap<string, number> {
    const sums = new Map<string, number>()
    for (const { totals } of this.#withSlots)
      for (const [name, count] of totals) sums.set(name, (sums.get(name) ?? 0) + count)
    return sums
  }

  get counts(): { readonly active: number; readonly processed: number } {
    return {
      active: this.#withSlots.reduce((sum, { slots }) => sum + slots.active, 0),
      processed: [...this.totals.values()].reduce((sum, count) => sum + count, 0),
    }
  }

  /** Why no operators are taken, or undefined while they are. */
  get pausedFor(): string | undefined {
    return this.#blockedFor ?? (this.operators.length === 0 ? undefined : this.#pausedFor)
  }

  setPaused(reason: string | undefined): void {
    this.#pausedFor = reason
    for (const operators of this.operators) operators.setPaused(this.pausedFor !== undefined)
  }

  setBlocked(reason: string | undefined): void {
    this.#blockedFor = reason
    this.#predict?.setPaused(reason !== undefined)
    this.setPaused(this.#pausedFor)
  }

  held(state?: ReceivedTask['state']): readonly ReceivedTask[] {
    return this.#withSlots.flatMap<ReceivedTask>(({ held }) => held.all(state))
  }

  /** Returns the ids of the tasks that were running and are terminated. */
  revoke(ids: ReadonlySet<string>, terminate: boolean): readonly string[] {
    return this.#withSlots.flatMap((each) => each.revoke(({ id }: ReceivedTask) => ids.has(id), terminate))
  }

  async start(): Promise<void> {
    for (const consumer of this.#all) await consumer.start()
    await this.assignments?.start(this.operators)
  }

  /** Takes no more tasks, and gives back those that have not started. */
  async stopTaking(): Promise<void> {
    this.plain?.autoscaler?.stop()
    await Promise.all(this.#all.map((consumer) => consumer.stopTaking()))
  }

  /** Stops taking, and waits for the tasks that have started. */
  async drain(): Promise<void> {
    await this.stopTaking()
    await Promise.all(this.#all.map((consumer) => consumer.drained()))
  }
}
