import { callHeader, callKeyOf, parseIdentity, readIdentity, type TaskCall } from '@celeriac/celery'
import type { Delivery } from '@celeriac/core'
import { StoredCall } from '../../../limits/stored-call.ts'
import { Reservations } from '../../delivery/reservations.ts'
import { attemptOf, PlainTask } from '../plain-task.ts'
import type { RegisteredTask } from '../app/registered-task.ts'

const rememberedEnds = 1_024

/** Enough to tell two calls with one id apart, without keeping their bodies in memory. */
interface EndedCall {
  readonly queue: string
  /** It is parsed only for a redelivery. */
  readonly identity: unknown
}

const isSameMessage = (held: PlainTask, delivery: Delivery, call: TaskCall): boolean =>
  callKeyOf(held.call) === callKeyOf(call) &&
  held.name === call.task &&
  held.queue === delivery.queue &&
  held.call.eta === call.eta &&
  Buffer.compare(held.deliveries[0].body, delivery.body) === 0

/**
 * A task is acknowledged without a run once a delay queue or the limit store has it. A delivery that comes from there must
 * not be acknowledged with it, or the call would be lost.
 */
function canSettle(held: PlainTask, delivery: Delivery): boolean {
  if (held.isSentBack) return false
  if (StoredCall.of(delivery) === undefined) return true
  return StoredCall.of(held.deliveries[0]) !== undefined || held.startedAt !== null
}

const isSameCall = (ended: EndedCall | undefined, { queue }: Delivery, call: TaskCall): boolean =>
  ended?.queue === queue &&
  parseIdentity(ended.identity, call.id).instance.text === readIdentity(call).instance.text

/** The plain tasks that a node holds. Different calls may share an id, and each of them runs. */
export class HeldTasks extends Reservations<PlainTask, EndedCall> {
  readonly #worker: string
  readonly #recall: () => void

  constructor(worker: string, recall: () => void = () => {}) {
    super(rememberedEnds)
    this.#worker = worker
    this.#recall = recall
  }

  /** Calls that were sent ahead come back first, so that whoever revokes, returns or lists tasks finds them waiting. */
  override all(state?: PlainTask['state']): readonly PlainTask[] {
    this.#recall()
    return super.all(state)
  }

  /** Tells whether the delivery repeats a task that is here or has ended here. If so, it is taken care of. */
  isRepeated(delivery: Delivery, call: TaskCall, key = attemptOf(delivery, call)): boolean {
    const held = this.findMatching(
      key,
      (each) => isSameMessage(each, delivery, call) && canSettle(each, delivery),
    )
    // A task that is acknowledged before it runs is not protected by its message, so another message is another call.
    if (held !== undefined && (delivery.redelivered || held.task.options.acksLate !== false)) {
      StoredCall.of(delivery)?.takeOver(held.deliveries[0])
      held.attach(delivery)
      return true
    }
    // The same id without the mark of a redelivery is a new call of the sender.
    if (!delivery.redelivered || !isSameCall(this.ends.get(key), delivery, call)) return false
    delivery.ack()
    return true
  }

  hold(delivery: Delivery, call: TaskCall, task: RegisteredTask, key = attemptOf(delivery, call)): PlainTask {
    return this.add(new PlainTask(call, task, delivery, this.#worker, key))
  }

  /** A call that does not run here is held under a task without options. */
  holdUnrun(delivery: Delivery, call: TaskCall): PlainTask {
    return this.hold(delivery, call, { name: call.task, options: {}, run: () => null })
  }

  remember({ key, queue, call }: PlainTask): void {
    this.ends.set(key, { queue, identity: call.headers[callHeader] })
  }
}
