import { createMetrics, FailureStreaks } from '@celeriac/runtime'
import { backlogMetricTable, reportBacklog, reportDroppedFailures } from '../backlog/metrics.ts'
import { createWorkerBacklog } from '../backlog/worker-backlog.ts'
import { FailureWriter } from '../failures/failure-writer.ts'
import { WorkerHistory } from '../history/worker-history.ts'
import { taskLimitMetricTable } from '../limits/metrics.ts'
import type { ReceivedTask } from './delivery/received-task.ts'
import { SlotConsumer } from './delivery/slot-consumer.ts'
import { TaskEvents } from './node/task-events.ts'
import type { WorkerNode } from './node/worker-node.ts'
import { plainTaskMetricTable, TaskMeters } from './plain/metrics.ts'
import type { TaskApp } from './plain/app/task-app.ts'
import { PlainWorker } from './plain/plain-worker.ts'
import type { ExtensionConsumer, WorkerExtension, WorkerOptions } from './worker-options.ts'

type AnySlotConsumer = SlotConsumer<unknown, ReceivedTask, WorkerNode & { readonly concurrency: number }>

/** The consumers of a worker: one for all queues of plain tasks, and those of its extensions. */
export class Consumers {
  readonly plain: PlainWorker | undefined
  readonly events: TaskEvents
  readonly extensions: readonly WorkerExtension[]
  readonly extensionQueues: readonly string[]
  readonly withSlots: readonly AnySlotConsumer[]
  /** The reason while an admin has paused the worker. */
  pausedFor: string | undefined
  readonly streaks: FailureStreaks
  readonly #all: readonly Omit<ExtensionConsumer, 'queue'>[]
  readonly #concurrency: number
  readonly #revoked: WorkerNode['revoked']
  readonly #history: WorkerHistory | undefined

  constructor(node: WorkerNode, options: WorkerOptions, extensions: readonly WorkerExtension[]) {
    const { plain, concurrency } = options
    const registry = options.metrics ?? createMetrics({ processMetrics: false })
    // The tables are always registered, so that every worker exposes the same series.
    const metrics = registry.register(plainTaskMetricTable)
    const limitMetrics = registry.register(taskLimitMetricTable)
    registry.register(backlogMetricTable)
    this.events = new TaskEvents(node, plain?.sendsEvents ?? false)
    this.streaks = new FailureStreaks(registry)
    const isKnown = (name: string): boolean => Boolean(this.plain?.tasks.find(name))
    const meters = new TaskMeters(metrics, isKnown, this.streaks, node.worker)
    if (plain !== undefined) {
      const served = (): readonly string[] => this.plain?.queues ?? []
      reportBacklog(registry, createWorkerBacklog({ ...node, app: plain.app, served }))
      if (plain.app.limits) reportDroppedFailures(registry, plain.app.limits.journal)
      this.#history = this.#createHistory(node, plain.app)
      this.plain = new PlainWorker({
        ...plain,
        ...node,
        concurrency: plain.autoscale?.min ?? plain.concurrency ?? concurrency,
        events: this.events,
        metrics,
        limitMetrics,
        meters,
        history: this.#history,
      })
    }
    const added = extensions.flatMap(({ consumers }) => consumers)
    this.withSlots = [...added, this.plain].filter((each) => each instanceof SlotConsumer)
    // Consumers with slots start last, so that their tasks do not run without heartbeats while another start waits.
    this.#all = [...added.filter((each) => !(each instanceof SlotConsumer)), ...this.withSlots]
    this.extensions = extensions
    this.extensionQueues = added.map(({ queue }) => queue)
    this.#concurrency = concurrency
    this.#revoked = node.revoked
    registry.onExpose(() => {
      meters.collect()
      if (this.plain) metrics.active.set(this.plain.slots.active)
      for (const [task, count] of this.plain?.overdue.count() ?? []) metrics.overdue.set({ task }, count)
    })
  }

  get queues(): string[] {
    return [...this.extensionQueues, ...(this.plain?.queues ?? [])]
  }

  get concurrency(): number {
    return this.plain?.slots.concurrency ?? this.#concurrency
  }

  /** How many tasks of each name have ended since the start. */
  get totals(): ReadonlyMap<string, number> {
    const sums = new Map<string, number>()
    for (const { totals } of this.withSlots)
      for (const [name, count] of totals) sums.set(name, (sums.get(name) ?? 0) + count)
    return sums
  }

  get counts(): { readonly active: number; readonly processed: number } {
    return {
      active: this.withSlots.reduce((sum, { slots }) => sum + slots.active, 0),
      processed: [...this.totals.values()].reduce((sum, count) => sum + count, 0),
    }
  }

  held(state?: ReceivedTask['state']): readonly ReceivedTask[] {
    return this.withSlots.flatMap(({ held }) => held.all(state))
  }

  /** Returns the ids of the tasks that were running and are terminated. */
  revoke(ids: ReadonlySet<string>, terminate: boolean): readonly string[] {
    this.plain?.limiter?.withdraw(ids)
    this.plain?.durable?.withdraw(ids)
    const isRevoked = ({ id, deliveries }: ReceivedTask): boolean =>
      // A command may name more ids than the worker remembers.
      (ids.has(id) && (!this.#revoked.has(id) || this.#revoked.findCovering(id, deliveries) !== undefined)) ||
      ids.has(this.#revoked.findOfReplaced(deliveries[0])?.id ?? '')
    return this.withSlots.flatMap((each) => each.revoke(isRevoked, terminate))
  }

  async start(): Promise<void> {
    await this.plain?.schedules.prepare()
    for (const consumer of this.#all) await consumer.start()
    for (const extension of this.extensions) await extension.start?.()
    await this.plain?.schedules.start()
  }

  /** Takes no more tasks, and gives back those that have not started. */
  async stopTaking(): Promise<void> {
    this.plain?.autoscaler?.stop()
    this.plain?.durable?.stopTaking()
    await Promise.all([this.plain?.schedules.stop(), ...this.#all.map((consumer) => consumer.stopTaking())])
  }

  /** Stops taking, waits for the tasks that have started, and sends the rest of their history. */
  async drain(): Promise<void> {
    await this.stopTaking()
    await Promise.all(this.#all.map((consumer) => consumer.drained()))
    await this.#history?.stop()
  }

  #createHistory(node: WorkerNode, app: TaskApp): WorkerHistory {
    const { broker, topology, clock, logger, worker } = node
    return new WorkerHistory({
      broker,
      prefix: topology.prefix,
      clock,
      logger,
      worker,
      settings: app.historySettings ?? {},
      codec: app.codec,
      backend: app.backend,
      failures: app.limits?.journal.isAvailable ? new FailureWriter(app.limits.journal, node) : null,
      tasks: { find: (name) => this.plain?.tasks.find(name) ?? null },
      watchOutput: (listener) => app.settler?.watchOutput(listener),
      active: () => this.plain?.listExecuting() ?? [],
    })
  }
}
