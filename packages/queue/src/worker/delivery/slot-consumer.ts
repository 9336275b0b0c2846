import type { Delivery } from '@celeriac/core'
import { ChurnMap } from '@celeriac/runtime'
import type { ReceivedTask } from './received-task.ts'
import type { Reservations } from './reservations.ts'
import { TaskConsumer, type ConsumerOptions } from './task-consumer.ts'

/**
 * A consumer whose tasks wait for a slot: reserved (first in, first out) ─▶ active (at most `concurrency`) ─▶ ended.
 * - A task that waits costs nothing to give back. When its subscription is lost it is dropped, because the broker will have
 *   delivered it elsewhere by the time it could start. An active task goes on and is answered on the new connection.
 * - A slot is free as soon as the execution has ended. The task is held until its deliveries are settled.
 */
export abstract class SlotConsumer<
  Call,
  Task extends ReceivedTask,
  Options extends ConsumerOptions & { readonly concurrency: number },
> extends TaskConsumer<Call, Options> {
  abstract readonly held: Reservations<Task, unknown>
  /** How many tasks of each name have ended here. */
  readonly totals = new Map<string, number>()
  protected concurrency: number = this.options.concurrency
  /** The busy slots are these tasks. A count beside them could drift. */
  protected readonly executing = new ChurnMap<Task, Task>()
  /** Slots that are kept for tasks which are yet to come. */
  protected lent = 0
  /** No task gets a slot, because the worker may not know all revocations. */
  protected isHeldBack = false
  #isPumping = false

  /** Runs a task that has got a slot. It leads to `free` and later to `ended`. */
  protected abstract execute(task: Task): void | Promise<void>
  /** Tells whoever waits that the task does not run, and settles its deliveries. */
  protected abstract refuse(task: Task, reason: 'revoked'): void
  /** Returns a delivery to its queue. With `isLost`, the broker has taken it back already. */
  protected abstract giveBack(delivery: Delivery, isLost: boolean): void

  listExecuting(): readonly Task[] {
    return this.executing.values()
  }

  get slots(): { readonly concurrency: number; readonly active: number } {
    return { concurrency: this.concurrency, active: this.executing.size }
  }

  /** The running tasks that count against `concurrency`. */
  get busy(): number {
    return this.executing.size
  }

  override async stopTaking(): Promise<void> {
    for (const task of this.executing.values()) task.isWorkerStopping = true
    await super.stopTaking()
    this.giveBackWaiting()
  }

  holdBack(isHeldBack: boolean): void {
    this.isHeldBack = isHeldBack
    if (!isHeldBack) this.pump()
  }

  /** Refuses the revoked tasks that wait. With `terminate` it also ends those that run, and returns their ids. */
  revoke(isRevoked: (task: Task) => boolean, terminate: boolean): readonly string[] {
    const revoked = this.held.all().filter(isRevoked)
    for (const task of revoked) if (task.isWaiting) this.refuse(task, 'revoked')
    const terminated = revoked.filter(({ state }) => terminate && state === 'active')
    for (const task of terminated) task.terminate()
    return terminated.map(({ id }) => id)
  }

  protected override onDelivery(delivery: Delivery): void {
    if (this.isTaking) super.onDelivery(delivery)
    else this.giveBack(delivery, false)
  }

  protected override onLost(queue: string): void {
    this.giveBackWaiting((task) => task.queue === queue, true)
  }

  protected giveBackWaiting(isMeant: (task: Task) => boolean = () => true, isLost = false): void {
    for (const task of this.held.all()) {
      if (!task.isWaiting || !isMeant(task)) continue
      this.held.release(task)
      for (const delivery of task.deliveries) this.giveBack(delivery, isLost)
    }
  }

  protected reserve(task: Task): void {
    this.held.reserve(task)
    this.pump()
  }

  protected free(task: Task): void {
    this.executing.delete(task)
    this.pump()
  }

  protected ended(task: Task): void {
    this.held.release(task)
    this.totals.set(task.name, (this.totals.get(task.name) ?? 0) + 1)
  }

  /** Fills the free slots. A task that ends at once frees its slot meanwhile; the loop then goes on instead of recursing. */
  protected pump(): void {
    if (this.#isPumping || this.isHeldBack) return
    this.#isPumping = true
    try {
      while (this.isTaking && this.fillAnySlot());
    } finally {
      this.#isPumping = false
    }
  }

  protected fillAnySlot(): boolean {
    return this.busy + this.lent < this.concurrency && this.fillSlot()
  }

  /** Returns false if nothing waits for a slot. */
  protected fillSlot(hasRoom?: (queue: string) => boolean): boolean {
    const task = this.held.next(hasRoom)
    if (task !== null) this.occupy(task)
    return task !== null
  }

  protected occupy(task: Task): void {
    this.executing.set(task, task)
    const work = this.execute(task)
    if (work instanceof Promise) this.track(work)
  }
}
