import type { DueCalls, Instant } from '@celeriac/core'
import type { AppJournal } from '../../../journal/app-journal.ts'
import { parseJsonHeader } from '../../../json-header.ts'
import type { StoreLink } from '../../../limits/store-link.ts'
import type { WorkerNode } from '../../node/worker-node.ts'
import {
  keptCallSchema,
  silenceMs,
  tickMs,
  type CallAddress,
  type CallLedger,
  type FailCall,
  type KeptCall,
} from './call-ledger.ts'

interface StoreLedgerDeps extends Pick<WorkerNode, 'worker' | 'clock'> {
  readonly journal: AppJournal
  readonly link: StoreLink
}

/** After an outage of the store, the other workers get this long to show that they are alive. */
const graceMs = 15_000
const batch = 100

/** The calls wait under a name of their own, so that they are neither counted nor purged with their queue. */
const listOf = (queue: string): string => `celeriac.running.${queue}`

/** Keeps running calls in the limit store. */
export class StoreLedger implements CallLedger {
  readonly renewAfterMs = Infinity
  readonly maxBodyBytes = Infinity
  readonly #deps: StoreLedgerDeps
  readonly #instance: string
  #beatAt = Number.NEGATIVE_INFINITY
  #reachableSince: Instant | null = null

  constructor(instance: string, deps: StoreLedgerDeps) {
    this.#instance = instance
    this.#deps = deps
  }

  async write({ key, queue }: CallAddress, call: KeptCall): Promise<void> {
    const { journal, clock } = this.#deps
    await this.#noteAlive()
    const message = JSON.stringify(call)
    const wait = { queue: listOf(queue), dueAt: clock.now(), message, watches: [], isInLine: false }
    const write = { key, run: this.#instance, entries: [], keepMs: tickMs }
    journal.cleanUp()
    await Promise.all([
      journal.write({ ...write, action: 'open' }),
      journal.write({ ...write, action: 'release', wait }),
    ])
  }

  remove({ key }: CallAddress): Promise<void> {
    return this.#remove(key, this.#instance)
  }

  async beat(queues: ReadonlySet<string>): Promise<void> {
    if (queues.size > 0) await this.#noteAlive()
  }

  async #noteAlive(): Promise<void> {
    const { link, clock } = this.#deps
    if (clock.now() - this.#beatAt < tickMs / 2) return
    const key = `alive:${this.#instance}`
    await link.call(async (store) => {
      const { version: expected, now } = await store.readRecord(key)
      await store.swapRecord({ key, expected, value: String(now), keepMs: silenceMs.any })
    })
    this.#beatAt = clock.now()
  }

  async sweep(queues: readonly string[], fail: FailCall): Promise<void> {
    try {
      for (const queue of queues) {
        let calls: DueCalls['calls']
        do {
          ;({ calls } = await (await this.#deps.journal.open()).takeDueCalls(listOf(queue), batch, tickMs))
          for (const { key, run, message } of calls) {
            const kept = parseJsonHeader(keptCallSchema, message)
            if (kept === null || !(await this.#isSilent(run, kept.worker))) continue
            await fail(kept, queue)
            await this.#remove(key, run)
          }
        } while (calls.length === batch)
      }
    } catch (error) {
      this.#reachableSince = null
      throw error
    }
  }

  async #remove(key: string, run: string): Promise<void> {
    await this.#deps.journal.write({ key, run, action: 'resumed', entries: [], keepMs: 1 })
  }

  async #isSilent(instance: string, name: string): Promise<boolean> {
    const { link, clock, worker } = this.#deps
    if (instance === this.#instance) return false
    const { value, now } = await link.call((store) => store.readRecord(`alive:${instance}`))
    this.#reachableSince ??= clock.now()
    if (clock.now() - Math.max(this.#reachableSince, link.outage.endedAt) < graceMs) return false
    return value === null || now - Number(value) >= silenceMs[name === worker ? 'sameName' : 'any']
  }
}
