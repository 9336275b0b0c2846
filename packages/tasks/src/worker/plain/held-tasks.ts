import type { TaskCall } from '@celeriac/celery'
import type { Delivery } from '@celeriac/core'
import { Reservations } from '../delivery/reservations.ts'
import { attemptOf, PlainTask } from './plain-task.ts'
import type { RegisteredTask } from './registered-task.ts'

const rememberedEnds = 1_024

/** The plain tasks that a node holds. A sender may use an id twice, so not every known id is a repetition. */
export class HeldTasks extends Reservations<PlainTask, true> {
  readonly #worker: string

  constructor(worker: string) {
    super(rememberedEnds)
    this.#worker = worker
  }

  /** Tells whether the delivery repeats a task that is here or has ended here. If so, it is taken care of. */
  isRepeated(delivery: Delivery, call: TaskCall): boolean {
    const key = attemptOf(delivery, call)
    const held = this.find(key)
    // A task that is acknowledged before it runs is not protected by its message, so another message is another call.
    if (held !== undefined && (delivery.redelivered || held.task.options.acksLate !== false)) {
      held.attach(delivery)
      return true
    }
    // The same id without the mark of a redelivery is a new call of the sender.
    if (!delivery.redelivered || !this.ends.has(key)) return false
    delivery.ack()
    return true
  }

  hold(delivery: Delivery, call: TaskCall, task: RegisteredTask): PlainTask {
    return this.add(new PlainTask(call, task, delivery, this.#worker))
  }

  remember({ key }: PlainTask): void {
    this.ends.set(key, true)
  }
}
