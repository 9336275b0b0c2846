import { isRedisUrl, parseRedisUrl } from '@celeriac/broker'
import type { TaskCall } from '@celeriac/celery'
import { AppError, type Clock, type TaskLimitStore } from '@celeriac/core'
import type { Logger } from '@celeriac/runtime'
import { isPostgresUrl, type LimitStoreOptions } from './limit-options.ts'
import { MemoryLimitStore } from './memory-limit-store.ts'
import { createLimitStore, type StoreAddress } from './store-address.ts'
import {
  hasLimits,
  intervalMsOf,
  resolveLimits,
  type CallLimits,
  type LimitedDeclaration,
} from './task-limits.ts'

/** The application's options that bear on limits, with its default backend filled in. */
export interface AppLimitsOptions extends LimitStoreOptions {
  readonly broker: string | object
  readonly backend: string | { readonly name: string }
  readonly prefix?: string
  readonly keyPrefix?: string
  readonly clock?: Clock
}

export interface OpenedLimitStore {
  readonly store: TaskLimitStore
  /** False for a store that others share, which its owner stops. */
  readonly isOwned: boolean
}

const defaultLeaseS = 30

/** The limited tasks of an application, and the store that its workers enforce the limits in. @internal */
export class AppLimits {
  readonly #options: () => AppLimitsOptions
  readonly #tasks = new Map<string, LimitedDeclaration>()
  /** Keyed by clock, because a test can give the application a new one and then expects no earlier state. */
  readonly #memoryStores = new WeakMap<object, MemoryLimitStore>()

  constructor(options: () => AppLimitsOptions) {
    this.#options = options
  }

  get leaseMs(): number {
    return (this.#options().limitLease ?? defaultLeaseS) * 1_000
  }

  /** Checks the limits of a task that is about to be declared. @throws AppError CONFIG_INVALID */
  check(task: LimitedDeclaration): void {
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
    if (hasLimits(task.declared)) this.#tasks.set(task.name, task)
  }

  has(task: string): boolean {
    return this.#tasks.has(task)
  }

  /** @throws what the task's schema or one of its key functions throws */
  resolve(call: TaskCall): CallLimits {
    const task = this.#tasks.get(call.task)
    if (task === undefined) throw new TypeError('only a limited task has limits')
    return resolveLimits(task, call, this.#options().prefix ?? '')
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
    if (typeof location !== 'string') return { store: location, isOwned: false }
    const { clock } = options
    const store = this.#memoryStores.get(clock ?? this) ?? new MemoryLimitStore({ clock })
    this.#memoryStores.set(clock ?? this, store)
    return { store, isOwned: false }
  }

  #findProblems({ declared }: LimitedDeclaration): readonly { path: string; message: string }[] {
    const { unique, debounce, concurrency, rate, takesFailure } = declared
    const problems: { path: string; message: string }[] = []
    const report = (path: string, message: string): void => void problems.push({ path, message })
    if (chooseStore(this.#options()) === null) report('limitStore', noStore)
    if (unique && debounce) report('debounce', 'a task cannot be both unique and debounced')
    if (takesFailure === true)
      report(
        'takesFailure',
        'this errback runs in the worker of the failed task, where it cannot wait for a limit',
      )
    for (const { name, declared: other } of this.#tasks.values()) {
      if (concurrency?.name !== undefined && concurrency.name === other.concurrency?.name)
        if (concurrency.max !== other.concurrency.max)
          report('concurrency.max', `${name} shares this limit and declares ${other.concurrency.max}`)
      if (rate?.name !== undefined && rate.name === other.rate?.name)
        if (Math.abs(intervalMsOf(rate.limit) / intervalMsOf(other.rate.limit) - 1) > 1e-9)
          report('rate.limit', `${name} shares this limit and declares ${other.rate.limit}`)
    }
    return problems
  }
}

const noStore =
  "limits need a store that all workers share: set the application's limitStore or backend to a redis:// or postgres:// URL"

function chooseStore({ limitStore, backend, broker }: AppLimitsOptions): string | TaskLimitStore | null {
  if (limitStore !== undefined) return limitStore
  if (typeof backend === 'string' && (isRedisUrl(backend) || isPostgresUrl(backend))) return backend
  // Workers in other processes can reach a broker that has a URL, and they would not see this process's memory.
  if (typeof broker === 'string') return isRedisUrl(broker) ? broker : null
  return backend === 'memory://' || (typeof backend !== 'string' && backend.name === 'memory')
    ? 'memory://'
    : null
}
