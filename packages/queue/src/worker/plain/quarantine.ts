/**
 * A handler that kills its worker (`process.exit`, out of memory, a native crash) comes back together with every other task
 * that the worker held, and the broker cannot say which of them is to blame. Suspects therefore run in a child process, where
 * only the culprit dies. A task is a suspect if
 * - it was redelivered, started again on this machine and never finished: a marker file outlives the worker;
 * - a quorum queue has counted several returns; or
 * - it has reached the delivery limit of its queue, whether or not a copy could rescue it.
 * Tasks on their first delivery never get here.
 */
import { createHash } from 'node:crypto'
import { existsSync, mkdirSync, rmSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { parkMalformed } from '@celeriac/broker'
import { rescuesHeader, returnsHeader, wordsOf } from '@celeriac/celery'
import { AppError, type Delivery, type QueueSpec } from '@celeriac/core'
import { copyOf, notedReturns, returnsOf } from '../delivery/redelivery.ts'
import type { WorkerNode } from '../node/worker-node.ts'
import type { TaskPool } from '../pool/task-pool.ts'
import type { PlainTask } from './plain-task.ts'
import type { TaskApp } from './task-app.ts'

/** @internal */
export interface QuarantineOptions {
  /** Makes a pool of child processes. It is stopped as soon as no suspect is left. */
  readonly createPool: () => TaskPool
  /** Marker files are written here; with null there are none. */
  readonly directory: string | null
}

/** An orderly restart counts as a return too, so one or two prove nothing. */
const suspiciousReturns = 3
/** RabbitMQ 4 applies this limit to quorum queues that have none. */
const defaultDeliveryLimit = 20
/** After this many rescues the delivery limit applies, in case a task kills workers even from a child process. */
const mostRescues = 5
const mostChildren = 4

export class Quarantine {
  readonly #options: QuarantineOptions
  readonly #node: WorkerNode
  readonly #app: TaskApp
  #pool: TaskPool | null = null
  #ready: Promise<void> = Promise.resolve()
  #suspects = 0

  constructor(options: QuarantineOptions, node: WorkerNode, app: TaskApp) {
    this.#options = options
    this.#node = node
    this.#app = app
  }

  /** Tells whether the queue would drop the message at its next return. */
  needsRescue(delivery: Delivery): boolean {
    const limit = this.#queueSpec(delivery.queue)?.deliveryLimit ?? defaultDeliveryLimit
    return delivery.deliveryCount >= limit && notedReturns(delivery, rescuesHeader) < mostRescues
  }

  /** Replaces the message with a copy, whose count starts at zero. Resolves with false if the broker did not take it. */
  async rescue(delivery: Delivery): Promise<boolean> {
    const copy = copyOf(delivery, {
      [returnsHeader]: returnsOf(delivery, returnsHeader),
      [rescuesHeader]: notedReturns(delivery, rescuesHeader) + 1,
    })
    if ((await this.#node.publisher.send(copy)) !== 'confirmed') return false
    delivery.ack()
    return true
  }

  /** Runs a redelivered task: a suspect in a child process, any other in its usual pool. */
  async run(task: PlainTask, usual: TaskPool, run: (pool: TaskPool) => void | Promise<void>): Promise<void> {
    const { directory } = this.#options
    const marker =
      directory === null ? null : join(directory, createHash('sha256').update(task.key).digest('hex'))
    const isSuspect =
      (marker !== null && existsSync(marker)) ||
      task.deliveries.some(
        (each) =>
          each.deliveryCount >= suspiciousReturns ||
          notedReturns(each, rescuesHeader) > 0 ||
          this.needsRescue(each),
      )
    this.#updateMarker(marker, (file) => {
      mkdirSync(dirname(file), { recursive: true, mode: 0o700 })
      writeFileSync(file, '')
    })
    try {
      await (isSuspect ? this.#runSuspect(task, usual, run) : run(usual))
    } finally {
      this.#updateMarker(marker, (file) => rmSync(file, { force: true }))
    }
  }

  /** Sends the message to the dead-letter exchange of its queue if there is one, and parks it otherwise. */
  async park(task: PlainTask): Promise<void> {
    const { broker, topology, logger } = this.#node
    if (this.#queueSpec(task.queue)?.deadLetter !== undefined) return task.acknowledge('reject')
    const error = new AppError('TASK_WORKER_LOST', 'the task kills the process that runs it')
    await parkMalformed(broker, topology, task.deliveries[0], error, logger)
  }

  async stop(): Promise<void> {
    const pool = this.#pool
    this.#pool = null
    await pool?.stop()
  }

  async #runSuspect(
    task: PlainTask,
    usual: TaskPool,
    run: (pool: TaskPool) => void | Promise<void>,
  ): Promise<void> {
    const { logger } = this.#node
    const fields = { task: task.name, task_id: task.id }
    logger.warn(fields, 'a task may have killed a worker; it runs in a child process')
    const size = Math.min(++this.#suspects, mostChildren)
    if (this.#pool === null) this.#ready = (this.#pool = this.#options.createPool()).resize(size)
    const pool = this.#pool
    try {
      await this.#ready
      await pool.resize(Math.min(this.#suspects, mostChildren))
      task.isQuarantined = true
    } catch (error) {
      logger.warn(
        { ...fields, reason: wordsOf(error) },
        'no child process starts; the task runs in the worker',
      )
    }
    try {
      await run(task.isQuarantined ? pool : usual)
    } finally {
      if (--this.#suspects === 0) await this.stop()
    }
  }

  /** A read-only disk costs only the marker. */
  #updateMarker(marker: string | null, update: (file: string) => void): void {
    try {
      if (marker !== null) update(marker)
    } catch (err) {
      this.#node.logger.debug({ err }, 'the marker of a redelivered task cannot be written')
    }
  }

  #queueSpec(queue: string): QueueSpec | undefined {
    return this.#app.queueDeclarations?.get(queue)?.queues?.[0]
  }
}
