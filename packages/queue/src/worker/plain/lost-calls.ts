/**
 * The broker forgets a call that is acknowledged early, so nothing would report it if its worker were killed. The worker
 * therefore keeps such a call in the limit store while it runs, and notes there that it is alive. The other workers of the
 * queue, or the next one to start, fail the calls of a worker that has fallen silent.
 */
import { randomBytes } from 'node:crypto'
import type { Delivery, DueCalls, Instant } from '@celeriac/core'
import { every } from '@celeriac/runtime'
import { z } from 'zod'
import type { AppJournal } from '../../journal/app-journal.ts'
import { parseJsonHeader } from '../../json-header.ts'
import type { StoreLink } from '../../limits/store-link.ts'
import { decodeMessage, encodeMessage } from '../../limits/stored-call.ts'
import type { WorkerNode } from '../node/worker-node.ts'
import type { PlainTask } from './plain-task.ts'

export interface LostCallsHost extends Pick<WorkerNode, 'worker' | 'clock' | 'logger'> {
  readonly journal: AppJournal
  readonly link: StoreLink
  queues(): readonly string[]
  /** Tells whether the result backend has the call's end. */
  hasEnded(id: string): Promise<boolean>
  fail(delivery: Delivery, startedAt: Instant): Promise<void>
  track(work: Promise<unknown>): void
}

/** A quicker call costs no write. */
const keepAfterMs = 100
const tickMs = 5_000
/** Celery's heartbeat lets a worker pause for two minutes too. A worker with the same name is most likely a replacement. */
const silenceMs = { any: 120_000, sameName: 20_000 }
/** After an outage of the store, the other workers get this long to show that they are alive. */
const graceMs = 15_000
const batch = 100

const keptSchema = z.object({
  id: z.string(),
  worker: z.string(),
  startedAt: z.number(),
  message: z.string(),
})

/** The calls wait under a name of their own, so that they are neither counted nor purged with their queue. */
const listOf = (queue: string): string => `celeriac.running.${queue}`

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
  readonly #timers = new Map<PlainTask, () => void>()
  /** `written` is null while the call has yet to be written. */
  readonly #running = new Map<PlainTask, { readonly key: string; written: Promise<void> | null }>()
  /** The keys of ended calls that the store may still have. */
  readonly #ended = new Set<string>()
  #keys = 0
  #beatAt = Number.NEGATIVE_INFINITY
  #reachableSince: Instant | null = null
  #isBusy = false
  #stopTicking?: () => void

  constructor(host: LostCallsHost) {
    this.#host = host
  }

  start(): void {
    this.#stopTicking = every(tickMs, this.#host.clock, () => void this.#tick())
  }

  stop(): void {
    this.#stopTicking?.()
  }

  /** Is called for each call that gets a slot. */
  watch(task: PlainTask): void {
    if (task.task.options.acksLate !== false) return
    const keep = (): void => {
      if (!task.isAcknowledged) return this.watch(task)
      this.#running.set(task, { key: `running:${this.#instance}.${this.#keys++}`, written: null })
      this.#writeMissing()
    }
    this.#timers.set(task, this.#host.clock.after(keepAfterMs, keep))
  }

  /** A failure stays for another worker if this one cannot reach the result backend, for example because Python has crashed. */
  forget(task: PlainTask, hasFailed: boolean): void {
    this.#timers.get(task)?.()
    this.#timers.delete(task)
    const { key, written } = this.#running.get(task) ?? {}
    if (key === undefined) return
    this.#running.delete(task)
    const remove = (): Promise<void> => {
      this.#ended.add(key)
      return this.#removeEnded(key)
    }
    this.#host.track(Promise.all([written, hasFailed && this.#host.hasEnded(task.id)]).then(remove, String))
  }

  #writeMissing(): void {
    for (const [task, kept] of this.#running)
      kept.written ??= this.#write(task, kept.key).catch(() => void (kept.written = null))
  }

  async #write(task: PlainTask, key: string): Promise<void> {
    const { journal, worker, clock } = this.#host
    await this.#beat()
    const [delivery] = task.deliveries
    const sent = encodeMessage(task.task.options.sensitive === true ? withoutBody(delivery) : delivery)
    const message = JSON.stringify({
      id: task.id,
      worker,
      startedAt: task.startedAt ?? clock.now(),
      message: sent,
    })
    const wait = { queue: listOf(task.queue), dueAt: clock.now(), message, watches: [], isInLine: false }
    const write = { key, run: this.#instance, entries: [], keepMs: tickMs }
    journal.cleanUp()
    await Promise.all([
      journal.write({ ...write, action: 'open' }),
      journal.write({ ...write, action: 'release', wait }),
    ])
  }

  async #remove(key: string, run: string): Promise<void> {
    await this.#host.journal.write({ key, run, action: 'resumed', entries: [], keepMs: 1 })
  }

  /** The next tick makes up for a failure. */
  async #removeEnded(key: string): Promise<void> {
    await this.#remove(key, this.#instance).then(() => this.#ended.delete(key), String)
  }

  async #beat(): Promise<void> {
    const { link, clock } = this.#host
    if (clock.now() - this.#beatAt < tickMs / 2) return
    const key = `alive:${this.#instance}`
    await link.call(async (store) => {
      const { version: expected, now } = await store.readRecord(key)
      await store.swapRecord({ key, expected, value: String(now), keepMs: silenceMs.any })
    })
    this.#beatAt = clock.now()
  }

  async #tick(): Promise<void> {
    const { journal, logger } = this.#host
    // A slow report must not hold up the sign of life.
    if (this.#running.size + this.#ended.size > 0) this.#beat().catch(String)
    if (this.#isBusy) return
    this.#isBusy = true
    try {
      this.#writeMissing()
      await Promise.all([...this.#ended].map((key) => this.#removeEnded(key)))
      for (const queue of this.#host.queues()) {
        let calls: DueCalls['calls']
        do {
          ;({ calls } = await (await journal.open()).takeDueCalls(listOf(queue), batch, tickMs))
          for (const call of calls) await this.#failIfLost(call, queue)
        } while (calls.length === batch)
      }
    } catch (err) {
      this.#reachableSince = null
      logger.debug({ err }, 'the calls of killed workers were not looked for')
    } finally {
      this.#isBusy = false
    }
  }

  async #failIfLost({ key, run, message }: DueCalls['calls'][number], queue: string): Promise<void> {
    const { link, clock, worker, logger } = this.#host
    const kept = parseJsonHeader(keptSchema, message)
    if (run === this.#instance || kept === null) return
    const { value, now } = await link.call((store) => store.readRecord(`alive:${run}`))
    this.#reachableSince ??= clock.now()
    if (clock.now() - Math.max(this.#reachableSince, link.outage.endedAt) < graceMs) return
    if (value !== null && now - Number(value) < silenceMs[kept.worker === worker ? 'sameName' : 'any']) return
    if (!(await this.#host.hasEnded(kept.id))) {
      logger.warn(
        { task_id: kept.id, lost_worker: kept.worker },
        'a call was lost with its worker; it has failed',
      )
      const settled = { ack() {}, requeue() {}, reject() {} }
      await this.#host.fail({ ...decodeMessage(kept.message), ...settled, queue }, kept.startedAt)
    }
    await this.#remove(key, run)
  }
}
