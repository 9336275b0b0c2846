import { existsSync } from 'node:fs'
import path from 'node:path'
import { MessageChannel, receiveMessageOnPort, type MessagePort, type Worker } from 'node:worker_threads'
import type { Instant, LeaseRequest } from '@celeriac/core'
import { ChurnMap, type Logger } from '@celeriac/runtime'
import { startBackgroundThread } from '@celeriac/runtime/threads'
import type { StoreAddress } from './store-address.ts'

export interface LeaseThreadData {
  readonly address: StoreAddress
  readonly leaseMs: number
  readonly port: MessagePort
}

/** A lease to keep, with the time by the worker's clock, or only the name of one to drop. Texts are the cheapest to post. */
type ToLeaseThread = `${LeaseName} ${number} ${Instant}` | LeaseName
type LeaseName = `${LeaseRequest['holder']} ${LeaseRequest['key']}`

export interface Renewal {
  readonly name: string
  readonly askedAt: Instant
}

const dropDelayMs = 20

const nameOf = ({ key, holder }: LeaseRequest): LeaseName => `${holder} ${key}`

/**
 * Renews a worker's leases while a handler blocks its event loop. The thread starts with the first lease, and connects
 * to the store only when the worker falls behind. Without it, the worker can only report a lease that has run out.
 */
export class LeaseThread {
  readonly #settings: Omit<LeaseThreadData, 'port'>
  readonly #logger: Logger
  readonly #listeners = new ChurnMap<string, (askedAt: Instant) => void>()
  readonly #unsent: ToLeaseThread[] = []
  #port: MessagePort | null = null
  #thread: Worker | null = null
  #isFlushDue = false
  #isStopped = false

  constructor(settings: Omit<LeaseThreadData, 'port'>, logger: Logger) {
    this.#settings = settings
    this.#logger = logger
  }

  /** Reports that the worker has just renewed the lease, or tried to. The thread takes over if no further report follows. */
  keep(request: LeaseRequest, at: Instant, onRenewed: (askedAt: Instant) => void): void {
    if (this.#port === null && !this.#isStopped) this.#start()
    const name = nameOf(request)
    this.#listeners.set(name, onRenewed)
    this.#send(`${name} ${request.max} ${at}`)
  }

  drop(request: LeaseRequest): void {
    const name = nameOf(request)
    if (!this.#listeners.has(name)) return
    this.#listeners.delete(name)
    // Waking the thread is dear, so a drop waits a moment for the next lease.
    if (this.#port !== null && this.#unsent.push(name) === 1) setTimeout(this.flush, dropDelayMs).unref()
  }

  /** Sends what has been reported. It must be called before a handler starts, because that may block. */
  readonly flush = (): void => {
    this.#isFlushDue = false
    if (this.#unsent.length > 0) this.#port?.postMessage(this.#unsent.splice(0).join('\n'))
  }

  /** Delivers the thread's renewals now. After a block, timers run before messages would arrive. */
  collect(): void {
    while (this.#port !== null) {
      const renewal = receiveMessageOnPort(this.#port)?.message as Renewal | undefined
      if (renewal === undefined) return
      this.#listeners.get(renewal.name)?.(renewal.askedAt)
    }
  }

  async stop(): Promise<void> {
    this.#isStopped = true
    this.#port?.close()
    this.#port = null
    await this.#thread?.terminate()
  }

  #send(message: ToLeaseThread): void {
    if (this.#port === null) return
    this.#unsent.push(message)
    if (!this.#isFlushDue) setImmediate(this.flush)
    this.#isFlushDue = true
  }

  #start(): void {
    const onError = (err: unknown): void => {
      this.#logger.warn(
        { err },
        'the lease thread is not running; a handler that blocks can outlive its lease',
      )
      void this.stop()
    }
    try {
      const entry = new URL(`./lease-thread-main${path.extname(import.meta.url)}`, import.meta.url)
      if (!existsSync(entry)) throw new Error('a bundle does not contain the thread')
      const { port1, port2: port } = new MessageChannel()
      const workerData: LeaseThreadData = { ...this.#settings, port }
      this.#port = port1
      this.#thread = startBackgroundThread(entry, { workerData, transferList: [port], onFailure: onError })
    } catch (error) {
      onError(error)
    }
  }
}
