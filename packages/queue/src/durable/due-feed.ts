import { randomUUID } from 'node:crypto'
import { setImmediate } from 'node:timers/promises'
import type { DueCalls, LineEntry } from '@celeriac/core'
import type { DurableDeps } from './durable-deps.ts'
import { runLeaseOf } from './durable-run.ts'
import { keptMs } from './journal-records.ts'
import { findHeadStartMs } from './left-calls.ts'

const batch = 100
/** An event from another process is noticed within this time. The poll costs the same however many calls wait. */
const pollMs = 250
const retryMs = 1_000

/** Moves the due calls of one queue from their journals to the lines, where any worker with a slot claims them. */
export class DueFeed {
  isBusy = false
  readonly #queue: string
  readonly #deps: DurableDeps
  readonly #onFiled: () => void
  #isRequested = false
  #isStopped = false
  #cancelTimer?: () => void
  #standingBack = { until: -Infinity, storeAheadMs: 0 }

  constructor(queue: string, deps: DurableDeps, onFiled: () => void) {
    this.#queue = queue
    this.#deps = deps
    this.#onFiled = onFiled
  }

  readonly request = (): void => {
    this.#isRequested = true
    if (this.isBusy || this.#isStopped) return
    this.isBusy = true
    this.#deps.leases.track(this.#run())
  }

  standBack(storeNow: number, forMs: number): boolean {
    const [now, { until }] = [this.#deps.clock.now(), this.#standingBack]
    this.#standingBack = { until: Math.max(until, now + forMs), storeAheadMs: storeNow - now }
    return now < until
  }

  stop(): void {
    this.#isStopped = true
    this.#cancelTimer?.()
  }

  async #run(): Promise<void> {
    await setImmediate()
    this.#isRequested = false
    this.#cancelTimer?.()
    const delayMs = await this.#moveDueCalls().catch((error: unknown) => {
      this.#deps.reportStore(error)
      return retryMs
    })
    this.isBusy = false
    if (this.#isRequested || delayMs === 0) this.request()
    else if (delayMs < Infinity && !this.#isStopped)
      this.#cancelTimer = this.#deps.clock.after(delayMs, this.request)
  }

  /** Resolves with the time until the next pass. */
  async #moveDueCalls(): Promise<number> {
    const { clock, journal, leases } = this.#deps
    const { until, storeAheadMs } = this.#standingBack
    const headStartMs = clock.now() < until ? findHeadStartMs(clock.now() + storeAheadMs) : 0
    if (headStartMs > 0) return headStartMs
    const store = await journal.open()
    this.#deps.cleanUp()
    const { calls, nextInMs } = await store.takeDueCalls(this.#queue, batch, leases.leaseMs)
    const isRunning = await Promise.all(calls.map(({ owner }) => this.#isAlive(owner)))
    const due = calls.filter((_, index) => isRunning[index] === false)
    if (due.length > 0) await this.#file(due)
    // A due call that was not taken is locked by another worker.
    const leastMs = calls.length === 0 ? 1 : 0
    return Math.min(
      Math.max(leastMs, nextInMs ?? Infinity),
      store.watchWaits === undefined ? pollMs : Infinity,
    )
  }

  /** A lease cannot be read, so this tries to take it for a millisecond. */
  async #isAlive(run: string | null): Promise<boolean> {
    if (run === null) return false
    const probe = { key: runLeaseOf(run), holder: 'probe', max: 1, leaseMs: 1 }
    return !(await this.#deps.leases.link.call((store) => store.acquireLease(probe))).isGranted
  }

  async #file(calls: DueCalls['calls']): Promise<void> {
    const { app, journal, leases } = this.#deps
    const { link, leaseMs } = leases
    const entries = calls.map(({ message }) => JSON.parse(message) as LineEntry)
    const exchange = {
      queue: this.#queue,
      token: randomUUID(),
      rules: app.limits?.rules ?? {},
      leaseMs,
      entries,
    }
    // A store in memory tells all workers at once, and this one must be the first, as it is on a server.
    if (journal.inMemory !== null) this.#onFiled()
    const { refused = [] } = await link.call((store) =>
      store.exchangeCalls({ ...exchange, releases: [], ends: [], slots: 0, reviews: 0 }),
    )
    // The entry of a stale run is too old to replace the place that its call has kept.
    const leaders = entries.filter(({ group }) => group !== '').map(({ id }) => id)
    if (leaders.length > 0) await link.call((store) => store.wakeCalls(leaders))
    this.#onFiled()
    // A call that a full store has refused keeps its wait, and falls due again.
    const filed = calls.filter((_, index) => !refused.includes(index))
    await Promise.all(
      filed.map(({ key, run }) =>
        journal.write({ key, run, action: 'resumed', entries: [], keepMs: keptMs.open }),
      ),
    )
  }
}
