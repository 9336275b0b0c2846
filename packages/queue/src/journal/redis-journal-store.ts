import {
  connectRedis,
  createRedisClient,
  toRedisError,
  type RedisClient,
  type RedisServer,
} from '@celeriac/broker'
import {
  AppError,
  type DueCalls,
  type FoundWaits,
  type TaskJournalStore,
  type WaitCounts,
} from '@celeriac/core'
import type { FailureBounds, FailureCounts, FailurePage, StoredFailure } from '@celeriac/core'
import type { JournalAnswer, JournalContents, JournalEntry, JournalWrite } from '@celeriac/core'
import { journalScripts } from './redis-journal-scripts.ts'

type Fields = readonly string[]

interface Replies {
  readonly writeJournals: readonly [isAccepted: 0 | 1, added: number, now: number, fields: Fields][]
  readonly readJournals: readonly [now: number, fields: Fields, isWaiting: 0 | 1][]
  readonly findJournals: readonly string[]
  readonly findWaits: [[key: string, queue: string, dueAt: string, message: string][], next: string | null]
  readonly wakeJournals: null
  readonly takeDueCalls: [[key: string, run: string, owner: string | null, message: string][], number | null]
  readonly countWaits: [waiting: number, due: number, inLine: number]
  readonly purgeWaits: number
  readonly removeExpired: number
  readonly addFailures: null
  readonly listFailures: readonly string[]
  readonly removeFailure: 0 | 1
  readonly countFailures: [kept: number, dropped: number]
}

type Commands = { readonly [Name in keyof Replies]: (...args: (string | number)[]) => Promise<Replies[Name]> }

const scripts = Object.fromEntries(
  Object.entries(journalScripts).map(([name, lua]) => [name, { lua, numberOfKeys: 1 }]),
)

function parseEntries(fields: Fields): readonly JournalEntry[] {
  const entries: [position: number, entry: JournalEntry][] = []
  for (let index = 0; index < fields.length; index += 2) {
    const [field = '', text = ''] = [fields[index], fields[index + 1]]
    if (!field.startsWith('=')) continue
    const [head = '', position, at] = /^(\d+) (\d+) /.exec(text) ?? []
    entries.push([Number(position), { name: field.slice(1), value: text.slice(head.length), at: Number(at) }])
  }
  return entries.sort(([left], [right]) => left - right).map(([, entry]) => entry)
}

/** Journals in Redis. They have no time to live, so that their indexes are deleted with them. */
export class RedisJournalStore implements TaskJournalStore {
  readonly #server: RedisServer
  readonly #prefix: string
  #client: RedisClient<Commands> | null = null
  /** Some hosted servers forbid `INFO` in scripts. */
  #maxMemory = ''

  constructor(server: RedisServer, scope: string, keyPrefix = '') {
    this.#server = server
    // Access rules that allow the keys of limits then allow these too.
    this.#prefix = `${keyPrefix}celeriac-limit:journals:${scope} `
  }

  async start(): Promise<void> {
    if (this.#client !== null) return
    const client = await createRedisClient<Commands>(this.#server, { name: 'celeriac-journal', scripts })
    await connectRedis(client)
    this.#maxMemory = /^maxmemory:([1-9]\d*)/m.exec(await client.info('memory').catch(() => ''))?.[1] ?? ''
    this.#client = client
  }

  async stop(): Promise<void> {
    this.#client?.disconnect()
    this.#client = null
  }

  async writeJournals(writes: readonly JournalWrite[]): Promise<readonly JournalAnswer[]> {
    const replies = await this.#run('writeJournals', JSON.stringify(writes))
    return replies.map(([accepted, added, now, fields]) => ({
      isAccepted: accepted === 1,
      added,
      now,
      entries: parseEntries(fields),
    }))
  }

  async readJournals(keys: readonly string[]): Promise<readonly JournalContents[]> {
    const replies = await this.#run('readJournals', ...keys)
    return replies.map(([now, fields, waits]) => ({
      now,
      entries: parseEntries(fields),
      isWaiting: waits === 1,
    }))
  }

  findJournals(prefix: string): Promise<readonly string[]> {
    return this.#run('findJournals', prefix)
  }

  async findWaits(prefix: string, after: string, limit: number): Promise<FoundWaits> {
    const [rows, next] = await this.#run('findWaits', prefix, after, limit)
    return {
      waits: rows.map(([key, queue, due, message]) => ({ key, queue, dueAt: Number(due), message })),
      next,
    }
  }

  async wakeJournals(prefixes: readonly string[]): Promise<void> {
    await this.#run('wakeJournals', ...prefixes)
  }

  async takeDueCalls(queue: string, limit: number, leaseMs: number): Promise<DueCalls> {
    const [calls, nextInMs] = await this.#run('takeDueCalls', queue, limit, leaseMs)
    return { calls: calls.map(([key, run, owner, message]) => ({ key, run, owner, message })), nextInMs }
  }

  async countWaits(queue: string): Promise<WaitCounts> {
    const [waiting, due, inLine] = await this.#run('countWaits', queue)
    return { waiting, due, inLine }
  }

  purgeWaits(queue: string, limit: number): Promise<number> {
    return this.#run('purgeWaits', queue, limit)
  }

  removeExpired(limit: number): Promise<number> {
    return this.#run('removeExpired', limit)
  }

  async addFailures(failures: readonly StoredFailure[], { max, keepMs }: FailureBounds): Promise<void> {
    const texts = failures.map((each) => JSON.stringify(each))
    await this.#run('addFailures', max, Math.ceil(keepMs), this.#maxMemory, ...texts)
  }

  async listFailures(page: FailurePage): Promise<readonly StoredFailure[]> {
    const texts = await this.#run('listFailures', JSON.stringify(page))
    return texts.map((text) => JSON.parse(text) as StoredFailure)
  }

  async removeFailure(key: string): Promise<boolean> {
    return (await this.#run('removeFailure', key)) === 1
  }

  async countFailures(): Promise<FailureCounts> {
    const [kept, dropped] = await this.#run('countFailures')
    return { kept, dropped }
  }

  async #run<Name extends keyof Replies>(name: Name, ...args: (string | number)[]): Promise<Replies[Name]> {
    const client: Commands | null = this.#client
    if (client === null) throw new AppError('STORE_UNAVAILABLE', 'the journal is not started')
    try {
      return await client[name](this.#prefix, ...args)
    } catch (error) {
      throw toRedisError(error)
    }
  }
}
