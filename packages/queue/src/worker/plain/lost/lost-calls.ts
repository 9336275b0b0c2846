/**
 * The broker forgets a call that is acknowledged early, so nothing would report it if its worker were killed. The worker
 * therefore keeps such a call in a ledger while it runs, and notes there that it is alive. The other workers of the
 * queue, or the next one to start, fail the calls of a worker that has fallen silent.
 */
import { randomBytes } from 'node:crypto'
import type { Delivery, Instant } from '@celeriac/core'
import { ChurnMap, every } from '@celeriac/runtime'
import { decodeMessage, encodeMessage } from '../../../limits/stored-call.ts'
import type { WorkerNode } from '../../node/worker-node.ts'
import type { PlainTask } from '../plain-task.ts'
import { tickMs, type CallAddress, type CallLedger, type KeptCall } from './call-ledger.ts'

export interface LostCallsHost extends Pick<WorkerNode, 'worker' | 'clock' | 'logger'> {
  /** `instance` tells this process from others with the same name. */
  createLedger(instance: string): CallLedger
  queues(): readonly string[]
  /** Tells whether the result backend has the call's end. */
  hasEnded(id: string): Promise<boolean>
  /** False once the process that reports failures has crashed. */
  canReport(): boolean
  fail(delivery: Delivery, startedAt: Instant): Promise<void>
  track(work: Promise<unknown>): void
}

interface RunningCall extends CallAddress {
  /** Null while the call has yet to be written. */
  written: Promise<void> | null
  renewAt: Instant
}

/** A quicker call costs no write. */
const keepAfterMs = 100

/** A sensitive call is failed without its arguments, and so without its errbacks and its chord. */
const withoutBody = (delivery: Delivery): Delivery => ({
  ...delivery,
  body: Buffer.from('[[], {}, {}]'),
  contentType: 'application/json',
  contentEncoding: 'utf-8',
  headers: { ...delivery.headers, compression: null },
})

export class LostCalls {
  readonly #host: LostCallsHost
  readonly #instance = randomBytes(9).toString('base64url')
  readonly #ledger: CallLedger
  readonly #timers = new ChurnMap<PlainTask, () => void>()
  readonly #running = new Map<PlainTask, RunningCall>()
  /** The ended calls that the ledger may still have. */
  readonly #ended = new Set<CallAddress>()
  #keys = 0
  #isBusy = false
  #stopTicking?: () => void

  constructor(host: LostCallsHost) {
    this.#host = host
    this.#ledger = host.createLedger(this.#instance)
  }

  start(): void {
    this.#stopTicking = every(tickMs, this.#host.clock, () => void this.#tick())
  }

  /** Never rejects. */
  async stop(): Promise<void> {
    this.#stopTicking?.()
    await this.#ledger.close?.().catch(String)
  }

  /** Is called for each call that gets a slot. */
  watch(task: PlainTask): void {
    if (task.task.options.acksLate !== false) return
    const keep = (): void => (task.isAcknowledged ? this.#keep(task) : this.watch(task))
    this.#timers.set(task, this.#host.clock.after(keepAfterMs, keep))
  }

  /** A failure stays for another worker if this one cannot reach the result backend, for example because Python has crashed. */
  forget(task: PlainTask, hasFailed: boolean): void {
    const cancelTimer = this.#timers.get(task)
    if (cancelTimer === undefined) return
    cancelTimer()
    this.#timers.delete(task)
    // A call can crash Python before it is old enough to be kept.
    if (hasFailed && !this.#running.has(task) && !this.#host.canReport()) this.#keep(task)
    const call = this.#running.get(task)
    if (call === undefined) return
    this.#running.delete(task)
    const remove = async (): Promise<void> => {
      await call.written
      if (hasFailed) await this.#host.hasEnded(task.id)
      this.#ended.add(call)
      await this.#removeEnded(call)
    }
    this.#host.track(remove().catch(String))
  }

  #keep(task: PlainTask): void {
    const key = `running:${this.#instance}.${this.#keys++}`
    const call = { key, queue: task.queue, written: null, renewAt: Infinity }
    this.#running.set(task, call)
    this.#write(task, call)
  }

  /** The next tick makes up for a failure. */
  #write(task: PlainTask, call: RunningCall): void {
    const { worker, clock } = this.#host
    const [delivery] = task.deliveries
    const keepsBody =
      task.task.options.sensitive !== true && delivery.body.byteLength <= this.#ledger.maxBodyBytes
    const message = encodeMessage(keepsBody ? delivery : withoutBody(delivery))
    call.renewAt = Infinity
    call.written = this.#ledger
      .write(call, { id: task.id, worker, startedAt: task.startedAt ?? clock.now(), message })
      .then(
        () => void (call.renewAt = clock.now() + this.#ledger.renewAfterMs),
        () => void (call.written = null),
      )
  }

  /** The next tick makes up for a failure. */
  async #removeEnded(call: CallAddress): Promise<void> {
    await this.#ledger.remove(call).then(() => this.#ended.delete(call), String)
  }

  async #tick(): Promise<void> {
    const { clock, logger } = this.#host
    // A slow report must not hold up the sign of life.
    const queues = new Set([...this.#running.values(), ...this.#ended].map(({ queue }) => queue))
    this.#ledger.beat(queues).catch(String)
    if (this.#isBusy) return
    this.#isBusy = true
    try {
      for (const [task, call] of this.#running)
        if (call.written === null || clock.now() >= call.renewAt) this.#write(task, call)
      await Promise.all([...this.#ended].map((call) => this.#removeEnded(call)))
      await this.#ledger.sweep(this.#host.queues(), (call, queue) => this.#failUnlessEnded(call, queue))
    } catch (err) {
      logger.debug({ err }, 'the calls of killed workers were not looked for')
    } finally {
      this.#isBusy = false
    }
  }

  async #failUnlessEnded({ id, worker, message, startedAt }: KeptCall, queue: string): Promise<void> {
    if (await this.#host.hasEnded(id)) return
    this.#host.logger.warn(
      { task_id: id, lost_worker: worker },
      'a call was lost with its worker; it has failed',
    )
    const settled = { ack() {}, requeue() {}, reject() {} }
    await this.#host.fail({ ...decodeMessage(message), ...settled, queue }, startedAt)
  }
}
