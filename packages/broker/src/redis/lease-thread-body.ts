import type { ConnectionOptions } from 'node:tls'
import type { Redis, RedisOptions } from 'ioredis'
import type { RedisCertificates } from './redis-tls.ts'

interface LeaseData {
  /** Counts the renewals of the event loop. */
  readonly beats: Int32Array
  /** The path of ioredis. */
  readonly driver: string
  readonly lua: string
  readonly settings: string
  readonly intervalMs: number
  readonly certificates: RedisCertificates | undefined
}

/** Runs from its text: see `ThreadBody` for the rules. It receives the client's options, and posts its errors. */
export function renewLease({ beats, driver, lua, settings, intervalMs, certificates = {} }: LeaseData): void {
  const { readFileSync } = process.getBuiltinModule('node:fs')
  const { parentPort } = process.getBuiltinModule('node:worker_threads')
  const load = process.getBuiltinModule('node:module').createRequire(driver)
  let options: RedisOptions | undefined
  let client: Redis | undefined
  let seen = 0

  const link = {
    // A secure context cannot pass between threads.
    loadTls(tls: ConnectionOptions | undefined): ConnectionOptions | undefined {
      const { caFile, certFile, keyFile = certFile, passphrase, checksHostname } = certificates
      // PEM is ASCII, so dropping the other bytes removes a byte order mark and decodes UTF-16.
      const [ca, cert, key] = [caFile, certFile, keyFile].map(
        (file) => file && readFileSync(file).filter((byte) => byte > 0 && byte < 128),
      )
      const files = { secureContext: undefined, ca, cert, key, passphrase }
      return (
        tls && Object.assign({}, tls, files, checksHostname === false ? { checkServerIdentity() {} } : {})
      )
    },
    connect(given: RedisOptions): Redis {
      const Client = load(driver) as new (options: RedisOptions) => Redis
      const overrides: RedisOptions = {
        retryStrategy: null,
        sentinelRetryStrategy() {},
        failoverDetector: false,
        enableOfflineQueue: true,
        socketTimeout: 2 * intervalMs,
      }
      const secure = { tls: link.loadTls(given.tls), sentinelTLS: link.loadTls(given.sentinelTLS) }
      return new Client(Object.assign({}, given, overrides, secure)).on('error', () => {})
    },
    disconnect(): void {
      client?.disconnect()
      client = undefined
    },
  }

  parentPort?.on('message', (text: string) => (options = JSON.parse(text) as RedisOptions))
  setInterval(() => {
    const count = Atomics.load(beats, 0)
    const isBlocked = count === seen
    seen = count
    if (!isBlocked || options === undefined) return link.disconnect()
    Promise.resolve(options)
      .then((given) => (client ??= link.connect(given)).eval(lua, 0, settings))
      .catch((error: Error) => {
        link.disconnect()
        parentPort?.postMessage(error.message)
      })
  }, intervalMs)
}
