import type { ExtraSlotsHost, PlainTask } from '@celeriac/queue/worker'

const reviewMs = 1_000
/** Giving a call back moves it to the end of its queue, so this many further ordinary calls may stay. */
const toleratedSurplus = 16

/**
 * The part of a queue's prefetch count that is for coroutines. A fixed part would be filled with ordinary calls, which other
 * workers could run. It therefore grows while coroutines arrive, and ends when they stop or ordinary calls pile up.
 * A new count applies to later deliveries only, so calls that are running take nothing from it.
 */
export class AsyncPrefetch {
  count = 0
  readonly #queue: string
  readonly #host: ExtraSlotsHost
  readonly #most: number
  readonly #isFull: () => boolean
  readonly #ordinary = new Set<PlainTask>()
  readonly #surplus = new Set<PlainTask>()
  #adjusted: Promise<unknown> = Promise.resolve()
  #sinceChange = 0
  #sinceReview = 0
  #isWatching = false

  constructor(queue: string, host: ExtraSlotsHost, most: number, isFull: () => boolean) {
    this.#queue = queue
    this.#host = host
    this.#most = most
    this.#isFull = isFull
  }

  /** The ordinary calls of the queue that wait in this worker, from the oldest on. */
  listOrdinary(): ReadonlySet<PlainTask> {
    for (const task of this.#ordinary) if (!task.isWaiting) this.#ordinary.delete(task)
    return this.#ordinary
  }

  noteCoroutine(): void {
    this.#sinceChange += 1
    this.#sinceReview += 1
    this.growIfUsed()
  }

  noteOrdinary(task: PlainTask, isLimited: boolean): void {
    const share = this.#host.findPrefetch(this.#queue)
    if (this.#ordinary.add(task).size <= share || this.listOrdinary().size <= share) return
    if (this.count > 0) this.#change(0)
    // A limited call keeps its place, which may be that of an order.
    if (!isLimited && this.#ordinary.size > 2 * share + toleratedSurplus) this.#returnSurplus(task)
  }

  noteLeft(task: PlainTask): void {
    this.#ordinary.delete(task)
    this.growIfUsed()
  }

  growIfUsed(): void {
    if (this.#sinceChange < Math.max(1, this.count) || this.count >= this.#most || this.#isFull()) return
    if (this.listOrdinary().size >= this.#host.findPrefetch(this.#queue)) return
    this.#change(Math.min(this.#most, Math.max(2, this.count * 2)))
    this.#watch()
  }

  /** The call is given back once it has its place in the line, and the old count brings no more. */
  #returnSurplus(task: PlainTask): void {
    if (this.#surplus.add(task).size > 1) return
    void this.#adjusted.then(() => {
      this.#host.giveBack((each) => each.state === 'reserved' && this.#surplus.has(each))
      this.#surplus.clear()
    })
  }

  #change(count: number): void {
    this.count = count
    this.#sinceChange = 0
    this.#adjusted = this.#host.adjust()
  }

  #watch(): void {
    if (this.#isWatching) return
    this.#isWatching = true
    this.#sinceReview = 0
    setTimeout(() => {
      this.#isWatching = false
      if (this.#sinceReview < this.count / 4 && !this.#isFull()) this.#change(this.#sinceReview)
      if (this.count > 0) this.#watch()
    }, reviewMs).unref()
  }
}
