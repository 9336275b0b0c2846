/**
 * A call that kills its worker comes back together with every other call that the worker held, and a broker's delivery limit
 * would end them all. The worker therefore republishes each redelivered message with a count of crashes, which restarts the
 * broker's count. A call with several crashes, a suspect, runs alone. Only the culprit then reaches the limit.
 */
import { crashesHeader, rescuesHeader, returnsHeader } from '@celeriac/celery'
import type { Delivery, OutgoingMessage } from '@celeriac/core'
import { StoredCall } from '../../limits/stored-call.ts'
import { isSharedBackend } from '../../result/revocation-records.ts'
import { copyOf, notedReturns, offerCopy, returnsOf } from '../delivery/redelivery.ts'
import type { TaskApp } from './app/task-app.ts'
import type { PlainTask } from './plain-task.ts'
import { markerName, markInBackend, suspiciousReturns } from './quarantine.ts'
import type { StepDeps } from './settling/step-runner.ts'
import type { HeldTasks } from './waiting/held-tasks.ts'

const pollMs = 250
const turnAwayMs = 2_000
/** Bounds both the suspect's wait for running tasks and the wait of new tasks for the suspect, which may depend on each other. */
const aloneMs = 60_000

export const isSuspect = (delivery: Delivery): boolean =>
  notedReturns(delivery, crashesHeader) >= suspiciousReturns && StoredCall.of(delivery) === undefined

/** Child processes find most culprits with fewer returns than this, and without moving any call to the end of its queue. */
const returnsWithChildren = 6
const mostCrashes = 8

/** The broker's count starts at zero in the copy. */
export const crashCopyOf = (delivery: Delivery): OutgoingMessage =>
  copyOf(delivery, {
    [returnsHeader]: returnsOf(delivery, returnsHeader),
    [crashesHeader]: notedReturns(delivery, crashesHeader) + 1,
  })

const findDeliveryLimit = ({ queue }: Delivery, app: TaskApp): number =>
  app.queueDeclarations?.get(queue)?.queues?.[0]?.deliveryLimit ?? Infinity

/** Counting moves a call to the end of its queue. With a shared backend, that begins only if a redelivered call starts twice. */
export const countsAtStart = (delivery: Delivery, app: TaskApp): boolean =>
  isSharedBackend(app.backend) &&
  notedReturns(delivery, crashesHeader) === 0 &&
  delivery.deliveryCount < Math.min(suspiciousReturns, findDeliveryLimit(delivery, app))

/** Tells whether this return is the call's last. Even a low delivery limit leaves each suspect its turn alone. */
export const hasCrashedTooOften = (delivery: Delivery, app: TaskApp): boolean =>
  notedReturns(delivery, crashesHeader) + 1 >=
  Math.min(mostCrashes, Math.max(findDeliveryLimit(delivery, app) + 1, suspiciousReturns + 2))

export class CrashCounter {
  readonly #held: HeldTasks
  readonly #deps: StepDeps
  readonly #hasChildren: boolean
  /** Resolves when other tasks may start again. */
  #alone: Promise<void> | null = null

  constructor(held: HeldTasks, deps: StepDeps, hasChildren: boolean) {
    this.#hasChildren = hasChildren
    this.#held = held
    this.#deps = deps
  }

  /** A suspect runs, or waits for the other tasks to end. */
  get hasSuspect(): boolean {
    return this.#alone !== null
  }

  /** Tells whether a return of this message counts as a crash. The limit store counts those of its own calls. */
  counts(delivery: Delivery): boolean {
    if (StoredCall.of(delivery) !== undefined) return false
    if (!this.#hasChildren || notedReturns(delivery, crashesHeader) > 0) return true
    // A classic queue has no count. At a low delivery limit, the call is first rescued and tried in a child.
    const { deliveryCount } = delivery
    const wasRescued = notedReturns(delivery, rescuesHeader) > 0
    const limit = wasRescued ? findDeliveryLimit(delivery, this.#deps.app) : Infinity
    return deliveryCount === 0 || deliveryCount >= Math.min(returnsWithChildren, limit)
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
    if (task.isAcknowledged || task.returns === 0 || !this.counts(delivery)) return
    if (await offerCopy(delivery, this.#deps.publisher)) task.acknowledge('ack')
  }

  /** Gives null if the task may start at once, and resolves with false if a counted copy has taken its place. */
  admit(task: PlainTask, lacksSlot: () => boolean): Promise<boolean> | null {
    const delivery = task.deliveries[0]
    // Nearly every call ends here, before anything is allocated for it.
    if (!delivery.redelivered && !this.#isStoredSuspect(task))
      return this.#awaitTurn(task, lacksSlot)?.then(() => true) ?? null
    const { app, logger, publisher } = this.#deps
    const awaitTurn = (): Promise<boolean> | null =>
      this.#awaitTurn(task, lacksSlot)?.then(() => true) ?? null
    // The store gives out its calls in the same order each time, so the culprit would always have the first turn.
    if (this.#isStoredSuspect(task))
      return this.#deps.patience.pause(Math.random() * pollMs).then(() => awaitTurn() ?? true)
    if (!this.counts(delivery) || !countsAtStart(delivery, app)) return awaitTurn()
    return markInBackend(`returned.${markerName(task.call)}`, app.backend, logger).then(
      async (wasStarted) => {
        if (!wasStarted || !(await publisher.offer(crashCopyOf(delivery)))) return awaitTurn() ?? true
        task.acknowledge('ack')
        return false
      },
    )
  }

  #awaitTurn(task: PlainTask, lacksSlot: () => boolean): Promise<void> | null {
    if (this.#alone === null && !isSuspect(task.deliveries[0]) && !this.#isStoredSuspect(task)) return null
    if (this.#alone === null) return this.#clear(task, lacksSlot)
    return this.#alone.then(async () => this.#awaitTurn(task, lacksSlot) ?? undefined)
  }

  #isStoredSuspect({ deliveries }: PlainTask): boolean {
    const returns = StoredCall.of(deliveries[0])?.claim.returns ?? 0
    return returns >= (this.#hasChildren ? returnsWithChildren : suspiciousReturns)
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
