import { parkMalformed } from '@celeriac/broker'
import { crashesHeader, type TaskCall } from '@celeriac/celery'
import { AppError, type Delivery } from '@celeriac/core'
import { StoredCall } from '../../limits/stored-call.ts'
import { notedReturns } from '../delivery/redelivery.ts'
import { countsAtStart, isClassic, type CrashCounter } from './crash-counter.ts'
import { defaultDeliveryLimit, replaceWithCopy, type Quarantine } from './quarantine.ts'
import { failParked } from './settling/parked-calls.ts'
import type { TaskRunDeps } from './task-run.ts'

const mostCrashes = 8

/** Counts and parks the calls that come back after their worker has died, where the broker does not. */
export class ReturnedCalls {
  readonly #deps: TaskRunDeps
  readonly #quarantine: Quarantine | undefined
  readonly #crashes: CrashCounter | undefined

  constructor(deps: TaskRunDeps, quarantine: Quarantine | undefined, crashes: CrashCounter | undefined) {
    this.#deps = deps
    this.#quarantine = quarantine
    this.#crashes = crashes
  }

  /** Gives null for a delivery that the worker takes as it is. The promise tells whether the delivery is settled. */
  screen(delivery: Delivery, call: TaskCall): Promise<boolean> | null {
    if (this.#crashes !== undefined)
      return delivery.redelivered && isClassic(delivery) && !countsAtStart(delivery, this.#deps.app)
        ? this.#count(delivery)
        : this.#crashes.turnAway(delivery)
    // A stored call was checked when it came from the broker.
    const isReturned = delivery.redelivered && StoredCall.of(delivery)?.claim.returns !== 0
    return isReturned && this.#quarantine?.needsCopy(delivery, call)
      ? replaceWithCopy(delivery, this.#deps.publisher)
      : null
  }

  /** The broker does not see the returns of a stored call, so its queue's delivery limit is applied here. */
  parkIfSpent(delivery: Delivery): Promise<void> | null {
    const spec = this.#deps.app.queueDeclarations?.get(delivery.queue)?.queues?.[0]
    const isSpent =
      (StoredCall.of(delivery)?.claim.returns ?? 0) > (spec?.deliveryLimit ?? defaultDeliveryLimit)
    return isSpent ? this.#park(delivery) : null
  }

  async #count(delivery: Delivery): Promise<boolean> {
    if (notedReturns(delivery, crashesHeader) + 1 >= mostCrashes) return this.#park(delivery).then(() => true)
    return replaceWithCopy(delivery, this.#deps.publisher)
  }

  async #park(delivery: Delivery): Promise<void> {
    const { app, broker, history, topology, logger } = this.#deps
    const error = new AppError('TASK_WORKER_LOST', 'the message was delivered too often')
    await failParked(delivery, error, this.#deps)
    await history.recordMalformed(delivery, error)
    // The worker has cut `onFailure` short, so the next one must park the call.
    if (this.#deps.patience.isAbandoned) delivery.requeue()
    else if (app.queueDeclarations?.get(delivery.queue)?.queues?.[0]?.deadLetter !== undefined)
      delivery.reject()
    else await parkMalformed(broker, topology, delivery, error, logger)
  }
}
