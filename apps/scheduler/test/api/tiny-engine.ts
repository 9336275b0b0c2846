import { buildTopology } from '@celeriac/broker'
import { decodeEngineMessage, type EngineMessage } from '@celeriac/contracts'
import {
  advance,
  applyAdvance,
  assembleRun,
  partitionCount,
  partitionOf,
  type Broker,
  type Clock,
  type EngineEvent,
  type Run,
  type Store,
  type TaskResult,
} from '@celeriac/core'
import { newId } from '@celeriac/runtime'
import type { LivePublisher } from '@celeriac/workflows'

/**
 * Just enough of an engine to move runs: it owns all partitions, applies what the API says on the event queues, and
 * lets a test play the worker.
 */
export class TinyEngine {
  readonly messages: EngineMessage[] = []
  readonly #store: Store
  readonly #broker: Broker
  readonly #clock: Clock
  readonly #publisher: LivePublisher
  readonly #epochs = new Map<number, number>()

  constructor(deps: { store: Store; broker: Broker; clock: Clock; publisher: LivePublisher }) {
    this.#store = deps.store
    this.#broker = deps.broker
    this.#clock = deps.clock
    this.#publisher = deps.publisher
  }

  /** Starts to consume; until then messages stay in their queues. */
  async start(): Promise<void> {
    const topology = buildTopology()
    for (let partition = 0; partition < partitionCount; partition++) {
      await this.#broker.consume({
        queue: topology.eventQueue(partition),
        prefetch: 0,
        onDelivery: (delivery) => {
          const message = decodeEngineMessage(delivery)
          this.messages.push(message)
          void this.#onMessage(message).then(() => delivery.ack())
        },
      })
    }
  }

  async #onMessage(message: EngineMessage): Promise<void> {
    if (message.event === 'run.created') await this.apply(message.run_id, { type: 'run_created' })
    if (message.event === 'run.cancel') await this.apply(message.run_id, { type: 'cancel_requested' })
    if (message.event === 'operator.decide')
      await this.apply(message.run_id, { ...message, type: 'decided', isApproved: message.approved })
    if (message.event === 'operator.skip')
      await this.apply(message.run_id, { ...message, type: 'skip_requested' })
    if (message.event !== 'run.rerun') return
    const run = await this.#load(message.run_id)
    const operator = run.plan.operators.find(({ id }) => id === message.from)
    const from = operator?.ordinal ?? 'failed'
    await this.apply(message.run_id, { type: 'rerun_requested', from, only: message.only })
  }

  /** One event of a run, decided and stored. */
  async apply(runId: string, event: EngineEvent): Promise<void> {
    const run = await this.#load(runId)
    const before = new Map(run.tasks.map((task) => [task.ordinal, task]))
    const { head } = run
    const decision = advance(run, event, {
      now: this.#clock.now(),
      draw: 0,
      newAttemptId: newId,
      cancelGraceMs: 1_000,
    })
    if (decision.kind !== 'applied') return
    applyAdvance(run, decision)
    const partition = partitionOf(runId)
    const outcome = await this.#store.commitBatch({
      fences: [{ partition, epoch: await this.#epoch(partition) }],
      heads: decision.head === head ? [] : [{ fromVersion: head.version, head: decision.head }],
      tasks: decision.tasks.map((task) => ({
        runId,
        fromState: before.get(task.ordinal)!.state,
        fromAttempt: before.get(task.ordinal)!.attempt,
        task,
      })),
      attempts: decision.facts.flatMap((fact) =>
        fact.type === 'attempt_ended' ? [{ runId, ordinal: fact.ordinal, attempt: fact.attempt }] : [],
      ),
      deployments: decision.facts.flatMap((fact) => {
        const task = decision.tasks.find(({ ordinal }) => ordinal === fact.ordinal)
        const deployment = fact.type === 'deployed' ? task?.result?.deployment : undefined
        return task === undefined || deployment === undefined
          ? []
          : [{ runId, ordinal: task.ordinal, attempt: task.attempt, deployment }]
      }),
    })
    if (outcome.kind !== 'committed') throw new Error(`not committed: ${outcome.kind}`)
    this.#publisher.committed([{ head: run.head, plan: run.plan, tasks: decision.tasks }])
  }

  /** Plays the worker: the operator's current attempt succeeds. */
  async succeed(runId: string, ordinal: number, result: Partial<TaskResult> = {}): Promise<void> {
    const run = await this.#load(runId)
    await this.apply(runId, {
      type: 'succeeded',
      ordinal,
      attempt: run.tasks[ordinal]!.attempt,
      result: { outputs: {}, metrics: {}, compat: [], ...result },
      worker: 'worker-1',
      startedAt: this.#clock.now(),
    })
  }

  async fail(runId: string, ordinal: number, message: string): Promise<void> {
    const run = await this.#load(runId)
    await this.apply(runId, {
      type: 'failed',
      ordinal,
      attempt: run.tasks[ordinal]!.attempt,
      failure: { code: 'TASK_FAILED', message, excType: 'ValueError', traceback: 'Traceback …' },
      retryable: true,
      worker: 'worker-1',
      startedAt: this.#clock.now(),
    })
  }

  async #load(runId: string): Promise<Run> {
    const record = await this.#store.findRun(runId)
    if (record === null) throw new Error('no such run')
    return assembleRun(record.head, record.plan, record.tasks)
  }

  async #epoch(partition: number): Promise<number> {
    const known = this.#epochs.get(partition)
    if (known !== undefined) return known
    const { epoch } = await this.#store.claimPartition({ partition, owner: 'tiny' })
    this.#epochs.set(partition, epoch)
    return epoch
  }
}
