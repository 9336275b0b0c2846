import { randomUUID } from 'node:crypto'
import {
  connectRedis,
  createRedisClient,
  toRedisError,
  type RedisClient,
  type RedisServer,
} from '@celeriac/broker'
import {
  shareClass,
  AppError,
  type LeaseAnswer,
  type LeaseRequest,
  type LimitRecord,
  type RecordSwap,
  type TaskLineStore,
  type CopyCheck,
  type CopyState,
  type LineAnswer,
  type LinedCall,
  type LineExchange,
  type TurnRequest,
} from '@celeriac/core'
import type { Logger } from '@celeriac/runtime'
import { isRateKey } from './stores/line-text.ts'
import { RedisExchanges, type ExchangeReply } from './stores/redis-exchange.ts'
import { keyScripts } from './stores/redis-key-scripts.ts'
import { lineScripts } from './stores/redis-line-scripts.ts'

const scripts = {
  ...lineScripts,
  ...keyScripts,
}

type Script<Reply> = (...keysThenArgs: readonly (string | number)[]) => Promise<Reply>

interface Commands {
  readonly acquireLease: Script<readonly [isGranted: 0 | 1, grants: number]>
  readonly takeTurn: Script<string>
  readonly holdTurns: Script<null>
  readonly holdLeases: Script<null>
  readonly removeExpired: Script<number>
  readonly readRecord: Script<readonly [value: string | null, version: string | null, now: string]>
  readonly swapRecord: Script<0 | 1>
  readonly exchangeCalls: Script<ExchangeReply | null>
  readonly wakeCalls: Script<number>
  readonly readCalls: Script<readonly string[]>
  readonly purgeCalls: Script<readonly [count: number, lastId: string | null]>
  readonly countCalls: Script<number>
  readonly checkCopies: Script<readonly CopyState[]>
}

/** Task limits in Redis. Leases, turns and records have a time to live, unless that would let Redis evict them. */
export class RedisLimitStore implements TaskLineStore {
  /** How often it has connected again, perhaps to a server with older data. */
  reconnects = 0
  readonly #server: RedisServer
  readonly #prefix: string
  readonly #exchanges = new RedisExchanges()
  #client: RedisClient<Commands> | null = null
  /** The server's `maxmemory-policy`, if it tells. */
  #policy: string | undefined
  /** Who can read the server's `maxmemory`. Some hosted servers forbid `INFO` in scripts, or leave that field out. */
  #memoryReader: 'script' | 'client' | 'nobody' = 'script'

  constructor(server: RedisServer, keyPrefix = '') {
    this.#server = server
    this.#prefix = `${keyPrefix}celeriac-limit:`
  }

  async start(): Promise<void> {
    if (this.#client !== null) return
    const client = await createRedisClient<Commands>(this.#server, { name: 'celeriac-limits', scripts })
    await connectRedis(client)
    client.on('reconnecting', () => (this.reconnects += 1))
    this.#policy = await readInfo(client, 'memory', 'maxmemory_policy')
    this.#memoryReader = await findMemoryReader(client)
    this.#client = client
  }

  /** Checks that the server can enforce limits. @throws AppError CONFIG_INVALID */
  async checkServer(logger: Logger): Promise<void> {
    if ((await this.#call((client) => readInfo(client, 'cluster', 'cluster_enabled'))) === '1')
      throw new AppError(
        'CONFIG_INVALID',
        'the limit store is a Redis Cluster, which is not supported; set limitStore to a single primary, Sentinel or PostgreSQL',
      )
    if (this.#policy === undefined || this.#memoryReader === 'nobody')
      logger.warn(
        'the limit store does not report its maxmemory and its policy, so waiting calls can fill it; check that its policy is noeviction or volatile-lru, or it can lose leases and durable calls',
      )
    if (this.#policy?.startsWith('allkeys') === true)
      logger.warn(
        { policy: this.#policy },
        'the limit store may evict leases when other data fills it, which lifts their limits; set its maxmemory-policy to noeviction or volatile-lru',
      )
  }

  async stop(): Promise<void> {
    this.#client?.disconnect()
    this.#client = null
  }

  async acquireLease({ key, holder, max, leaseMs }: LeaseRequest): Promise<LeaseAnswer> {
    const [granted, grants] = await this.#call((client) =>
      client.acquireLease(...this.#listKeys(key), holder, max, leaseMs),
    )
    return { isGranted: granted === 1, grants }
  }

  async releaseLease({ key, holder }: Pick<LeaseRequest, 'key' | 'holder'>): Promise<void> {
    await this.#call((client) => client.zrem(this.#prefix + key, holder))
  }

  async takeTurn({ key, intervalMs, withinMs }: TurnRequest): Promise<number> {
    return Number(await this.#call((client) => client.takeTurn(...this.#listKeys(key), intervalMs, withinMs)))
  }

  async readRecord(key: string): Promise<LimitRecord> {
    const [value, version, now] = await this.#call((client) => client.readRecord(...this.#listKeys(key)))
    return { value, version, now: Number(now) }
  }

  async swapRecord({ key, expected, value, keepMs }: RecordSwap): Promise<boolean> {
    const swapped = await this.#call((client) =>
      client.swapRecord(...this.#listKeys(key), expected ?? '', randomUUID(), value, Math.ceil(keepMs)),
    )
    return swapped === 1
  }

  /** Workers call this every minute, so it also notices a new policy. */
  removeExpired(limit: number): Promise<number> {
    return this.#call(async (client) => {
      this.#policy = await readInfo(client, 'memory', 'maxmemory_policy')
      return client.removeExpired(...this.#listKeys(), limit)
    })
  }

  async holdKey({ key, holdMs }: { readonly key: string; readonly holdMs: number }): Promise<void> {
    await this.#call((client) =>
      client[isRateKey(key) ? 'holdTurns' : 'holdLeases'](...this.#listKeys(key), holdMs),
    )
  }

  exchangeCalls(exchange: LineExchange): Promise<LineAnswer> {
    const rules = JSON.stringify(exchange.rules)
    return this.#exchanges.run(exchange, (request, messages) =>
      this.#call(async (client) => {
        const needsRoom = this.#memoryReader !== 'script' && messages.length > 0
        let memory = needsRoom ? 'probe' : ''
        if (needsRoom && this.#memoryReader === 'client' && exchange.entries.some(({ hasCopy }) => hasCopy))
          memory = await client.info('memory')
        return client.exchangeCalls(...this.#listKeys(), request, rules, memory, ...messages)
      }),
    )
  }

  wakeCalls(prefixes: readonly string[]): Promise<number> {
    return this.#call((client) => client.wakeCalls(this.#prefix, ...prefixes))
  }

  async readCalls(prefix: string): Promise<readonly LinedCall[]> {
    const texts = await this.#call((client) => client.readCalls(this.#prefix, prefix))
    return texts.map((text) => JSON.parse(text) as LinedCall)
  }

  async purgeCalls(queue: string): Promise<number> {
    let total = 0
    for (let after: string | null = ''; after !== null;) {
      const from: string = after
      const [count, lastId] = await this.#call((client) => client.purgeCalls(this.#prefix, queue, from))
      total += count
      after = lastId
    }
    return total
  }

  countCalls(queue: string): Promise<number> {
    return this.#call((client) => client.countCalls(this.#prefix, queue))
  }

  checkCopies(checks: readonly CopyCheck[]): Promise<readonly CopyState[]> {
    const pairs = checks.flatMap(({ id, storedAt }) => [id, storedAt])
    return this.#call((client) => client.checkCopies(this.#prefix, ...pairs))
  }

  /** The keys that `expiryPrelude` expects, and then these. */
  #listKeys(...keys: readonly string[]): readonly string[] {
    const mayEvict = this.#policy?.startsWith('volatile') ?? true
    return ['', mayEvict ? 'expiries' : '', ...keys].map((key) => this.#prefix + key)
  }

  async #call<Reply>(send: (client: RedisClient<Commands>) => Promise<Reply>): Promise<Reply> {
    if (this.#client === null) throw new AppError('STORE_UNAVAILABLE', 'the limit store is not started')
    try {
      return await send(this.#client)
    } catch (error) {
      throw toRedisError(error)
    }
  }
}

async function findMemoryReader(client: RedisClient<Commands>): Promise<'script' | 'client' | 'nobody'> {
  const inScript = await client.eval("return redis.call('INFO', 'memory')", 0).catch(() => '')
  if (/^maxmemory:/m.test(String(inScript))) return 'script'
  return (await readInfo(client, 'memory', 'maxmemory')) === undefined ? 'nobody' : 'client'
}

/** Hosted servers often forbid `CONFIG`, and some forbid `INFO` too. */
async function readInfo(
  client: RedisClient<Commands>,
  section: string,
  name: string,
): Promise<string | undefined> {
  const info = await client.info(section).catch(() => '')
  return new RegExp(`^${name}:(.*)$`, 'm').exec(info)?.[1]
}

shareClass('RedisLimitStore', RedisLimitStore)
