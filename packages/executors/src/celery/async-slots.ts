import type { ExtraSlots, ExtraSlotsHost, PlainTask } from '@celeriac/queue/worker'
import { AsyncPrefetch } from './async-prefetch.ts'

export interface AsyncSlotsOptions {
  readonly size: number
  readonly asyncTasks: ReadonlySet<string>
  readonly isLimited: (task: string) => boolean
}

/** A queue counts as mixed for this long after a limited ordinary call has come from it or from its limit store. */
const mixedMs = 5_000

/**
 * The slots of `async def` calls, which are separate from those of `-c`.
 * The limit store hands out the calls of a queue whatever their task, and only for a slot that is free. It gets these slots
 * unless limited ordinary calls come from that queue too. An ordinary call that it hands out for one of them goes back.
 */
export class AsyncSlots implements ExtraSlots {
  readonly running = new Set<PlainTask>()
  readonly #host: ExtraSlotsHost
  readonly #options: AsyncSlotsOptions
  readonly #hasLimitedTasks: boolean
  /** Each queue has a line, and the queue that was last served comes last. */
  readonly #lines = new Map<string, PlainTask[]>()
  readonly #prefetches = new Map<string, AsyncPrefetch>()
  readonly #lent = new Map<string, number>()
  readonly #mixed = new Map<string, NodeJS.Timeout>()
  #lentCount = 0
  #isLimitersTurn = false

  constructor(host: ExtraSlotsHost, options: AsyncSlotsOptions) {
    this.#host = host
    this.#options = options
    this.#hasLimitedTasks = [...options.asyncTasks].some(options.isLimited)
  }

  noteDue(task: PlainTask): void {
    const { asyncTasks, isLimited } = this.#options
    const prefetch = this.#prefetchOf(task.queue)
    if (asyncTasks.has(task.name)) return prefetch.noteCoroutine()
    prefetch.noteOrdinary(task, isLimited(task.name))
    if (!this.#hasLimitedTasks || !isLimited(task.name)) return
    if (this.#mixed.get(task.queue)?.refresh() === undefined) this.#markMixed(task.queue)
  }

  reserve(task: PlainTask): boolean {
    if (!this.#options.asyncTasks.has(task.name)) return false
    this.#host.reserve(task)
    if (this.#lines.get(task.queue)?.push(task) === undefined) this.#lines.set(task.queue, [task])
    return true
  }

  fill(): boolean {
    if (this.running.size + this.#lentCount >= this.#options.size) return false
    this.#isLimitersTurn = !this.#isLimitersTurn
    return this.#isLimitersTurn ? this.#lend() || this.#startNext() : this.#startNext() || this.#lend()
  }

  /** A coroutine that the limiter has started with an ordinary slot keeps that if there is no other. */
  occupy(task: PlainTask): void {
    if (!this.#options.asyncTasks.has(task.name)) this.#prefetches.get(task.queue)?.noteLeft(task)
    else if (!this.#isFull()) this.running.add(task)
  }

  free(task: PlainTask): void {
    if (this.running.delete(task)) for (const prefetch of this.#prefetches.values()) prefetch.growIfUsed()
  }

  readonly lendsTo = (queue: string): boolean => this.#hasLimitedTasks && !this.#mixed.has(queue)

  takeBack(queue: string, count: number): number {
    const lent = this.#lent.get(queue) ?? 0
    const own = Math.min(lent, count)
    this.#lent.set(queue, lent - own)
    this.#lentCount -= own
    return own
  }

  findPrefetch(queue: string): number {
    return this.#prefetches.get(queue)?.count ?? 0
  }

  readonly #isFull = (): boolean => this.running.size >= this.#options.size

  #startNext(): boolean {
    for (const [queue, line] of this.#lines) {
      if (!this.#host.hasRoom(queue)) continue
      let task = line.shift()
      // A call that was revoked or given back stays in its line.
      while (task !== undefined && task.state !== 'reserved') task = line.shift()
      this.#lines.delete(queue)
      if (task === undefined) continue
      if (line.length > 0) this.#lines.set(queue, line)
      this.#host.start(task)
      return true
    }
    return false
  }

  #lend(): boolean {
    const queue = this.#hasLimitedTasks ? this.#host.lend(this.lendsTo) : null
    if (queue === null) return false
    this.#lent.set(queue, (this.#lent.get(queue) ?? 0) + 1)
    this.#lentCount += 1
    return true
  }

  #markMixed(queue: string): void {
    const review = (): void => {
      const waiting = [...this.#prefetchOf(queue).listOrdinary()]
      if (waiting.some(({ name }) => this.#options.isLimited(name))) return this.#markMixed(queue)
      this.#mixed.delete(queue)
      this.#host.pump()
    }
    this.#mixed.set(queue, setTimeout(review, mixedMs).unref())
  }

  #prefetchOf(queue: string): AsyncPrefetch {
    let prefetch = this.#prefetches.get(queue)
    if (prefetch === undefined) {
      prefetch = new AsyncPrefetch(queue, this.#host, this.#options.size, this.#isFull)
      this.#prefetches.set(queue, prefetch)
    }
    return prefetch
  }
}
