/**
 * Renews the session's lease from a second thread while the event loop is busy, so that a handler that computes does not
 * lose its task to another worker. A process that is frozen or cut off still loses it. The thread loads the driver and
 * connects only when the event loop has missed a renewal.
 */
import { createRequire } from 'node:module'
import type { Worker } from 'node:worker_threads'
import { messageOf } from '@celeriac/core'
import type { Logger } from '@celeriac/runtime'
import { startBackgroundThread } from '@celeriac/runtime/threads'
import { renewLease } from './lease-thread-body.ts'
import type { RedisLink } from './redis-link.ts'
import type { RedisCertificates } from './redis-tls.ts'
import { renewScript } from './session-scripts.ts'

export interface LeaseThreadOptions {
  /** `ScriptSettings` as JSON. */
  readonly settings: string
  readonly intervalMs: number
  readonly certificates: RedisCertificates | undefined
  readonly logger: Logger
}

export class LeaseThread {
  readonly #beats = new Int32Array(new SharedArrayBuffer(Int32Array.BYTES_PER_ELEMENT))
  readonly #worker: Worker | null = null

  constructor({ logger, ...options }: LeaseThreadOptions) {
    const warn = (error: unknown): void =>
      logger.warn(
        { reason: messageOf(error) },
        "the lease cannot be renewed while a handler blocks the event loop; give such tasks isolation: 'process'",
      )
    try {
      const driver = createRequire(import.meta.url).resolve('ioredis')
      const workerData = { ...options, driver, beats: this.#beats, lua: renewScript.lua }
      this.#worker = startBackgroundThread(renewLease, {
        name: 'redis-lease',
        workerData,
        onMessage: warn,
        onFailure: warn,
      })
    } catch (error) {
      // A bundle has no driver for the thread to load.
      warn(error)
    }
  }

  /** The thread connects as this link did. */
  follow({ client }: RedisLink): void {
    this.#worker?.postMessage(JSON.stringify(client.options), [])
  }

  /** Shows that the event loop is running. */
  beat(): void {
    Atomics.add(this.#beats, 0, 1)
  }

  async stop(): Promise<void> {
    await this.#worker?.terminate()
  }
}
