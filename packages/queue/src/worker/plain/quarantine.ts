/**
 * A handler that kills its worker (`process.exit`, out of memory, a native crash) comes back together with every other task
 * that the worker held, and the broker cannot say which of them is to blame. Suspects therefore run in a child process, where
 * only the culprit dies. A task is a suspect if
 * - it was redelivered, started again and never finished: its marker outlives the worker, as a file and in a shared result backend;
 * - a quorum queue has counted several returns, or workers have, where a classic queue has no shared backend; or
 * - it has reached the delivery limit of its queue, whether or not a copy could rescue it.
 * Tasks on their first delivery never get here.
 */
import { createHash } from 'node:crypto'
import { existsSync, mkdirSync, rmSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { parkMalformed } from '@celeriac/broker'
import { crashesHeader, rescuesHeader, returnsHeader, wordsOf, type TaskCall } from '@celeriac/celery'
import { AppError, type Delivery, type QueueSpec, type OutgoingMessage } from '@celeriac/core'
import { isSharedBackend } from '../../result/revocation-records.ts'
import { copyOf, notedReturns, returnsOf } from '../delivery/redelivery.ts'
import type { WorkerNode } from '../node/worker-node.ts'
import type { TaskPool } from '../pool/task-pool.ts'
import { keyOf, type PlainTask } from './plain-task.ts'
import type { TaskApp } from './app/task-app.ts'

/** @internal */
export interface QuarantineOptions {
  /** Makes a pool of child processes. It is stopped as soon as no suspect is left. */
  readonly createPool: () => TaskPool
  /** Marker files are written here; with null there are none. */
  readonly directory: string | null
}

/** A task returns with every other that its worker held, so one or two returns prove nothing. */
export const suspiciousReturns = 3
/** RabbitMQ 4 applies this limit to quorum queues that have none. */
export const defaultDeliveryLimit = 20
/** After this many rescues the delivery limit applies, in case a task kills workers even from a child process. */
const mostRescues = 5
const mostChildren = 4

export const markerName = (call: TaskCall): string => createHash('sha256').update(keyOf(call)).digest('hex')

/** The broker's count starts at zero in the copy, whose headers count this return. */
export function countedCopyOf(delivery: Delivery): OutgoingMessage {
  const counted = delivery.deliveryCount > 0 ? rescuesHeader : crashesHeader
  return copyOf(delivery, {
    [returnsHeader]: returnsOf(delivery, returnsHeader),
    [counted]: notedReturns(delivery, counted) + 1,
  })
}

/** Stores a marker in the result backend, and tells whether it was there. An unreachable backend costs only the marker. */
export async function markInBackend(
  id: string,
  backend: TaskApp['backend'],
  logger: WorkerNode['logger'],
): Promise<boolean> {
  const meta = {
    task_id: id,
    status: 'STARTED',
    result: null,
    traceback: null,
    children: [],
    date_done: null,
  }
  try {
    if ((await backend.find([id])).size > 0) return true
    await backend.store([{ replyTo: null, meta }])
  } catch (err) {
    logger.debug({ err }, 'the marker of a redelivered task cannot be stored')
  }
  return false
}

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

  /** Tells whether a redelivered message must be replaced with a copy, to save it or to count a return that nothing else would. */
  needsCopy(delivery: Delivery, call: TaskCall): boolean {
    if (delivery.deliveryCount > 0) return this.#needsRescue(delivery)
    if (isSharedBackend(this.#app.backend) || notedReturns(delivery, crashesHeader) >= suspiciousReturns)
      return false
    const marker = this.#markerFile(markerName(call))
    return marker === null || !existsSync(marker)
  }

  /** Tells whether the queue would drop the message at its next return. */
  #needsRescue(delivery: Delivery): boolean {
    const limit = this.#queueSpec(delivery.queue)?.deliveryLimit ?? defaultDeliveryLimit
    return delivery.deliveryCount >= limit && notedReturns(delivery, rescuesHeader) < mostRescues
  }

  /** Runs a redelivered task: a suspect in a child process, any other in its usual pool. */
  async run(task: PlainTask, usual: TaskPool, run: (pool: TaskPool) => void | Promise<void>): Promise<void> {
    const name = markerName(task.call)
    const [marker, recordId] = [this.#markerFile(name), `redelivered.${name}`]
    // The file may not outlive a container, and a classic queue does not count.
    const needsRecord =
      isSharedBackend(this.#app.backend) && task.deliveries.every(({ deliveryCount }) => deliveryCount === 0)
    const wasStarted = needsRecord && (await markInBackend(recordId, this.#app.backend, this.#node.logger))
    const isSuspect =
      (marker !== null && existsSync(marker)) ||
      wasStarted ||
      task.deliveries.some(
        (each) =>
          each.deliveryCount >= suspiciousReturns ||
          notedReturns(each, rescuesHeader) > 0 ||
          notedReturns(each, crashesHeader) >= suspiciousReturns ||
          this.#needsRescue(each),
      )
    this.#updateMarker(marker, (file) => {
      mkdirSync(dirname(file), { recursive: true, mode: 0o700 })
      writeFileSync(file, '')
    })
    try {
      await (isSuspect ? this.#runSuspect(task, usual, run) : run(usual))
    } finally {
      this.#updateMarker(marker, (file) => rmSync(file, { force: true }))
      if (needsRecord) await this.#app.backend.forget([recordId]).catch(() => undefined)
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

  #markerFile(name: string): string | null {
    const { directory } = this.#options
    return directory === null ? null : join(directory, name)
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
