import { isRedisUrl, parseRedisUrl } from '@celeriac/broker'
import { AppError, type Clock, type TaskJournalStore, type TaskLimitStore } from '@celeriac/core'
import type { JournalAnswer, JournalContents, JournalWrite, WaitCounts } from '@celeriac/core'
import { systemClock } from '@celeriac/runtime'
import { OnFirstUse } from '../app/on-first-use.ts'
import { MemoryLimitStore } from '../limits/memory-limit-store.ts'
import { CallBatcher } from '../result/postgres/call-batcher.ts'
import { MemoryJournalStore } from './memory-journal-store.ts'

export interface JournalOptions {
  /** The limit store, or its URL. */
  readonly location: string | TaskLimitStore | null
  readonly prefix?: string
  readonly keyPrefix?: string
  readonly clock?: Clock
}

export const noJournal =
  "set the application's limitStore or backend to a redis:// or postgres:// URL that all workers share"

const batch = { writes: 200, reads: 1_000, deletions: 1_000 }
const cleanUpIntervalMs = 60_000

/** Applications that share a limit store in memory share its journals too. */
const sharedStores = new WeakMap<object, MemoryJournalStore>()

/** The journals and failures of an application and its workers. It connects on first use. @internal */
export class AppJournal {
  readonly #options: () => JournalOptions
  /** Keyed by clock, because a test can give the application a new one and then expects no earlier state. */
  readonly #ownStores = new WeakMap<object, MemoryJournalStore>()
  readonly #server = new OnFirstUse(() => connect(this.#options()))
  readonly #writes = new CallBatcher<JournalWrite, JournalAnswer>(
    async (writes) => (await this.open()).writeJournals(writes),
    batch.writes,
  )
  readonly #reads = new CallBatcher<string, JournalContents>(
    async (keys) => (await this.open()).readJournals(keys),
    batch.reads,
  )
  #cleanedAt = Number.NEGATIVE_INFINITY

  constructor(options: () => JournalOptions) {
    this.#options = options
  }

  /** False without a limit store, and with a custom one. */
  get isAvailable(): boolean {
    const { location } = this.#options()
    return typeof location === 'string' || location instanceof MemoryLimitStore
  }

  /** Names the store's server and database for people, without credentials. */
  get label(): string {
    const { location } = this.#options()
    return typeof location === 'string'
      ? location.replaceAll(/(?<=\/\/)[^;]*@|\?[^;]*/g, '')
      : 'a custom store'
  }

  /** The store, if it is in this process. */
  get inMemory(): MemoryJournalStore | null {
    const { location, clock } = this.#options()
    const isShared = location instanceof MemoryLimitStore
    if (!isShared && location !== 'memory://') return null
    const [stores, owner] = isShared ? [sharedStores, location] : [this.#ownStores, clock ?? this]
    const store = stores.get(owner) ?? new MemoryJournalStore(clock ?? systemClock)
    stores.set(owner, store)
    return store
  }

  /** Gives the started store. @throws AppError CONFIG_INVALID, STORE_UNAVAILABLE, STORE_SCHEMA_OLDER */
  async open(): Promise<TaskJournalStore> {
    return this.inMemory ?? this.#server.get()
  }

  /** Concurrent writes share one request and one commit. */
  write(write: JournalWrite): Promise<JournalAnswer> {
    if (write.action === 'put') this.cleanUp()
    return this.#writes.add(write)
  }

  read(key: string): Promise<JournalContents> {
    return this.#reads.add(key)
  }

  /** Makes the calls under these prefixes of keys due. */
  async wake(prefixes: readonly string[]): Promise<void> {
    for (let from = 0; from < prefixes.length; from += batch.reads)
      await (await this.open()).wakeJournals(prefixes.slice(from, from + batch.reads))
  }

  /** Counts the queue's durable calls that wait. Its backlog in the store is `countCalls - inLine + due`. */
  async countWaits(queue: string): Promise<WaitCounts> {
    return this.isAvailable ? (await this.open()).countWaits(queue) : { waiting: 0, due: 0, inLine: 0 }
  }

  async countSleeping(queue: string): Promise<number> {
    return (await this.countWaits(queue)).waiting
  }

  /** Gives null unless this process has opened the store, which an application may never have set up. */
  async countDropped(): Promise<{ readonly prefix: string; readonly dropped: number } | null> {
    if (this.inMemory === null && !this.#server.isUsed) return null
    const { dropped } = await (await this.open()).countFailures()
    return { prefix: this.#options().prefix ?? '', dropped }
  }

  /** Deletes the queue's waiting calls with their journals, and counts those that are not in a line too. */
  async purge(queue: string): Promise<number> {
    const { waiting, due, inLine } = await this.countWaits(queue)
    if (waiting + due > 0) await this.#deleteAll((store) => store.purgeWaits(queue, batch.deletions))
    return waiting + due - inLine
  }

  /** Deletes expired journals in the background, at most once a minute. The next pass makes up for a failure. */
  cleanUp(): void {
    const now = (this.#options().clock ?? systemClock).now()
    if (now - this.#cleanedAt < cleanUpIntervalMs) return
    this.#cleanedAt = now
    this.#deleteAll((store) => store.removeExpired(batch.deletions)).catch(() => undefined)
  }

  async stop(): Promise<void> {
    await (await this.#server.take()?.catch(() => null))?.stop()
  }

  async #deleteAll(deleteBatch: (store: TaskJournalStore) => Promise<number>): Promise<void> {
    const store = await this.open()
    while ((await deleteBatch(store)) >= batch.deletions);
  }
}

async function connect({ location, prefix = '', keyPrefix }: JournalOptions): Promise<TaskJournalStore> {
  if (typeof location !== 'string')
    throw new AppError('CONFIG_INVALID', `steps, events and failures need a store: ${noJournal}`)
  let store: TaskJournalStore
  if (isRedisUrl(location)) {
    const { RedisJournalStore } = await import('./redis-journal-store.ts')
    const { server, transport } = parseRedisUrl(location)
    store = new RedisJournalStore(server, prefix, keyPrefix ?? transport.keyPrefix)
  } else {
    const { createPgTaskJournalStore } = await import('@celeriac/store/queue')
    const options = { url: location.trim(), poolSize: 3, applicationName: 'celeriac-journal' }
    store = createPgTaskJournalStore(options, prefix)
  }
  await store.start()
  return store
}
