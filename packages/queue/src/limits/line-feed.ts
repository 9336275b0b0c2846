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
  isStopping(): boolean
  findCrowdedLines(waiting: readonly Filing[]): ReadonlySet<string>
  /** The call may wait in the worker for a slot. */
  onReserved(filing: Filing): void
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

/** Calls of a group, and those that wait for a review, meet their rivals only in the store. */
const needsStore = ({ place }: Filing): boolean => place.group !== '' || place.line === ''

/** After a long outage all leases have run out, so the running calls get this long to take theirs again. */
const renewalGraceMs = 10_000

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
  /** The lines whose calls were stored although a slot was free. */
  #stoppedLines = new Set<string>()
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
    return (
      this.#slots < wanted &&
      this.#host.link.isUp &&
      this.#graceLeftMs <= 0 &&
      this.#host.isTaking(this.queue)
    )
  }

  get #graceLeftMs(): number {
    const { link, leaseMs, clock } = this.#host
    const { endedAt, ms } = link.outage
    return ms < leaseMs / 2 ? 0 : endedAt + Math.min(renewalGraceMs, leaseMs / 6) - clock.now()
  }

  takeSlot(): void {
    this.#slots += 1
    this.request()
  }

  file(filing: Filing): void {
    this.#filings.push(filing)
    if (!needsStore(filing)) this.#host.onReserved(filing)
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
        await this.#exchange()
        for (const resolve of onSent) resolve()
        this.#isFilingInOrder = this.#filings.some(({ call }) => call.limits.orderKey !== null)
        if (!this.#isFilingInOrder) for (const resolve of this.#onFiled.splice(0)) resolve()
      }
    } finally {
      this.isBusy = false
    }
  }

  async #exchange(): Promise<void> {
    const host = this.#host
    const wasUp = host.link.isUp
    const isUp = wasUp || (await host.link.check())
    // It has asked for no slots while the store was unreachable.
    if (isUp && !wasUp) host.pump()
    const isTaking = host.isTaking(this.queue)
    if (isUp && this.#graceLeftMs > 0 && !host.isStopping()) return this.#waitForGrace()
    // Calls of a queue that is no longer served would never get a slot. A worker that stops gives them back instead.
    const filings = this.#takeFilings(isTaking || host.isStopping() ? this.#chooseFilings() : undefined)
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
    else this.#accept(answer, request, filings, askedAt)
    const isNeeded = this.#isReady || this.#filings.length > 0
    const spare = answer !== null && isNeeded ? 0 : this.#slots
    this.#slots -= spare
    host.returnSlots(this.queue, slots + spare)
  }

  #waitForGrace(): void {
    const slots = this.#slots
    this.#slots = 0
    this.#host.returnSlots(this.queue, slots)
    this.#wakeAfter(this.#graceLeftMs, false)
  }

  /**
   * A call that lacks only a slot is backlog, so it stays with the broker, and is sent along with its slot. It then need not
   * be stored, which also costs half as much. Half the slots are left to stored calls that can start, so that the lines drain.
   */
  #chooseFilings(): (filing: Filing) => boolean {
    const crowded = this.#host.findCrowdedLines(this.#filings.filter(({ call }) => call.task.isWaiting))
    let slots = Math.ceil(this.#slots / (this.#isReady ? 2 : 1))
    return (filing) => {
      const { line } = filing.place
      return needsStore(filing) || crowded.has(line) || this.#stoppedLines.has(line) || slots-- > 0
    }
  }

  /** Calls that were revoked or given back meanwhile are left out. */
  #takeFilings(isChosen: (filing: Filing) => boolean = () => true): readonly Filing[] {
    const [taken, left]: [Filing[], Filing[]] = [[], []]
    let bytes = 0
    for (const filing of this.#filings.filter(({ call }) => call.task.isWaiting)) {
      const isTaken = taken.length < most.entries && bytes < lineTiming.bytes && isChosen(filing)
      if (isTaken) bytes += filing.call.task.deliveries[0].body.byteLength
      ;(isTaken ? taken : left).push(filing)
    }
    this.#filings = left
    for (const filing of taken) this.#host.onSent(filing)
    return taken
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
    const unsent = wasSent ? [] : this.#takeFilings()
    const kept = [...filings, ...unsent].filter((filing) => this.#host.onNotStored(filing, wasSent))
    this.#filings = [...kept, ...this.#filings]
    this.#isReady = false
    this.#wakeAfter(pollMs.idle, false)
  }

  #accept(answer: LineAnswer, { slots }: LineExchange, filings: readonly Filing[], askedAt: Instant): void {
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
    if (slots > 0) {
      const started = new Set(claims.map(({ id }) => id))
      const stopped = claims.length < slots ? filings.filter(({ call }) => !started.has(call.entryId)) : []
      this.#stoppedLines = new Set(stopped.map(({ place }) => place.line))
    }
    for (const claim of claims) {
      if (claim.line === '') this.#reviews += 1
      host.onClaim(claim, askedAt, direct.get(claim.id))
    }
    // More calls may have to be stored than one exchange carries.
    if (this.#filings.length > 0 && filings.length > claims.length) this.request()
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
