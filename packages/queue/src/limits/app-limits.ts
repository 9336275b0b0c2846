import { isRedisUrl, parseRedisUrl } from '@celeriac/broker'
import type { TaskCall } from '@celeriac/celery'
import { AppError, type Broker, type Clock, type TaskLimitStore, type TaskLineStore } from '@celeriac/core'
import type { LinedCall } from '@celeriac/core'
import { silentLogger, type Logger } from '@celeriac/runtime'
import { OnFirstUse } from '../app/on-first-use.ts'
import { releaseLimited, type LeaseWait } from '../control/release-queue.ts'
import { checkDurable } from '../durable/check-durable.ts'
import { describeDurableCall } from '../durable/describe-call.ts'
import { journalPrefixOf } from '../durable/journal-records.ts'
import { AppJournal } from '../journal/app-journal.ts'
import type { FoundKeys } from './call-note.ts'
import { findConflict } from './declared-limits.ts'
import { isPostgresUrl, type LimitStoreOptions } from './limit-options.ts'
import { MemoryLimitStore } from './memory-limit-store.ts'
import { notePurge } from './purge-marks.ts'
import { createLimitStore, type StoreAddress } from './store-address.ts'
import type { OpenedLimitStore } from './store-link.ts'
import { entryPrefixOf } from './stored-call.ts'
import { RecordLimitStore } from './stores/record-limit-store.ts'
import {
  describeRules,
  findLimits,
  hasLimits,
  resolveLimits,
  type CallLimits,
  type LimitedDeclaration,
} from './task-limits.ts'

/** The application's options that bear on limits, with its default backend filled in. */
export interface AppLimitsOptions extends LimitStoreOptions {
  readonly broker: string | Broker
  readonly backend: string | { readonly name: string }
  readonly prefix?: string
  readonly keyPrefix?: string
  readonly clock?: Clock
}

const defaultLeaseS = 60

/** The limited tasks of an application, and the store that its workers enforce the limits in. @internal */
export class AppLimits {
  /** The values of all declared limits. */
  rules: Readonly<Record<string, number>> = {}
  hasOrdered = false
  hasDurable = false
  readonly journal = new AppJournal(() => ({ ...this.#options(), location: chooseStore(this.#options()) }))
  readonly #options: () => AppLimitsOptions
  readonly #tasks = new Map<string, LimitedDeclaration>()
  /** Keyed by clock, because a test can give the application a new one and then expects no earlier state. */
  readonly #memoryStores = new WeakMap<object, MemoryLimitStore>()
  /** The application's own connection, for the operations on whole queues. */
  readonly #opened = new OnFirstUse(async () => {
    const opened = await this.openStore(silentLogger())
    await opened.store.start()
    return opened
  })

  constructor(options: () => AppLimitsOptions) {
    this.#options = options
  }

  get leaseMs(): number {
    return (this.#options().limitLease ?? defaultLeaseS) * 1_000
  }

  /** Checks the limits of a task that is about to be declared. @throws AppError CONFIG_INVALID */
  check(task: LimitedDeclaration): void {
    checkDurable(task, this.journal)
    if (!hasLimits(task.declared)) return
    const problems = this.#findProblems(task)
    if (problems.length > 0)
      throw new AppError('CONFIG_INVALID', `the limits of the task ${task.name} are invalid`, {
        details: { problems },
      })
    const location = chooseStore(this.#options())
    if (typeof location === 'string' && isRedisUrl(location))
      parseRedisUrl(location, 'the URL of the limit store')
  }

  add(task: LimitedDeclaration): void {
    this.hasDurable ||= task.declared.durable === true
    if (!hasLimits(task.declared)) return
    this.#tasks.set(task.name, task)
    const rules = Object.entries({ ...this.rules, ...describeRules(task) })
    this.rules = Object.fromEntries(rules.toSorted(([left], [right]) => (left < right ? -1 : 1)))
    this.hasOrdered ||= findLimits(task).some(({ isOrdered }) => isOrdered)
  }

  get isUsed(): boolean {
    return this.#tasks.size > 0 || this.hasDurable
  }

  has(task: string): boolean {
    return this.#tasks.has(task)
  }

  isDebounced(task: string): boolean {
    return Boolean(this.#tasks.get(task)?.declared.debounce)
  }

  findUniqueMs(task: string): number {
    return (this.#tasks.get(task)?.declared.unique?.for ?? 0) * 1_000
  }

  /** @throws what the task's schema or one of its key functions throws */
  resolve(
    call: TaskCall & { readonly isAccepted?: boolean },
    heldKey?: string,
    found?: FoundKeys,
  ): CallLimits {
    const task = this.#tasks.get(call.task)
    if (task === undefined) throw new TypeError('only a limited task has limits')
    return resolveLimits(task, call, this.#options().prefix ?? '', heldKey, found)
  }

  get hasStore(): boolean {
    return chooseStore(this.#options()) !== null
  }

  /** The server of the store. It is null for a store in memory, or one that the application was given. */
  get address(): StoreAddress | null {
    const options = this.#options()
    const url = chooseStore(options)
    return typeof url === 'string' && url !== 'memory://' ? { url, keyPrefix: options.keyPrefix } : null
  }

  /** Gives a store that is not started. */
  async openStore(logger: Logger): Promise<OpenedLimitStore> {
    const { address } = this
    if (address !== null) return { store: await createLimitStore(address, logger), isOwned: true }
    const options = this.#options()
    const location = chooseStore(options)
    if (location === null) throw new AppError('CONFIG_INVALID', noStore)
    if (typeof location !== 'string') {
      if (hasLines(location)) return { store: location, isOwned: false }
      logger.warn(
        'the custom limit store has no lines, so all waiting calls share one record; use Redis or PostgreSQL for a backlog',
      )
      return { store: new RecordLimitStore(location), isOwned: false }
    }
    const { clock } = options
    const store = this.#memoryStores.get(clock ?? this) ?? new MemoryLimitStore({ clock })
    this.#memoryStores.set(clock ?? this, store)
    return { store, isOwned: false }
  }

  /** Tells whether the store may lose calls that this broker would have kept. */
  needsCopies(broker: Broker): boolean {
    const options = this.#options()
    const location = chooseStore(options)
    if (!broker.isDurable || location === null) return false
    if (typeof location !== 'string') return !hasLines(location) || location.checkCopies !== undefined
    if (isPostgresUrl(location)) return false
    const { broker: url } = options
    const isOnRedis = broker.canDelay === true && typeof url === 'string' && isRedisUrl(url)
    return !(isOnRedis && isRedisUrl(location) && describeServer(url) === describeServer(location))
  }

  /** Counts the calls of a queue that wait in the store. A durable call counts only when it is due. */
  async countWaiting(queue: string): Promise<number> {
    const { due, inLine } = await this.journal.countWaits(queue)
    return Math.max(0, due - inLine + (await this.#askStore((store) => store.countCalls(queue))))
  }

  /** Deletes the calls of a queue that wait in the store, and returns their number. */
  purge(queue: string): Promise<number> {
    const purge = async (store: TaskLineStore): Promise<number> => {
      await notePurge(store, queue)
      return (await this.journal.purge(queue)) + (await store.purgeCalls(queue))
    }
    return this.#askStore(purge).catch((error: unknown) => {
      // The store of an application without limited tasks may never have been set up for them.
      if (this.isUsed) throw error
      return 0
    })
  }

  /** Returns the calls of a queue that wait in the store to the broker, and gives their number. */
  release(queue: string, broker: Broker, wait: LeaseWait, prefix: string): Promise<number> {
    return this.#askStore((store) => releaseLimited(store, broker, queue, wait, prefix))
  }

  /** Reads the stored calls with this id. Gives null if a custom store cannot tell. */
  async readCalls(taskId: string): Promise<readonly LinedCall[] | null> {
    if (!this.hasStore) return []
    return (await (await this.#opened.get()).store.readCalls?.(entryPrefixOf(taskId))) ?? null
  }

  /** Whether the call may wait in the store, or has a journal. */
  mayHold(taskId: string): Promise<boolean> {
    return Promise.all([describeDurableCall(this.journal, taskId), this.readCalls(taskId)]).then(
      ([durable, calls]) => durable !== null || calls?.length !== 0,
      // The store of an application without limited tasks may never have been set up for them.
      (error: unknown) => this.isUsed && Promise.reject(error),
    )
  }

  /** Has a worker look at these stored calls at once, so that revoked ones end without waiting for their turn. */
  async withdraw(taskIds: readonly string[]): Promise<number> {
    if (this.hasDurable) await this.journal.wake(taskIds.map(journalPrefixOf))
    return this.#askStore((store) => store.wakeCalls(taskIds.map(entryPrefixOf)))
  }

  async stop(): Promise<void> {
    await this.journal.stop()
    const opened = await this.#opened.take()?.catch(() => null)
    if (opened?.isOwned === true) await opened.store.stop()
  }

  /** An application that only calls tasks need not declare them, so this does not depend on its own limits. */
  async #askStore(ask: (store: TaskLineStore) => Promise<number>): Promise<number> {
    return chooseStore(this.#options()) === null ? 0 : ask((await this.#opened.get()).store)
  }

  #findOrderProblem(task: LimitedDeclaration): string | null {
    const { unique, debounce, acksLate, rateLimit } = task.declared
    const { broker } = this.#options()
    const [ordered, second] = findLimits(task).filter(({ isOrdered }) => isOrdered)
    if (ordered === undefined) return null
    if (second !== undefined) return 'only one limit of a list can keep the order'
    if (
      !(typeof broker === 'string'
        ? isRedisUrl(broker) || broker === 'memory://'
        : broker.canKeepOrder === true)
    )
      return 'only Redis as the broker keeps the order of calls across workers; use a chain on RabbitMQ'
    if (ordered.value !== 1) return 'calls that keep their order run one at a time; set max: 1'
    if (unique || debounce) return 'unique and debounced calls cannot also keep their order'
    if (acksLate === false) return 'a call with acksLate: false cannot keep its place when its worker dies'
    return rateLimit == null ? null : 'rateLimit reorders calls; use rate instead'
  }

  #findProblems(task: LimitedDeclaration): readonly { path: string; message: string }[] {
    const { unique, debounce, takesFailure } = task.declared
    const problems: { path: string; message: string }[] = []
    const report = (path: string, message: string): void => void problems.push({ path, message })
    if (chooseStore(this.#options()) === null) report('limitStore', noStore)
    if (unique && debounce) report('debounce', 'a task cannot be both unique and debounced')
    if (debounce?.maxWait !== undefined && debounce.maxWait < debounce.wait)
      report('debounce.maxWait', 'it must be at least as long as wait')
    const orderProblem = this.#findOrderProblem(task)
    if (orderProblem !== null) report('concurrency.ordered', orderProblem)
    if (takesFailure === true)
      report(
        'takesFailure',
        'this errback runs in the worker of the failed task, where it cannot wait for a limit',
      )
    const [limits, store] = [findLimits(task), chooseStore(this.#options())]
    const needsConstants =
      store !== null && typeof store !== 'string' && hasLines(store) && store.holdKey === undefined
    if (needsConstants && limits.some(({ value }) => typeof value === 'function'))
      report(
        'limitStore',
        'this custom store cannot enforce a max or limit that is a function; use a constant',
      )
    for (const limit of limits) {
      if (limits.find(({ rule }) => rule === limit.rule) !== limit)
        report(`${limit.kind}.name`, 'each limit of a list needs its own name')
      for (const other of this.#tasks.values())
        problems.push(...findLimits(other).flatMap((each) => findConflict(limit, each, other.name) ?? []))
    }
    return problems
  }
}

const noStore =
  "limits need a store that all workers share: set the application's limitStore or backend to a redis:// or postgres:// URL"

const hasLines = (store: TaskLimitStore): store is TaskLineStore =>
  typeof (store as Partial<TaskLineStore>).exchangeCalls === 'function'

function describeServer(url: string): string {
  const { host, port, path, sentinel } = parseRedisUrl(url).server
  return JSON.stringify([host, port, path, sentinel?.masterName, sentinel?.addresses])
}

function chooseStore({ limitStore, backend, broker }: AppLimitsOptions): string | TaskLimitStore | null {
  if (limitStore !== undefined) return limitStore
  if (broker === 'memory://') return broker
  if (typeof backend === 'string' && (isRedisUrl(backend) || isPostgresUrl(backend))) return backend
  // Workers in other processes can reach a broker that has a URL, and they would not see this process's memory.
  if (typeof broker === 'string') return isRedisUrl(broker) ? broker : null
  return backend === 'memory://' || (typeof backend !== 'string' && backend.name === 'memory')
    ? 'memory://'
    : null
}
