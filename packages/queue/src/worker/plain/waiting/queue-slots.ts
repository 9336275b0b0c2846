import type { TaskCall } from '@celeriac/celery'
import type { ConsumeOptions, Delivery, QueueSpec } from '@celeriac/core'
import type { Limiter } from '../../../limits/limiter.ts'
import { StoredCall } from '../../../limits/stored-call.ts'
import { isSharedBackend } from '../../../result/revocation-records.ts'
import { DeliveryRenewal, isRejectedCopy } from '../../delivery/delivery-renewal.ts'
import { markIfReturned } from '../../delivery/holding-queue.ts'
import type { Room } from '../../delivery/paced-consumer.ts'
import { PrefetchRenewal } from '../../delivery/prefetch-renewal.ts'
import { SlotConsumer } from '../../delivery/slot-consumer.ts'
import type { WorkerNode } from '../../node/worker-node.ts'
import { countsAtStart } from '../crash-counter.ts'
import type { PlainTask } from '../plain-task.ts'
import type { PlainTasksOptions } from '../plain-tasks-options.ts'

/** Shares a worker's slots between its queues, which may be paused or have a concurrency of their own, and its limiter. */
export abstract class QueueSlots<
  Options extends WorkerNode & PlainTasksOptions & { readonly concurrency: number },
> extends SlotConsumer<TaskCall, PlainTask, Options> {
  abstract readonly limiter: Limiter | undefined
  readonly #capped = new Map(
    Object.entries(this.options.queueConcurrency ?? {}).map(([queue, limit]) => [queue, { limit, busy: 0 }]),
  )
  readonly #pausedQueues = new Set<string>()
  /** A paused queue that would delete itself keeps a consumer. AMQP's smallest prefetch is one, which waits here unread. */
  readonly #unread = new Set<Delivery>()
  readonly #renewal = new PrefetchRenewal(this.options, {
    findSpec: (queue) => this.#findSpec(queue),
    listWaiting: (queue) => [
      ...this.held
        .all()
        .filter((task) => task.isWaiting && task.queue === queue)
        // A limited call that is not reserved is on its way into the store, or keeps its order while that is unreachable.
        .filter(({ name, state }) => state === 'reserved' || this.options.app.limits?.has(name) !== true)
        // Calls from the limit store have `giveBack`, and no timeout.
        .flatMap(({ deliveries }) =>
          deliveries.some((each) => each.giveBack !== undefined) ? [] : deliveries,
        ),
      ...this.listUnread(queue),
    ],
    mindsRedelivery: (delivery) => {
      const { app, quarantine, countsCrashes } = this.options
      const name = delivery.headers?.['task']
      if (countsCrashes === true && !countsAtStart(delivery, app)) return true
      if (typeof name !== 'string' || (quarantine !== undefined && !isSharedBackend(app.backend))) return true
      return app.tasks.find(name)?.options.rejectOnWorkerLost === true
    },
    release: (deliveries) => {
      for (const delivery of deliveries) this.#unread.delete(delivery)
      for (const task of this.held.all()) if (deliveries.has(task.deliveries[0])) this.held.release(task)
    },
    keep: (delivery) => this.onDelivery(delivery),
    track: (work) => this.track(work),
  })
  protected readonly running = new DeliveryRenewal(this.options, {
    listRunning: () => this.held.all('active'),
    onRenewed: () => {
      this.#hasRenewed ||= this.options.prefetchMultiplier === 1
      return this.adjusted()
    },
    track: (work) => this.track(work),
  })
  /** The worker must not fetch ahead, and the broker's prefetch count misses some of its running calls. */
  #hasRenewed = false
  #isLimitersTurn = false
  protected readonly extra = this.options.createExtraSlots?.({
    reserve: (task) => this.held.reserveElsewhere(task),
    hasRoom: (queue) => this.#hasRoom(queue),
    findPrefetch: (queue) => this.#countSlots(queue) * (this.options.prefetchMultiplier ?? 4),
    lend: (isChosen) => this.#lend((queue) => isChosen(queue) && this.#hasRoom(queue)),
    start: (task) => {
      this.held.withdraw(task)
      task.state = 'active'
      this.occupy(task)
    },
    giveBack: (isMeant) => this.giveBackWaiting(isMeant),
    pump: () => this.pump(),
    adjust: () => this.adjusted(),
  })
  protected override readonly countFree =
    this.options.prefetches === false
      ? (): number => this.concurrency - this.busy - this.lent - this.held.reserved
      : undefined

  override get busy(): number {
    return this.executing.size - (this.extra?.running.size ?? 0)
  }

  get startable(): number {
    return this.limiter?.startable ?? 0
  }

  /** A paused queue needs no consumer. */
  override get isConsuming(): boolean {
    return [...this.subscriptions].every(([queue, { isActive }]) => isActive || this.#pausedQueues.has(queue))
  }

  /** Starts no task of a paused queue, and gives back those that wait. It may be called before the queue is added. */
  async setPaused(queue: string, isPaused: boolean): Promise<void> {
    if (isPaused === this.#pausedQueues.has(queue)) return
    if (isPaused) this.#pausedQueues.add(queue)
    else this.#pausedQueues.delete(queue)
    const adjusted = this.adjusted()
    if (isPaused) this.giveBackWaiting((task) => task.queue === queue)
    else for (const delivery of this.#takeUnread(queue)) this.onDelivery(delivery)
    this.limiter?.poll()
    await adjusted
  }

  /** Lists the deliveries that wait here for the end of a pause. */
  listUnread(queue?: string): readonly Delivery[] {
    return [...this.#unread].filter((delivery) => queue === undefined || delivery.queue === queue)
  }

  override async cancel(queue: string): Promise<void> {
    await super.cancel(queue)
    for (const delivery of this.#takeUnread(queue)) this.giveBack(delivery, false)
  }

  override async stopTaking(): Promise<void> {
    this.#renewal.stop()
    await Promise.all([super.stopTaking(), this.limiter?.stopTaking()])
    for (const delivery of this.#takeUnread()) this.giveBack(delivery, false)
  }

  protected override async consume(queue: string): Promise<void> {
    await super.consume(queue)
    const declaredMs = this.#findSpec(queue)?.arguments?.['x-consumer-timeout']
    this.onTimeout(queue, typeof declaredMs === 'number' ? declaredMs : undefined)
  }

  protected override onTimeout(queue: string, timeoutMs: number | undefined): void {
    if (this.isStopping) return
    this.#renewal.watch(queue, timeoutMs)
    this.running.watch(queue, timeoutMs)
  }

  protected override onLost(queue: string): void {
    super.onLost(queue)
    for (const task of this.options.cancelsOnLoss === true ? this.held.all('active') : []) {
      // The broker does not hold a call from the limit store.
      if (task.queue !== queue || task.isAcknowledged || StoredCall.of(task.deliveries[0])) continue
      task.isCancelled = true
      task.handBack()
    }
    for (const delivery of this.#takeUnread(queue)) this.giveBack(delivery, true)
  }

  protected isServing(queue: string): boolean {
    return this.isTaking && this.subscriptions.has(queue) && !this.#pausedQueues.has(queue)
  }

  protected room(queue: string): Room {
    if (this.#pausedQueues.has(queue))
      return this.#needsConsumer(queue) ? { kind: 'steady', prefetch: 1 } : null
    const slots = this.#countSlots(queue)
    if (this.#hasRenewed && !this.#needsConsumer(queue)) {
      const held = this.held.all().filter((task) => task.queue === queue && !this.extra?.running.has(task))
      const free = slots - held.length
      return free > 0 ? { kind: 'exact', prefetch: free } : null
    }
    const awaitingKeys = this.options.app.settler?.keys.countSlow(queue) ?? 0
    const extra = (this.extra?.findPrefetch(queue) ?? 0) + awaitingKeys
    return { kind: 'steady', prefetch: slots * (this.options.prefetchMultiplier ?? 4) + extra }
  }

  protected override orderIntake(queue: string): ConsumeOptions['whenFiled'] {
    return this.limiter?.orderIntake(queue)
  }

  protected override onDelivery(delivery: Delivery): void {
    if (isRejectedCopy(delivery)) return delivery.reject()
    markIfReturned(delivery)
    const isPaused = this.#pausedQueues.has(delivery.queue)
    if (!this.isTaking || (isPaused && !this.#needsConsumer(delivery.queue))) this.giveBack(delivery, false)
    else if (isPaused) this.#unread.add(delivery)
    else if (this.limiter?.intercept(delivery) !== true) this.receive(delivery)
  }

  /** Reads a delivery from the broker, or one that the limiter has claimed. */
  protected receive(delivery: Delivery): void {
    super.onDelivery(delivery)
  }

  protected override reserve(task: PlainTask): void {
    if (this.extra?.reserve(task) === true) this.pump()
    else super.reserve(task)
  }

  protected override fillAnySlot(): boolean {
    return super.fillAnySlot() || this.extra?.fill() === true
  }

  /** Limited tasks and the others get free slots in turn, so that neither starves. */
  protected override fillSlot(): boolean {
    const hasRoom = this.#hasRoom
    this.#isLimitersTurn = !this.#isLimitersTurn
    if (!this.#isLimitersTurn && super.fillSlot(hasRoom)) return true
    if (this.#lend(this.#takesOrdinarySlots) === null) return super.fillSlot(hasRoom)
    this.#isLimitersTurn = true
    this.lent += 1
    return true
  }

  protected returnSlots(queue: string, count: number): void {
    this.lent -= count - (this.extra?.takeBack(queue, count) ?? 0)
    this.#count(queue, -count)
    this.pump()
  }

  protected override occupy(task: PlainTask): void {
    this.#count(task.queue, 1)
    this.extra?.occupy(task)
    super.occupy(task)
  }

  protected override ended(task: PlainTask): void {
    super.ended(task)
    if (!this.#hasRenewed) return
    this.#hasRenewed = this.held.all('active').some((each) => this.running.isRenewed(each))
    void this.adjusted()
  }

  protected override free(task: PlainTask): void {
    if (this.#capped.size > 0 && this.executing.get(task) !== undefined) this.#count(task.queue, -1)
    this.extra?.free(task)
    super.free(task)
    if (this.countFree) for (const subscription of this.subscriptions.values()) subscription.wake()
  }

  /** Only a suspect of a crash takes a slot that is not free. */
  protected isOverbooked(queue: string): boolean {
    const { busy = 0, limit = Infinity } = this.#capped.get(queue) ?? {}
    return this.busy > this.concurrency || busy > limit
  }

  /** The limiter may have claimed an ordinary call for an extra slot. */
  protected lacksSlot(task: PlainTask): boolean {
    return this.extra?.running.has(task) === false && this.busy > this.concurrency
  }

  #countSlots(queue: string): number {
    return Math.min(this.concurrency, this.#capped.get(queue)?.limit ?? Infinity)
  }

  #lend(hasRoom: (queue: string) => boolean): string | null {
    const queue = this.limiter?.takeSlot(hasRoom) ?? null
    if (queue !== null) this.#count(queue, 1)
    return queue
  }

  readonly #takesOrdinarySlots = (queue: string): boolean =>
    this.#hasRoom(queue) && this.extra?.lendsTo(queue) !== true

  #findSpec(queue: string): QueueSpec | undefined {
    return this.options.app.queueDeclarations?.get(queue)?.queues?.[0]
  }

  #needsConsumer(queue: string): boolean {
    const spec = this.#findSpec(queue)
    return spec?.isAutoDelete === true || (spec?.expiresMs ?? spec?.arguments?.['x-expires']) !== undefined
  }

  #takeUnread(queue?: string): readonly Delivery[] {
    const deliveries = this.listUnread(queue)
    for (const delivery of deliveries) this.#unread.delete(delivery)
    return deliveries
  }

  readonly #hasRoom = (queue: string): boolean => {
    const slots = this.#capped.size > 0 ? this.#capped.get(queue) : undefined
    return slots === undefined || slots.busy < slots.limit
  }

  #count(queue: string, count: number): void {
    const slots = this.#capped.size > 0 ? this.#capped.get(queue) : undefined
    if (slots !== undefined) slots.busy += count
  }
}
