import type { TaskCall } from '@celeriac/celery'
import type { ConsumeOptions, Delivery } from '@celeriac/core'
import type { Limiter } from '../../limits/limiter.ts'
import type { Room } from '../delivery/paced-consumer.ts'
import { SlotConsumer } from '../delivery/slot-consumer.ts'
import type { ConsumerOptions } from '../delivery/task-consumer.ts'
import type { PlainTask } from './plain-task.ts'
import type { PlainTasksOptions } from './plain-tasks-options.ts'

/** Shares a worker's slots between its queues, which may be paused or have a concurrency of their own, and its limiter. */
export abstract class QueueSlots<
  Options extends ConsumerOptions & PlainTasksOptions & { readonly concurrency: number },
> extends SlotConsumer<TaskCall, PlainTask, Options> {
  abstract readonly limiter: Limiter | undefined
  readonly #capped = new Map(
    Object.entries(this.options.queueConcurrency ?? {}).map(([queue, limit]) => [queue, { limit, busy: 0 }]),
  )
  readonly #pausedQueues = new Set<string>()
  #isLimitersTurn = false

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
    this.limiter?.poll()
    await adjusted
  }

  override async stopTaking(): Promise<void> {
    await Promise.all([super.stopTaking(), this.limiter?.stopTaking()])
  }

  protected isServing(queue: string): boolean {
    return this.isTaking && this.subscriptions.has(queue) && !this.#pausedQueues.has(queue)
  }

  protected room(queue: string): Room {
    if (this.#pausedQueues.has(queue)) return null
    const slots = Math.min(this.concurrency, this.#capped.get(queue)?.limit ?? Infinity)
    return { kind: 'steady', prefetch: slots * (this.options.prefetchMultiplier ?? 4) }
  }

  protected override orderIntake(queue: string): ConsumeOptions['whenFiled'] {
    return this.limiter?.orderIntake(queue)
  }

  protected override onDelivery(delivery: Delivery): void {
    if (!this.isTaking || this.#pausedQueues.has(delivery.queue)) this.giveBack(delivery, false)
    else if (this.limiter?.intercept(delivery) !== true) this.receive(delivery)
  }

  /** Reads a delivery from the broker, or one that the limiter has claimed. */
  protected receive(delivery: Delivery): void {
    super.onDelivery(delivery)
  }

  /** Limited tasks and the others get free slots in turn, so that neither starves. */
  protected override fillSlot(): boolean {
    const hasRoom = this.#hasRoom
    this.#isLimitersTurn = !this.#isLimitersTurn
    if (!this.#isLimitersTurn && super.fillSlot(hasRoom)) return true
    const queue = this.limiter?.takeSlot(hasRoom) ?? null
    if (queue === null) return super.fillSlot(hasRoom)
    this.#isLimitersTurn = true
    this.lent += 1
    this.#count(queue, 1)
    return true
  }

  protected returnSlots(queue: string, count: number): void {
    this.lent -= count
    this.#count(queue, -count)
    this.pump()
  }

  protected override occupy(task: PlainTask): void {
    this.#count(task.queue, 1)
    super.occupy(task)
  }

  protected override free(task: PlainTask): void {
    if (this.#capped.size > 0 && this.executing.get(task) !== undefined) this.#count(task.queue, -1)
    super.free(task)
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
