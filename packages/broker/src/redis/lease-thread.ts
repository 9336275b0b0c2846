/**
 * Renews the session's lease from a second thread while the event loop is busy, so that a handler that computes does not
 * lose its task to another worker. A process that is frozen or cut off still loses it. The thread loads the driver and
 * connects only when the event loop has missed a renewal.
 */
import { createRequire } from 'node:module'
import { Worker } from 'node:worker_threads'
import { messageOf } from '@celeriac/core'
import type { Logger } from '@celeriac/runtime'
import type { RedisLink } from './redis-link.ts'
import type { RedisCertificates } from './redis-tls.ts'
import { renewScript } from './session-scripts.ts'

/** Plain JavaScript, so that it runs the same from sources and compiled files. */
const threadSource = `
const { parentPort, workerData } = require('node:worker_threads')
const { beats, driver, lua, settings, intervalMs, certificates = {} } = workerData
let options, client, seen = 0
parentPort.on('message', (text) => (options = JSON.parse(text)))
// PEM is ASCII, so dropping the other bytes removes a byte order mark and decodes UTF-16.
const read = (file) => file && require('node:fs').readFileSync(file).filter((byte) => byte > 0 && byte < 128)
// A secure context cannot pass between threads.
const loadTls = (tls) => {
  const { caFile, certFile, keyFile = certFile, passphrase, checksHostname } = certificates
  const files = { secureContext: undefined, ca: read(caFile), cert: read(certFile), key: read(keyFile), passphrase }
  return tls && { ...tls, ...files, ...(checksHostname === false && { checkServerIdentity() {} }) }
}
const disconnect = () => {
  client?.disconnect()
  client = undefined
}
async function renew() {
  if (client === undefined) {
    const once = { retryStrategy: null, sentinelRetryStrategy: null, failoverDetector: false, enableOfflineQueue: true }
    const secure = { tls: loadTls(options.tls), sentinelTLS: loadTls(options.sentinelTLS) }
    client = new (require(driver))({ ...options, ...once, ...secure, socketTimeout: 2 * intervalMs }).on('error', () => {})
  }
  await client.eval(lua, 0, settings)
}
setInterval(() => {
  const count = Atomics.load(beats, 0)
  if (count !== seen || options === undefined) disconnect()
  else renew().catch((error) => (disconnect(), parentPort.postMessage(String(error.message))))
  seen = count
}, intervalMs)`

export interface LeaseThreadOptions {
  /** `ScriptSettings` as JSON. */
  readonly settings: string
  readonly intervalMs: number
  readonly certificates: RedisCertificates | undefined
  readonly logger: Logger
}

export class LeaseThread {
  readonly #beats = new Int32Array(new SharedArrayBuffer(Int32Array.BYTES_PER_ELEMENT))
  readonly #worker: Worker | undefined

  constructor({ logger, ...options }: LeaseThreadOptions) {
    const warn = (error: unknown): void =>
      logger.warn(
        { reason: messageOf(error) },
        "the lease cannot be renewed while a handler blocks the event loop; give such tasks isolation: 'process'",
      )
    try {
      const driver = createRequire(import.meta.url).resolve('ioredis')
      const workerData = { ...options, driver, beats: this.#beats, lua: renewScript.lua }
      this.#worker = new Worker(threadSource, { eval: true, workerData, execArgv: [], name: 'redis-lease' })
      this.#worker.on('error', warn).on('message', warn).unref()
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
