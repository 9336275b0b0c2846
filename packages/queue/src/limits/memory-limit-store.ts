import type {
  Clock,
  LeaseAnswer,
  LeaseRequest,
  LimitRecord,
  RecordSwap,
  TaskLimitStore,
  TurnRequest,
} from '@celeriac/core'
import { systemClock } from '@celeriac/runtime'

interface Leases {
  readonly ends: Map<string, number>
  grants: number
  expiresAt: number
}

interface StoredRecord {
  readonly value: string
  readonly version: string
  readonly expiresAt: number
}

/** Task limits within one process, for tests. Its state outlives `stop`, so workers can share it. */
export class MemoryLimitStore implements TaskLimitStore {
  readonly #clock: Clock
  readonly #leases = new Map<string, Leases>()
  /** A turn's key expires when its next turn is due. */
  readonly #turns = new Map<string, { readonly expiresAt: number }>()
  readonly #records = new Map<string, StoredRecord>()
  #writes = 0

  constructor({ clock = systemClock }: { readonly clock?: Clock | undefined } = {}) {
    this.#clock = clock
  }

  async start(): Promise<void> {}

  async stop(): Promise<void> {}

  async acquireLease({ key, holder, max, leaseMs }: LeaseRequest): Promise<LeaseAnswer> {
    const now = this.#clock.now()
    const leases = this.#leases.get(key) ?? { ends: new Map<string, number>(), grants: 0, expiresAt: 0 }
    const { ends } = leases
    for (const [each, end] of ends) if (end <= now) ends.delete(each)
    if (!ends.has(holder)) {
      if (ends.size >= max) return { isGranted: false, grants: leases.grants }
      leases.grants += 1
    }
    ends.set(holder, now + leaseMs)
    leases.expiresAt = Math.max(leases.expiresAt, now + leaseMs)
    this.#leases.set(key, leases)
    return { isGranted: true, grants: leases.grants }
  }

  async releaseLease({ key, holder }: Pick<LeaseRequest, 'key' | 'holder'>): Promise<void> {
    this.#leases.get(key)?.ends.delete(holder)
  }

  async takeTurn({ key, intervalMs, withinMs }: TurnRequest): Promise<number> {
    const now = this.#clock.now()
    const waitMs = Math.max(0, (this.#turns.get(key)?.expiresAt ?? now) - now)
    if (waitMs <= withinMs) this.#turns.set(key, { expiresAt: now + waitMs + intervalMs })
    return waitMs
  }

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
    const now = this.#clock.now()
    let removed = 0
    for (const entries of [this.#leases, this.#turns, this.#records])
      for (const [key, { expiresAt }] of entries)
        if (removed < limit && expiresAt <= now && entries.delete(key)) removed += 1
    return removed
  }

  #findRecord(key: string): StoredRecord | undefined {
    const record = this.#records.get(key)
    return record !== undefined && record.expiresAt > this.#clock.now() ? record : undefined
  }
}
