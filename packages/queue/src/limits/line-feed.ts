import { randomBytes } from 'node:crypto'
import { setImmediate } from 'node:timers/promises'
import {
  lineTiming,
  type CallPlace,
  type LineClaim,
  type ClaimEnd,
  type Clock,
  type Instant,
} from '@celeriac/core'
import type { LineAnswer, LineExchange } from '@celeriac/core'
import { FiledEntry } from './filed-entry.ts'
import type { LimitedCall } from './limited-call.ts'
import type { StoreLink } from './store-link.ts'
import { parseLine } from './stores/line-text.ts'

/** A call from the broker on its way into the store. */
export interface Filing {
  readonly call: LimitedCall
  readonly place: CallPlace
}

export interface FeedHost {
  readonly clock: Clock
  readonly link: StoreLink
  readonly leaseMs: number
  rules(): LineExchange['rules']
  hasCopies(): boolean
  isTaking(queue: string): boolean
  /** A feed wants slots. */
  pump(): void
  returnSlots(queue: string, count: number): void
  track(work: Promise<unknown>): void
  /** The worker no longer holds the call. */
  onSent(filing: Filing): void
  onStored(filing: Filing, storedAt: number): void
  /** Returns true to try the filing again. With `isUncertain`, the store may have it all the same. */
  onNotStored(filing: Filing, isUncertain: boolean): boolean
  /** The store has no room for the call. */
  onRefused(filing: Filing): void
  /** `filing` is set for a call that starts at once, and was therefore not stored. */
  onClaim(claim: LineClaim, askedAt: Instant, filing: Filing | undefined): void
  onWaiting(): void
}

const most = { entries: 500, slots: 250, reviews: 100 }
/** Another worker may have stored calls, or freed a limit, without having a slot to use. */
const pollMs = { waiting: 100, idle: 1_000 }

/**
 * A worker's traffic with the lines of one queue. One exchange is under way at a time, and takes along whatever has come
 * up since the last. Calls are claimed only with a slot in hand, so that nothing delays a handler after its turn.
 */
export class LineFeed {
  readonly queue: string
  /** The queue's calls in the store, at the last exchange. */
  waiting = 0
  isBusy = false
  readonly #host: FeedHost
  readonly #tokenPrefix = randomBytes(9).toString('base64url')
  #exchanges = 0
  #filings: Filing[] = []
  #ends: ClaimEnd[] = []
  #releases: LineExchange['releases'][number][] = []
  #slots = 0
  #reviews = 0
  /** A stored call may be able to start. */
  #isReady = false
  #isRequested = false
  #isClosed = false
  #cancelTimer?: () => void
  readonly #onFiled: (() => void)[] = []
  readonly #onSent: (() => void)[] = []
  #isFilingInOrder = false

  constructor(queue: string, host: FeedHost) {
    this.queue = queue
    this.#host = host
  }

  get wantsSlot(): boolean {
    const wanted = this.#isReady ? most.slots : this.#filings.length
    return this.#slots < wanted && this.#host.link.isUp && this.#host.isTaking(this.queue)
  }

  takeSlot(): void {
    this.#slots += 1
    this.request()
  }

  file(filing: Filing): void {
    this.#filings.push(filing)
    this.#isFilingInOrder ||= filing.call.limits.orderKey !== null
    this.request()
    this.#host.pump()
  }

  /** Resolves when every ordered call that has arrived is stored, or has been given back. */
  whenFiled(): Promise<void> | undefined {
    return this.#isFilingInOrder ? new Promise((resolve) => this.#onFiled.push(resolve)) : undefined
  }

  /** Resolves when the store has been sent all that has come up so far. */
  whenSent(): Promise<void> | undefined {
    if (!this.isBusy) return undefined
    this.request()
    return new Promise((resolve) => this.#onSent.push(resolve))
  }

  end(end: ClaimEnd, isReview: boolean): void {
    if (isReview) this.#reviews -= 1
    this.#ends.push(end)
    this.request()
  }

  release(key: string, holder: string): void {
    this.#releases.push({ key, holder })
    this.request()
    if (this.waiting > 0) this.#becomeReady()
  }

  readonly request = (): void => {
    this.#isRequested = true
    if (this.isBusy || this.#isClosed) return
    this.isBusy = true
    this.#host.track(this.#run())
  }

  close(): void {
    this.#isClosed = true
    this.#cancelTimer?.()
  }

  #becomeReady(): void {
    this.#isReady = true
    this.#host.pump()
  }

  async #run(): Promise<void> {
    try {
      while (this.#isRequested) {
        await setImmediate()
        this.#isRequested = false
        this.#cancelTimer?.()
        const onSent = this.#onSent.splice(0)
        await this.#exchange(onSent.length > 0)
        for (const resolve of onSent) resolve()
        this.#isFilingInOrder = this.#filings.some(({ call }) => call.limits.orderKey !== null)
        if (!this.#isFilingInOrder) for (const resolve of this.#onFiled.splice(0)) resolve()
      }
    } finally {
      this.isBusy = false
    }
  }

  async #exchange(isFlushing: boolean): Promise<void> {
    const host = this.#host
    const isUp = host.link.isUp || (await host.link.check())
    const isTaking = host.isTaking(this.queue)
    const filings = this.#takeFilings(isFlushing || !isTaking ? most.entries : this.#countToFile())
    const slots = this.#slots
    const request: LineExchange = {
      queue: this.queue,
      token: `${this.#tokenPrefix}${this.#exchanges++}`,
      rules: host.rules(),
      leaseMs: host.leaseMs,
      releases: this.#releases.splice(0),
      ends: this.#ends.splice(0),
      entries: isUp ? filings.map(({ call, place }) => new FiledEntry(call, place, host.hasCopies())) : [],
      slots: isTaking ? slots : 0,
      reviews: isTaking ? most.reviews - this.#reviews : 0,
    }
    this.#slots = 0
    const askedAt = host.clock.now()
    const answer = isUp ? await this.#send(request) : null
    if (answer === null) this.#recover(request, filings, isUp)
    else this.#accept(answer, filings, askedAt)
    const isNeeded = this.#isReady || this.#filings.length > 0
    const spare = answer !== null && isNeeded ? 0 : this.#slots
    this.#slots -= spare
    host.returnSlots(this.queue, slots + spare)
  }

  /**
   * A call that arrives together with a slot need not be stored, which costs half as much. So while every exchange has
   * slots, the other calls wait for the next one. Half the slots are left to stored calls that can start, so that the
   * lines drain. An exchange without slots stores all calls, and a backlog of slow tasks still hides no key.
   */
  #countToFile(): number {
    const count = Math.ceil(this.#slots / (this.#isReady ? 2 : 1))
    const next = this.#filings.slice(0, count)
    const lines = new Set(next.map(({ place }) => (place.group === '' ? place.line : '')))
    // Calls of a group are always stored, and calls that share a line usually are.
    return lines.has('') || lines.size * 2 <= next.length ? most.entries : count
  }

  /** Calls that were revoked or given back meanwhile are left out. */
  #takeFilings(limit: number): readonly Filing[] {
    const waiting = this.#filings.filter(({ call }) => call.task.state === 'scheduled')
    let count = 0
    for (let bytes = 0; count < Math.min(waiting.length, limit) && bytes < lineTiming.bytes; count++)
      bytes += waiting[count]?.call.task.deliveries[0].body.byteLength ?? 0
    this.#filings = waiting.splice(count)
    for (const filing of waiting) this.#host.onSent(filing)
    return waiting
  }

  /** The claims of an answer that comes too late go back at once. Those of a lost answer expire. */
  async #send(request: LineExchange): Promise<LineAnswer | null> {
    const sent: Promise<LineAnswer>[] = []
    try {
      return await this.#host.link.call((store) => (sent[0] = store.exchangeCalls(request)))
    } catch {
      sent[0]?.then(({ claims }) => claims.forEach((claim) => this.#giveBack(claim))).catch(() => undefined)
      return null
    }
  }

  #giveBack({ id, holder, line }: LineClaim): void {
    for (const { key } of parseLine(line)) this.release(key, holder)
    this.end({ id, holder, outcome: 'returned' }, false)
  }

  #recover({ releases, ends }: LineExchange, filings: readonly Filing[], wasSent: boolean): void {
    this.#releases = [...releases, ...this.#releases]
    this.#ends = [...ends, ...this.#ends]
    const unsent = wasSent ? [] : this.#takeFilings(most.entries)
    const kept = [...filings, ...unsent].filter((filing) => this.#host.onNotStored(filing, wasSent))
    this.#filings = [...kept, ...this.#filings]
    this.#isReady = false
    this.#wakeAfter(pollMs.idle, false)
  }

  #accept(answer: LineAnswer, filings: readonly Filing[], askedAt: Instant): void {
    const host = this.#host
    const { claims, readyInMs, reviewInMs } = answer
    this.waiting = answer.waiting
    this.#isReady = readyInMs === 0 || (answer.waiting > 0 && this.#releases.length > 0)
    host.onWaiting()
    const directIds = new Set(claims.filter(({ message }) => message === null).map(({ id }) => id))
    const direct = new Map<string, Filing>()
    const refused = new Set(answer.refused?.map((at) => filings[at]))
    for (const filing of filings) {
      if (refused.has(filing)) host.onRefused(filing)
      else if (directIds.delete(filing.call.entryId)) direct.set(filing.call.entryId, filing)
      else host.onStored(filing, answer.now)
    }
    for (const claim of claims) {
      if (claim.line === '') this.#reviews += 1
      host.onClaim(claim, askedAt, direct.get(claim.id))
    }
    if (this.#filings.length > 0) this.request()
    if (!host.isTaking(this.queue)) return
    const untilReady = this.#isReady ? Infinity : (readyInMs ?? Infinity)
    const untilReview = this.#reviews < most.reviews ? (reviewInMs ?? Infinity) : Infinity
    // Nothing is claimed or at a gate, so the stored calls only wait for a distant time.
    const isAsleep = readyInMs === null && (reviewInMs ?? 0) > host.leaseMs
    const untilPoll = host.link.isWatched
      ? Infinity
      : answer.waiting > 0 && !this.#isReady && !isAsleep
        ? pollMs.waiting
        : pollMs.idle
    const delayMs = Math.min(untilReady, untilReview, untilPoll)
    if (delayMs === 0) this.request()
    else if (delayMs < Infinity) this.#wakeAfter(delayMs, delayMs === untilReady)
  }

  #wakeAfter(delayMs: number, isReady: boolean): void {
    if (this.#isClosed) return
    this.#cancelTimer = this.#host.clock.after(Math.ceil(delayMs), () => {
      if (isReady) this.#becomeReady()
      this.request()
    })
  }
}
