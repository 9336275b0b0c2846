import type { Clock, Delivery, EngineEvent, Instant } from '@celeriac/core'

/** A delivery on the event queue of a partition. */
export interface DeliveryItem {
  readonly kind: 'delivery'
  readonly partition: number
  readonly delivery: Delivery
  /** Which subscription of the partition it came by; see `Ownership.termOf`. */
  readonly term: number
}

/** An event that the engine sends itself: a wake, a confirm, what a loaded run is owed. */
export interface EventItem {
  readonly kind: 'event'
  readonly runId: string
  readonly event: EngineEvent
  /** With a partition, a run that is not in memory is loaded for the event. */
  readonly partition?: number | undefined
  /** The depth of a child run, which may be loaded although memory is full of its ancestors. */
  readonly depth?: number | undefined
}

/** A worker runs an attempt of the run that is not in flight any more, unless something that waits here says otherwise. */
export interface StrayItem {
  readonly kind: 'stray'
  readonly runId: string
  readonly attemptId: string
}

/** An item that waits for the engine, with the time of its arrival. */
export type InboxItem = (DeliveryItem | EventItem | StrayItem) & { readonly receivedAt: Instant }

/**
 * What the engine has received and not committed yet: waiting, in the batch in progress, or put off because the database
 * or the broker could not be reached.
 */
export class Inbox {
  readonly #clock: Clock
  readonly #onWaiting: () => void
  readonly #waiting: InboxItem[] = []
  #inProgress: readonly InboxItem[] = []
  /** Each item that is put off maps to the function that cancels its timer. */
  readonly #putOff = new Map<InboxItem, () => void>()

  /** `onWaiting` is called whenever there is a new item for a batch. */
  constructor(clock: Clock, onWaiting: () => void = () => {}) {
    this.#onWaiting = onWaiting
    this.#clock = clock
  }

  /** How many items wait for a batch. */
  get size(): number {
    return this.#waiting.length
  }

  /** Whether an item waits, or a batch is in progress. */
  get isBusy(): boolean {
    return this.#waiting.length + this.#inProgress.length > 0
  }

  /** When the oldest uncommitted item arrived, or null if there is none. */
  get oldestAt(): Instant | null {
    let oldest: Instant | null = null
    for (const items of [this.#waiting, this.#inProgress, this.#putOff.keys()])
      for (const { receivedAt } of items) if (oldest === null || receivedAt < oldest) oldest = receivedAt
    return oldest
  }

  /** When the next item arrived. Unlike `oldestAt` this costs nothing, but overlooks items that were put off. */
  get nextAt(): Instant | null {
    return this.#waiting[0]?.receivedAt ?? null
  }

  /** Whether an item is put off, so that later ones may overtake it. */
  get hasPutOff(): boolean {
    return this.#putOff.size > 0
  }

  /**
   * Requeues the deliveries of subscriptions that have ended, without waiting for the batch in progress. Their items stay
   * here, and a batch drops them. If it has applied one already, the next owner gets a duplicate.
   */
  requeueEnded(termOf: (partition: number) => number): void {
    for (const items of [this.#inProgress, this.#waiting, this.#putOff.keys()])
      for (const item of items)
        if (item.kind === 'delivery' && item.term !== termOf(item.partition)) item.delivery.requeue()
  }

  add(item: DeliveryItem | EventItem | StrayItem): void {
    // The item is not copied, because a spread of several kinds of objects is slow and thousands come each second.
    this.#waiting.push(Object.assign(item, { receivedAt: this.#clock.now() }))
    this.#onWaiting()
  }

  send(runId: string, event: EngineEvent, partition?: number): void {
    this.add({ kind: 'event', runId, event, partition })
  }

  /** Takes the next batch, which counts as in progress until `settle`. */
  take(limit: number): InboxItem[] {
    const items = this.#waiting.splice(0, limit)
    this.#inProgress = items
    return items
  }

  /** Returns the end of the batch in progress to the head of the line. */
  putBack(items: readonly InboxItem[]): void {
    this.#waiting.unshift(...items)
  }

  /** The batch in progress is committed, given back or put off. */
  settle(): void {
    this.#inProgress = []
  }

  /** The item waits again after this time; `onDue` is called then. */
  putOff(item: InboxItem, delayMs: number, onDue = this.#onWaiting): void {
    const cancel = this.#clock.after(delayMs, () => {
      this.#putOff.delete(item)
      this.#waiting.push(item)
      onDue()
    })
    this.#putOff.set(item, cancel)
  }

  /** Puts the item back without asking for a batch. */
  hold(item: InboxItem): void {
    this.#waiting.push(item)
  }

  /** Takes everything that waits or is put off. */
  empty(): readonly InboxItem[] {
    for (const [item, cancel] of this.#putOff) {
      cancel()
      this.#waiting.push(item)
    }
    this.#putOff.clear()
    return this.#waiting.splice(0)
  }
}
