import { jitteredBackoffMs } from '@celeriac/runtime'
import type { Redis, RedisOptions } from 'ioredis'
import { isReplyError, toConnectError, type RedisUnavailableCode } from './redis-errors.ts'
import { loadRedisTls, type RedisCertificates } from './redis-tls.ts'

/** A connection, with its scripts as further `Commands`. */
export type RedisClient<Commands = unknown> = Redis & Commands

export interface RedisSentinels {
  readonly masterName: string
  readonly addresses: readonly { readonly host: string; readonly port: number }[]
  /** The sentinels' own credentials. */
  readonly username?: string | undefined
  readonly password?: string | undefined
  /** The sentinels use the server's TLS settings too. */
  readonly isSecure?: boolean
}

/** The address of a Redis server. Sentinels take precedence over a Unix socket (`path`), and that over host and port. */
export interface RedisServer extends Pick<
  RedisOptions,
  'host' | 'port' | 'path' | 'db' | 'username' | 'password' | 'tls'
> {
  /** Used with `tls`. */
  readonly certificates?: RedisCertificates
  readonly sentinel?: RedisSentinels
}

export interface RedisClientOptions {
  /** Shown by `CLIENT LIST`. @default `celeriac` */
  readonly name?: string
  /** A server that owes a reply for longer is considered dead. Blocking commands must return sooner. @default 10,000 */
  readonly replyTimeoutMs?: number
  /** @default 5,000 */
  readonly connectTimeoutMs?: number
  /** With false, the client ends with its connection. @default true */
  readonly reconnects?: boolean
  /** Lua scripts, which become commands of these names. */
  readonly scripts?: RedisOptions['scripts']
}

/** A frozen sentinel delays the question to the next one by this long. */
const sentinelTimeoutMs = 2_000

const backoff = (tries: number): number => jitteredBackoffMs({ firstMs: 50, longestMs: 2_000 }, tries)

/**
 * Makes a client, which `connectRedis` connects. It fails fast: no command waits for a connection or is sent twice. It
 * reconnects for ever and emits `ready` each time, but does not subscribe again. The first call loads the driver.
 */
export async function createRedisClient<Commands = unknown>(
  server: RedisServer,
  options: RedisClientOptions = {},
): Promise<RedisClient<Commands>> {
  // Only the default export survives bundling with code splitting.
  const { default: driver } = await import('ioredis')
  const { certificates, sentinel, ...address } = server
  const { reconnects = true } = options
  const loadTls = (): Pick<RedisOptions, 'tls' | 'sentinelTLS'> => {
    const tls = loadRedisTls(server)
    return { tls, sentinelTLS: sentinel?.isSecure === true ? tls : undefined }
  }
  let hasConnected = false
  const settings: RedisOptions & { replyMapping?: 'legacy' } = {
    ...address,
    ...loadTls(),
    ...(sentinel !== undefined && {
      name: sentinel.masterName,
      sentinels: sentinel.addresses.map((each) => ({ ...each })),
      sentinelUsername: sentinel.username,
      sentinelPassword: sentinel.password,
      enableTLSForSentinelMode: server.tls !== undefined,
      sentinelCommandTimeout: sentinelTimeoutMs,
      // Null ends the client for good, which only the first connection may do.
      sentinelRetryStrategy: (tries: number) => (hasConnected ? backoff(tries) : null),
      // Leave a demoted primary at once: it accepts writes for a while, and they are lost.
      failoverDetector: true,
      sentinelReconnectStrategy: backoff,
      // The driver waits this long for a goodbye, even from a frozen primary or a closed socket.
      disconnectTimeout: 100,
    }),
    // Redis refuses names with spaces.
    connectionName: (options.name ?? 'celeriac').replace(/[^!-~]+/g, '-'),
    lazyConnect: true,
    // Every server and proxy speaks the older protocol, and nothing here needs the newer one.
    protocol: 2,
    connectTimeout: options.connectTimeoutMs ?? 5_000,
    socketTimeout: options.replyTimeoutMs ?? 10_000,
    enableOfflineQueue: false,
    maxRetriesPerRequest: 0,
    autoResendUnfulfilledCommands: false,
    // Subscribers do this themselves, because they must also look up what they missed.
    autoResubscribe: false,
    retryStrategy: reconnects ? backoff : null,
    // After a failover the old primary may still answer.
    reconnectOnError: ({ message }) => /\bREADONLY\b/.test(message),
    scripts: options.scripts,
  }
  const client = new driver.Redis(settings)
  // Without a listener the client writes to the console. Each failed command reports the fault to its caller.
  client.on('error', () => undefined)
  client.once('ready', () => (hasConnected = true))
  if (sentinel !== undefined) {
    tameSentinelClients(client)
    retryCancelledConnects(client)
  }
  if (certificates !== undefined)
    client.on('reconnecting', () => {
      try {
        Object.assign(client.options, loadTls())
      } catch {
        // The files may be in the middle of a renewal. Keep the previous certificates.
      }
    })
  return client as RedisClient<Commands>
}

/** The private parts of an ioredis client with sentinels. */
interface SentinelInternals {
  readonly manuallyClosing?: boolean
  readonly connector: {
    readonly connecting: boolean
    connect(...args: unknown[]): Promise<unknown>
    connectToSentinel(...args: unknown[]): Redis
  }
}

/** A failover that is announced while the driver asks for the primary cancels that attempt, and ends the client for good. */
function retryCancelledConnects(client: Redis): void {
  const internals = client as unknown as SentinelInternals
  const { connector } = internals
  const connect = connector.connect.bind(connector)
  connector.connect = (...args) =>
    connect(...args).catch((error: unknown) => {
      if (connector.connecting || internals.manuallyClosing === true) throw error
      return connector.connect(...args)
    })
}

/** The driver's own connections to the sentinels log to the console, and outlive a client that ends by itself. */
function tameSentinelClients(client: Redis): void {
  const { connector } = client as unknown as SentinelInternals
  const connect = connector.connectToSentinel.bind(connector)
  connector.connectToSentinel = (...args) => connect(...args).on('error', () => undefined)
  client.once('end', () => client.disconnect())
}

const describeAddress = ({ sentinels, path, host, port }: RedisOptions): string =>
  path ?? (sentinels ?? [{ host, port }]).map((each) => `${each.host}:${each.port}`).join(', ')

/** Makes one attempt at the first connection. If that fails, it closes the client and rejects with `unavailable`. */
export async function connectRedis(
  client: RedisClient,
  unavailable: RedisUnavailableCode = 'STORE_UNAVAILABLE',
): Promise<void> {
  let fault: unknown
  const remember = (error: unknown): void => {
    fault ??= error
  }
  client.on('error', remember)
  try {
    await client.connect()
    // The driver would carry on in database 0 after a refused SELECT.
    if (isReplyError(fault)) throw fault
  } catch (error) {
    client.disconnect()
    const server = { address: describeAddress(client.options), isSecure: client.options.tls !== undefined }
    throw toConnectError(fault ?? error, server, unavailable)
  } finally {
    client.off('error', remember)
  }
}
