import { ListWatchers } from './list-watchers.ts'
import { transferScript } from './message-scripts.ts'
import type { RedisConsumer, Settlement } from './redis-consumer.ts'
import type { LinkOptions, RedisLink, ScriptSettings } from './redis-link.ts'
import { wakeList } from './turn-scripts.ts'

/** The request of the transfer script. */
interface Transfer {
  readonly epoch: string
  /** Deliveries are numbered from here. A tag is the session and that number, so it never names two deliveries. */
  readonly firstNumber: number
  readonly returned: readonly string[]
  /** The returned deliveries on which no work has started. Their return is not counted. */
  readonly unseen: readonly string[]
  /** The session neither holds nor awaits the turn at these queues any more. */
  readonly passed: readonly string[]
  readonly requests: readonly Request[]
}

interface Request {
  readonly queue: string
  readonly room: number
  readonly isOrdered: boolean
  readonly takesTurn: boolean
}

type Taken = readonly [hasMore: number, ...stepsAndEnvelopes: (number | Buffer[])[]]

/** With two batches under way, Redis prepares one while this process works through the other. */
const mostTransfers = 2
const mostPerBatch = 256
/** A smaller batch would cost more in round trips than the overlap saves. */
const leastPerSplitBatch = 64
/** Lua can pass only about 8,000 arguments to a command. */
const mostAcks = 4_000

/** Moves messages from lists to consumers, and settlements back. One script call does both, for all consumers. */
export class ListReader {
  /** In the order in which they are served. */
  readonly consumers: RedisConsumer[] = []
  /** Deliveries whose settlement Redis has not confirmed. */
  readonly held = new Set<string>()
  readonly #settings: ScriptSettings
  readonly #watchers: ListWatchers
  readonly #settled: Record<Settlement, string[]> = { ack: [], requeue: [], unseen: [] }
  /** The queues whose turn is asked for or held. Their returns are kept until it passes, so that they go back in order. */
  readonly #turns = new Map<string, [tag: string, how: Settlement][]>()
  readonly #passed = new Set<string>()
  readonly #transfers = new Set<Promise<void>>()
  #link: RedisLink | null = null
  #epoch = ''
  #nextNumber = 0
  #isScheduled = false

  constructor(settings: ScriptSettings, linkOptions: LinkOptions) {
    this.#settings = settings
    this.#watchers = new ListWatchers(linkOptions, (queue) => this.poll(queue))
  }

  /** The deliveries that were given back during a turn that has not passed. */
  get keptUnseen(): string[] {
    return [...this.#turns.values()].flat().flatMap(([tag, how]) => (how === 'unseen' ? [tag] : []))
  }

  attach(link: RedisLink, epoch: number): void {
    this.#link = link
    this.#epoch = String(epoch)
    this.poll()
  }

  detach(): void {
    this.#link = null
    this.#watchers.close()
  }

  add(consumer: RedisConsumer): void {
    this.consumers.push(consumer)
    if (this.#settings.queueOrder === 'sorted') this.consumers.sort((a, b) => (a.queue < b.queue ? -1 : 1))
  }

  remove(consumer: RedisConsumer): void {
    this.consumers.splice(this.consumers.indexOf(consumer), 1)
    if (!this.consumers.some(({ queue }) => queue === consumer.queue)) this.#watchers.close(consumer.queue)
    if (consumer.whenFiled !== undefined && !this.#turns.has(consumer.queue)) this.#passed.add(consumer.queue)
  }

  /** Looks for messages in one queue, or in all. */
  poll(queue?: string): void {
    for (const consumer of this.consumers)
      if (queue === undefined || consumer.queue === queue) consumer.mayHaveMessages = true
    this.#schedule()
  }

  settle(tag: string, how: Settlement, queue: string): void {
    const kept = how === 'ack' ? undefined : this.#turns.get(queue)
    if (kept === undefined) this.#settled[how].push(tag)
    else kept.push([tag, how])
    this.#schedule()
  }

  /** Sends the settlements so far, and waits for the batches under way. */
  async flush(): Promise<void> {
    await Promise.all(this.#transfers)
    while (this.#hasSettlements && this.#link?.isOpen === true) {
      const isLast = this.#settled.ack.length <= mostAcks
      await this.#start(this.#link, [])
      if (isLast) break
    }
    await Promise.all(this.#transfers)
  }

  get #hasSettlements(): boolean {
    const { ack, requeue, unseen } = this.#settled
    return ack.length + requeue.length + unseen.length + this.#passed.size > 0
  }

  get #sharedReserved(): number {
    return this.consumers.reduce((sum, { countFree, reserved }) => sum + (countFree ? reserved : 0), 0)
  }

  #roomOf({ room: own, prefetch, whenFiled, queue, countFree }: RedisConsumer): number {
    const room =
      countFree === undefined ? own : Math.max(0, Math.min(own, countFree() - this.#sharedReserved))
    if (whenFiled !== undefined) return this.#turns.has(queue) ? 0 : Math.min(room, mostPerBatch)
    // A batch that took the whole prefetch would leave no room for the second one.
    return Math.min(room, mostPerBatch, Math.max(leastPerSplitBatch, Math.ceil(prefetch / mostTransfers)))
  }

  /** With `mayHold`, Redis may have given this session the turn. */
  #endTurn(queue: string, mayHold: boolean): void {
    for (const [tag, how] of this.#turns.get(queue) ?? []) this.#settled[how].push(tag)
    this.#turns.delete(queue)
    if (!mayHold) return
    this.#passed.add(queue)
    this.#schedule()
  }

  #schedule(): void {
    if (this.#isScheduled) return
    this.#isScheduled = true
    setImmediate(this.#pump)
  }

  readonly #pump = (): void => {
    this.#isScheduled = false
    const link = this.#link
    if (link?.isOpen !== true) return
    while (this.#transfers.size < mostTransfers) {
      // A second batch is asked for only when the first has shown that the queue is long.
      const wanting = this.consumers.filter((each) => each.mayHaveMessages && this.#roomOf(each) > 0)
      if (wanting.length === 0 && !this.#hasSettlements) return
      void this.#start(link, wanting)
    }
  }

  #start(link: RedisLink, wanting: readonly RedisConsumer[]): Promise<void> {
    const transfer = this.#transfer(link, wanting).then(() => {
      this.#transfers.delete(transfer)
      this.#schedule()
    })
    this.#transfers.add(transfer)
    return transfer
  }

  async #transfer(link: RedisLink, wanting: readonly RedisConsumer[]): Promise<void> {
    const isStrict = this.#settings.queueOrder !== 'round_robin' && wanting.length > 0
    // In a strict order, a full consumer still holds back the later ones while its queue has messages.
    const consumers = isStrict
      ? this.consumers.filter((each) => wanting.includes(each) || (each.isActive && each.isWorkQueue))
      : wanting
    const requests = consumers.map((consumer): Request => {
      // An empty queue must not use up the room that a later one needs.
      const room = consumer.countFree && !wanting.includes(consumer) ? 0 : this.#roomOf(consumer)
      const takesTurn = room > 0 && consumer.whenFiled !== undefined
      if (takesTurn) this.#turns.set(consumer.queue, [])
      consumer.reserved += room
      consumer.mayHaveMessages &&= consumer.hasBacklog
      return { queue: consumer.queue, room, isOrdered: isStrict && consumer.isWorkQueue, takesTurn }
    })
    const { ack, requeue, unseen } = this.#settled
    const acked = ack.splice(0, mostAcks)
    const requeued = requeue.splice(0)
    const transfer: Transfer = {
      epoch: this.#epoch,
      firstNumber: this.#nextNumber,
      returned: requeued.concat(unseen),
      unseen: unseen.splice(0),
      passed: [...this.#passed],
      requests,
    }
    this.#passed.clear()
    for (const { room } of requests) this.#nextNumber += room
    const reply = await link
      .run<readonly [number, ...Taken[]] | null>(transferScript, [JSON.stringify(transfer), ...acked])
      .catch((error: unknown) => link.fail(error))
    for (const [at, consumer] of consumers.entries()) consumer.reserved -= requests[at]?.room ?? 0
    if (reply == null) {
      for (const queue of transfer.passed) this.#passed.add(queue)
      for (const { queue, takesTurn } of requests) if (takesTurn) this.#endTurn(queue, true)
    }
    if (reply === undefined) {
      // Settling twice does no harm, so the next connection repeats it.
      this.#settled.ack = acked.concat(this.#settled.ack)
      this.#settled.requeue = requeued.concat(this.#settled.requeue)
      this.#settled.unseen = transfer.unseen.concat(this.#settled.unseen)
      return
    }
    for (const tags of [acked, transfer.returned]) for (const tag of tags) this.held.delete(tag)
    if (reply === null) return link.close('the session has ended')
    const [now, ...taken] = reply
    let number = transfer.firstNumber
    for (const [at, consumer] of consumers.entries()) {
      const [hasMore, ...batches] = taken[at] as Taken
      number = this.#deliver(consumer, batches, number, now)
      if (consumer.countFree && batches.length > 0 && !isStrict) this.#serveLast(consumer)
      if (requests[at]?.takesTurn === true) this.#awaitFiling(consumer, batches.length > 0)
      consumer.hasBacklog = hasMore === 1 && batches.length > 0
      // A queue that a strict order held back is asked again by the next poll, or along with an earlier queue.
      if (hasMore === 1) consumer.mayHaveMessages = consumer.hasBacklog || requests[at]?.room === 0
      else if (consumer.isActive && link.isOpen) this.#watch(consumer, hasMore === 2)
    }
  }

  /** Queues that share their room take turns. */
  #serveLast(consumer: RedisConsumer): void {
    const at = this.consumers.indexOf(consumer)
    if (at >= 0) this.consumers.push(...this.consumers.splice(at, 1))
  }

  #awaitFiling(consumer: RedisConsumer, hasTurn: boolean): void {
    const filed = hasTurn ? consumer.whenFiled?.() : undefined
    const end = (): void => this.#endTurn(consumer.queue, hasTurn || !consumer.isActive)
    if (filed === undefined) end()
    else void filed.then(end)
  }

  #watch({ queue, steps }: RedisConsumer, awaitsTurn: boolean): void {
    const { keyPrefix, separator, session } = this.#settings
    if (awaitsTurn) return this.#watchers.watch(queue, wakeList(keyPrefix, session, queue))
    for (const step of steps)
      this.#watchers.watch(queue, keyPrefix + queue + (step === 0 ? '' : separator + step))
  }

  /** Returns the next number. */
  #deliver(
    consumer: RedisConsumer,
    batches: (number | Buffer[])[],
    firstNumber: number,
    now: number,
  ): number {
    const { session } = this.#settings
    let number = firstNumber
    for (let at = 0; at < batches.length; at += 2) {
      consumer.steps.add(batches[at] as number)
      for (const envelope of (batches[at + 1] as Buffer[]).toReversed()) {
        const tag = `${session}:${number++}`
        this.held.add(tag)
        if (consumer.isActive) consumer.receive(tag, envelope, now)
        else this.settle(tag, 'unseen', consumer.queue)
      }
    }
    return number
  }
}
