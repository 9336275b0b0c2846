import { deserialize, serialize } from 'node:v8'
import type { LimitRecord, RecordSwap, TaskLimitStore } from '@celeriac/core'
import { createLimitState, removeExpired, type LimitState } from './memory-state.ts'
import { PlainLimitStore, type StateChange } from './plain-limit-store.ts'

const key = 'lines'
const keepMs = 366 * 86_400_000

/** Gives lines to a custom store that has none, by keeping all of them in one record. Each step rewrites that record. */
export class RecordLimitStore extends PlainLimitStore {
  readonly #store: TaskLimitStore

  constructor(store: TaskLimitStore) {
    super()
    this.#store = store
  }

  start(): Promise<void> {
    return this.#store.start()
  }

  stop(): Promise<void> {
    return this.#store.stop()
  }

  readRecord(name: string): Promise<LimitRecord> {
    return this.#store.readRecord(name)
  }

  swapRecord(swap: RecordSwap): Promise<boolean> {
    return this.#store.swapRecord(swap)
  }

  async removeExpired(limit: number): Promise<number> {
    await this.change(({ leases, turns, ended }, now) => removeExpired([leases, turns, ended], Infinity, now))
    return this.#store.removeExpired(limit)
  }

  protected async change<Result>(change: StateChange<Result>): Promise<Result> {
    for (;;) {
      const { value: before, version: expected, now } = await this.#store.readRecord(key)
      const state =
        before === null ? createLimitState() : (deserialize(Buffer.from(before, 'base64')) as LimitState)
      const result = change(state, now)
      const value = serialize(state).toString('base64')
      if (value === before || (await this.#store.swapRecord({ key, expected, value, keepMs }))) return result
    }
  }
}
