import { randomUUID } from 'node:crypto'
import {
  connectRedis,
  createRedisClient,
  toRedisError,
  type RedisClient,
  type RedisServer,
} from '@celeriac/broker'
import {
  AppError,
  type LeaseAnswer,
  type LeaseRequest,
  type LimitRecord,
  type RecordSwap,
  type TaskLineStore,
  type CallPlace,
  type LineClaim,
  type CopyCheck,
  type CopyState,
  type LineAnswer,
  type LineExchange,
  type TurnRequest,
} from '@celeriac/core'
import { clockPrelude } from './stores/redis-line-prelude.ts'
import { lineScripts } from './stores/redis-line-scripts.ts'

/** KEYS: a sorted set of holders by the end of their lease, and a counter. ARGV: holder, max, lease. */
const acquireLease = `${clockPrelude}
redis.call('ZREMRANGEBYSCORE', KEYS[1], '-inf', text(now))
local grants = tonumber(redis.call('GET', KEYS[2])) or 0
if not redis.call('ZSCORE', KEYS[1], ARGV[1]) then
  if redis.call('ZCARD', KEYS[1]) >= tonumber(ARGV[2]) then return {0, grants} end
  grants = grants + 1
end
redis.call('ZADD', KEYS[1], text(now + ARGV[3]), ARGV[1])
local keep = math.max(redis.call('PTTL', KEYS[1]), math.ceil(ARGV[3]) + 1)
redis.call('PEXPIRE', KEYS[1], keep)
redis.call('SET', KEYS[2], grants, 'PX', keep)
return {1, grants}`

/** KEYS: the time of the next turn. ARGV: interval, within. */
const takeTurn = `${clockPrelude}
local wait = math.max(0, (tonumber(redis.call('GET', KEYS[1])) or now) - now)
if wait <= tonumber(ARGV[2]) then
  redis.call('SET', KEYS[1], text(now + wait + ARGV[1]), 'PX', math.ceil(wait + ARGV[1]) + 1000)
end
return text(wait)`

const readRecord = `${clockPrelude}
local record = redis.call('HMGET', KEYS[1], 'value', 'version')
return {record[1], record[2], text(now)}`

/** KEYS: a hash. ARGV: expected version or '', new version, value, time to live. */
const swapRecord = `${clockPrelude}
if (redis.call('HGET', KEYS[1], 'version') or '') ~= ARGV[1] then return 0 end
redis.call('HSET', KEYS[1], 'version', ARGV[2], 'value', ARGV[3])
redis.call('PEXPIRE', KEYS[1], ARGV[4])
return 1`

const scripts = {
  ...lineScripts,
  acquireLease: { lua: acquireLease, numberOfKeys: 2 },
  takeTurn: { lua: takeTurn, numberOfKeys: 1 },
  readRecord: { lua: readRecord, numberOfKeys: 1 },
  swapRecord: { lua: swapRecord, numberOfKeys: 1 },
}

type Script<Reply> = (...keysThenArgs: readonly (string | number)[]) => Promise<Reply>

interface Commands {
  readonly acquireLease: Script<readonly [isGranted: 0 | 1, grants: number]>
  readonly takeTurn: Script<string>
  readonly readRecord: Script<readonly [value: string | null, version: string | null, now: string]>
  readonly swapRecord: Script<0 | 1>
  readonly exchangeCalls: Script<readonly [answer: string, ...messages: (string | null)[]]>
  readonly wakeCalls: Script<number>
  readonly purgeCalls: Script<readonly [count: number, lastId: string | null]>
  readonly countCalls: Script<number>
  readonly checkCopies: Script<readonly CopyState[]>
}

type ScriptAnswer = Omit<LineAnswer, 'now' | 'claims'> & {
  readonly now: string
  readonly claims?: readonly Omit<LineClaim, 'message'>[]
}

/** Writes the rank as text, and leaves out the message, which travels outside the JSON. */
const forScript = (place: CallPlace): object =>
  Object.assign({}, place, { rank: String(place.rank), message: undefined })

/** Task limits in Redis. Leases, turns and records have a time to live, so Redis cleans up by itself. */
export class RedisLimitStore implements TaskLineStore {
  readonly #server: RedisServer
  readonly #prefix: string
  #client: RedisClient<Commands> | null = null

  constructor(server: RedisServer, keyPrefix = '') {
    this.#server = server
    this.#prefix = `${keyPrefix}celeriac-limit:`
  }

  async start(): Promise<void> {
    if (this.#client !== null) return
    const client = await createRedisClient<Commands>(this.#server, { name: 'celeriac-limits', scripts })
    await connectRedis(client)
    this.#client = client
  }

  async stop(): Promise<void> {
    this.#client?.disconnect()
    this.#client = null
  }

  async acquireLease({ key, holder, max, leaseMs }: LeaseRequest): Promise<LeaseAnswer> {
    const name = this.#prefix + key
    const [granted, grants] = await this.#call((client) =>
      client.acquireLease(name, `${name}:grants`, holder, max, leaseMs),
    )
    return { isGranted: granted === 1, grants }
  }

  async releaseLease({ key, holder }: Pick<LeaseRequest, 'key' | 'holder'>): Promise<void> {
    await this.#call((client) => client.zrem(this.#prefix + key, holder))
  }

  async takeTurn({ key, intervalMs, withinMs }: TurnRequest): Promise<number> {
    return Number(await this.#call((client) => client.takeTurn(this.#prefix + key, intervalMs, withinMs)))
  }

  async readRecord(key: string): Promise<LimitRecord> {
    const [value, version, now] = await this.#call((client) => client.readRecord(this.#prefix + key))
    return { value, version, now: Number(now) }
  }

  async swapRecord({ key, expected, value, keepMs }: RecordSwap): Promise<boolean> {
    const swapped = await this.#call((client) =>
      client.swapRecord(this.#prefix + key, expected ?? '', randomUUID(), value, Math.ceil(keepMs)),
    )
    return swapped === 1
  }

  async removeExpired(): Promise<number> {
    return 0
  }

  async exchangeCalls({ rules, ends, entries, ...rest }: LineExchange): Promise<LineAnswer> {
    const request = JSON.stringify({
      ...rest,
      ends: ends.map((end) => (end.place === undefined ? end : { ...end, place: forScript(end.place) })),
      entries: entries.map(forScript),
    })
    const [text, ...messages] = await this.#call((client) =>
      client.exchangeCalls(
        this.#prefix,
        request,
        JSON.stringify(rules),
        ...entries.map(({ message }) => message),
      ),
    )
    const { now, claims = [], ...answer } = JSON.parse(text) as ScriptAnswer
    const withMessages = claims.map((claim, index) =>
      Object.assign(claim, { message: messages[index] ?? null }),
    )
    return { ...answer, now: Number(now), claims: withMessages }
  }

  wakeCalls(prefixes: readonly string[]): Promise<number> {
    return this.#call((client) => client.wakeCalls(this.#prefix, ...prefixes))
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

  async #call<Reply>(send: (client: RedisClient<Commands>) => Promise<Reply>): Promise<Reply> {
    if (this.#client === null) throw new AppError('STORE_UNAVAILABLE', 'the limit store is not started')
    try {
      return await send(this.#client)
    } catch (error) {
      throw toRedisError(error)
    }
  }
}
