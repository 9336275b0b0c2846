import { existsSync } from 'node:fs'
import path from 'node:path'
import { MessageChannel, receiveMessageOnPort, Worker, type MessagePort } from 'node:worker_threads'
import type { Instant, LeaseRequest } from '@celeriac/core'
import type { Logger } from '@celeriac/runtime'
import type { StoreAddress } from './store-address.ts'

export interface LeaseThreadData {
  readonly address: StoreAddress
  readonly leaseMs: number
  readonly port: MessagePort
}

/** `at` is by the worker's clock. */
export type ToLeaseThread =
  | { readonly kind: 'keep'; readonly request: LeaseRequest; readonly at: Instant }
  | { readonly kind: 'drop'; readonly holder: string }

export interface Renewal {
  readonly holder: string
  readonly askedAt: Instant
}

/**
 * Renews a worker's leases while a handler blocks its event loop. The thread starts with the first lease, and connects
 * to the store only when the worker falls behind. Without it, the worker can only report a lease that has run out.
 */
export class LeaseThread {
  readonly #settings: Omit<LeaseThreadData, 'port'>
  readonly #logger: Logger
  readonly #listeners = new Map<string, (askedAt: Instant) => void>()
  #port: MessagePort | null = null
  #thread: Worker | null = null
  #isStopped = false

  constructor(settings: Omit<LeaseThreadData, 'port'>, logger: Logger) {
    this.#settings = settings
    this.#logger = logger
  }

  /** Reports that the worker has just renewed the lease, or tried to. The thread takes over if no further report follows. */
  keep(request: LeaseRequest, at: Instant, onRenewed: (askedAt: Instant) => void): void {
    if (this.#port === null && !this.#isStopped) this.#start()
    this.#listeners.set(request.holder, onRenewed)
    this.#send({ kind: 'keep', request, at })
  }

  drop(holder: string): void {
    if (this.#listeners.delete(holder)) this.#send({ kind: 'drop', holder })
  }

  /** Delivers the thread's renewals now. After a block, timers run before messages would arrive. */
  collect(): void {
    while (this.#port !== null) {
      const renewal = receiveMessageOnPort(this.#port)?.message as Renewal | undefined
      if (renewal === undefined) return
      this.#listeners.get(renewal.holder)?.(renewal.askedAt)
    }
  }

  async stop(): Promise<void> {
    this.#isStopped = true
    this.#port?.close()
    this.#port = null
    await this.#thread?.terminate()
  }

  #send(message: ToLeaseThread): void {
    this.#port?.postMessage(message)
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
      this.#thread = new Worker(entry, { workerData, transferList: [port] }).on('error', onError)
      this.#thread.unref()
      this.#port = port1
    } catch (error) {
      onError(error)
    }
  }
}
