import type { Clock, LimitRecord, RecordSwap } from '@celeriac/core'
import { systemClock } from '@celeriac/runtime'
import { createLimitState, removeExpired, type StoredCall } from './stores/memory-state.ts'
import { PlainLimitStore, type StateChange } from './stores/plain-limit-store.ts'

interface StoredRecord {
  readonly value: string
  readonly version: string
  readonly expiresAt: number
}

/** Task limits within one process, for tests. Its state outlives `stop`, so workers can share it. */
export class MemoryLimitStore extends PlainLimitStore {
  readonly #clock: Clock
  readonly #state = createLimitState()
  readonly #records = new Map<string, StoredRecord>()
  readonly #listeners = new Set<() => void>()
  #writes = 0

  constructor({ clock = systemClock }: { readonly clock?: Clock | undefined } = {}) {
    super()
    this.#clock = clock
  }

  async start(): Promise<void> {}

  async stop(): Promise<void> {}

  async readRecord(key: string): Promise<LimitRecord> {
    const { value = null, version = null } = this.#findRecord(key) ?? {}
    return { value, version, now: this.#clock.now() }
  }

  async swapRecord({ key, expected, value, keepMs }: RecordSwap): Promise<boolean> {
    if ((this.#findRecord(key)?.version ?? null) !== expected) return false
    this.#records.set(key, { value, version: String(++this.#writes), expiresAt: this.#clock.now() + keepMs })
    return true
  }

  async removeExpired(limit: number): Promise<number> {
    const { leases, turns, ended } = this.#state
    return removeExpired([leases, turns, ended, this.#records], limit, this.#clock.now())
  }

  async watchCalls(listener: () => void): Promise<() => void> {
    this.#listeners.add(listener)
    return () => void this.#listeners.delete(listener)
  }

  /** The calls that are stored and not claimed, oldest first. */
  listWaiting(): readonly Readonly<StoredCall>[] {
    return [...this.#state.calls.values()].filter(({ holder }) => holder === null)
  }

  protected async change<Result>(
    change: StateChange<Result>,
    isNews?: (result: Result) => boolean,
  ): Promise<Result> {
    const result = change(this.#state, this.#clock.now())
    if (isNews?.(result) === true) for (const listener of this.#listeners) listener()
    return result
  }

  #findRecord(key: string): StoredRecord | undefined {
    const record = this.#records.get(key)
    return record !== undefined && record.expiresAt > this.#clock.now() ? record : undefined
  }
}
