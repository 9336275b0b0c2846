import { parkMalformed } from '@celeriac/broker'
import type { TaskCall } from '@celeriac/celery'
import { AppError, type Delivery, type OutgoingMessage } from '@celeriac/core'
import { StoredCall } from '../../limits/stored-call.ts'
import { countsAtStart, crashCopyOf, hasCrashedTooOften, type CrashCounter } from './crash-counter.ts'
import { countedCopyOf, defaultDeliveryLimit, type Quarantine } from './quarantine.ts'
import { failParked } from './settling/parked-calls.ts'
import type { TaskRunDeps } from './task-run.ts'

/** Counts and parks the calls that come back after their worker has died. */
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
    if (delivery.redelivered && this.#crashes?.counts(delivery) && !countsAtStart(delivery, this.#deps.app))
      return this.#count(delivery)
    // A stored call was checked when it came from the broker.
    const isReturned = delivery.redelivered && StoredCall.of(delivery)?.claim.returns !== 0
    if (isReturned && this.#quarantine?.needsCopy(delivery, call))
      return this.#replace(delivery, countedCopyOf(delivery))
    return this.#crashes?.turnAway(delivery) ?? null
  }

  /** The broker does not see the returns of a stored call, so its queue's delivery limit is applied here. */
  parkIfSpent(delivery: Delivery): Promise<void> | null {
    const spec = this.#deps.app.queueDeclarations?.get(delivery.queue)?.queues?.[0]
    const isSpent =
      (StoredCall.of(delivery)?.claim.returns ?? 0) > (spec?.deliveryLimit ?? defaultDeliveryLimit)
    return isSpent ? this.#park(delivery) : null
  }

  async #count(delivery: Delivery): Promise<boolean> {
    if (hasCrashedTooOften(delivery, this.#deps.app)) return this.#park(delivery).then(() => true)
    return this.#replace(delivery, crashCopyOf(delivery))
  }

  /** Resolves with false if the broker did not take the copy. */
  async #replace(delivery: Delivery, copy: OutgoingMessage): Promise<boolean> {
    if ((await this.#deps.publisher.send(copy)) !== 'confirmed') return false
    delivery.ack()
    return true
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
