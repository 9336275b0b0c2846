/**
 * A worker without child processes cannot quarantine a poison task, and a classic queue has no delivery limit. The worker
 * therefore republishes each redelivered message with a count of crashes. A crash raises the count of every call that the
 * worker held, so a call with several crashes, a suspect, runs alone. Only the culprit then reaches the limit.
 */
import { crashesHeader } from '@celeriac/celery'
import type { Delivery } from '@celeriac/core'
import { StoredCall } from '../../limits/stored-call.ts'
import { isSharedBackend } from '../../result/revocation-records.ts'
import { notedReturns, offerCopy } from '../delivery/redelivery.ts'
import type { TaskApp } from './app/task-app.ts'
import type { PlainTask } from './plain-task.ts'
import { markerName, countedCopyOf, markInBackend, suspiciousReturns } from './quarantine.ts'
import type { StepDeps } from './settling/step-runner.ts'
import type { HeldTasks } from './waiting/held-tasks.ts'

const pollMs = 250
const turnAwayMs = 2_000
/** Bounds both the suspect's wait for running tasks and the wait of new tasks for the suspect, which may depend on each other. */
const aloneMs = 60_000

export const isSuspect = (delivery: Delivery): boolean =>
  notedReturns(delivery, crashesHeader) >= suspiciousReturns && StoredCall.of(delivery) === undefined

/** Quorum queues and the limit store count their own redeliveries. */
export const isClassic = (delivery: Delivery): boolean =>
  delivery.deliveryCount === 0 && StoredCall.of(delivery) === undefined

/** Counting moves a call to the end of its queue. With a shared backend, that begins only if a redelivered call starts twice. */
export const countsAtStart = (delivery: Delivery, { backend }: TaskApp): boolean =>
  isSharedBackend(backend) && notedReturns(delivery, crashesHeader) === 0

export class CrashCounter {
  readonly #held: HeldTasks
  readonly #deps: StepDeps
  /** Resolves when other tasks may start again. */
  #alone: Promise<void> | null = null

  constructor(held: HeldTasks, deps: StepDeps) {
    this.#held = held
    this.#deps = deps
  }

  /** Sends a second suspect back, and resolves with false if the broker did not take it. Gives null for any other call. */
  turnAway(delivery: Delivery): Promise<boolean> | null {
    if (!isSuspect(delivery) || !this.#held.all().some(({ deliveries }) => isSuspect(deliveries[0])))
      return null
    return this.#deps.delays.send(delivery, turnAwayMs).then((report) => {
      if (report === 'confirmed') delivery.ack()
      return report === 'confirmed'
    })
  }

  /** A stop is no crash, so a copy takes the place of the message. The first return is a requeue, which keeps its place. */
  async returnUncounted(task: PlainTask): Promise<void> {
    const [delivery] = task.deliveries
    if (task.isAcknowledged || task.returns === 0 || !isClassic(delivery)) return
    if (await offerCopy(delivery, this.#deps.publisher)) task.acknowledge('ack')
  }

  /** Gives null if the task may start at once, and resolves with false if a counted copy has taken its place. */
  admit(task: PlainTask, lacksSlot: () => boolean): Promise<boolean> | null {
    const [[delivery], { app, logger, publisher }] = [task.deliveries, this.#deps]
    const awaitTurn = (): Promise<boolean> | null =>
      this.#awaitTurn(task, lacksSlot)?.then(() => true) ?? null
    if (!delivery.redelivered || !isClassic(delivery) || !countsAtStart(delivery, app)) return awaitTurn()
    return markInBackend(`returned.${markerName(task.call)}`, app.backend, logger).then(
      async (wasStarted) => {
        if (!wasStarted || !(await publisher.offer(countedCopyOf(delivery)))) return awaitTurn() ?? true
        task.acknowledge('ack')
        return false
      },
    )
  }

  #awaitTurn(task: PlainTask, lacksSlot: () => boolean): Promise<void> | null {
    if (this.#alone === null && !isSuspect(task.deliveries[0])) return null
    if (this.#alone === null) return this.#clear(task, lacksSlot)
    return this.#alone.then(async () => this.#awaitTurn(task, lacksSlot) ?? undefined)
  }

  /** The first pause also lets the acknowledgements of other suspects reach the broker. */
  #clear(task: PlainTask, lacksSlot: () => boolean): Promise<void> {
    const fields = { task: task.name, task_id: task.id }
    this.#deps.logger.warn(fields, 'a task may have killed a worker; it runs alone')
    const isBusy = (): boolean => this.#held.all().some(({ startedAt }) => startedAt !== null)
    const cleared = this.#pauseWhile(isBusy).then(async () => {
      while (isBusy() && lacksSlot() && !this.#deps.patience.isAbandoned)
        await this.#deps.patience.pause(pollMs)
    })
    this.#alone = cleared
      .then(() => this.#pauseWhile(() => task.state === 'active'))
      .then(() => void (this.#alone = null))
    return cleared
  }

  async #pauseWhile(isBusy: () => boolean): Promise<void> {
    const { clock, patience } = this.#deps
    const until = clock.now() + aloneMs
    do await patience.pause(pollMs)
    while (isBusy() && clock.now() < until && !patience.isAbandoned)
  }
}
