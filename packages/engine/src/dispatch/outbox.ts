import { parkMalformed, refusalOf, declareMissingQueues } from '@celeriac/broker'
import { encodeRevoke } from '@celeriac/contracts'
import {
  isAppError,
  messageOf,
  plainTaskExecutor,
  type AppError,
  type Delivery,
  type OutgoingMessage,
  type TaskFailure,
} from '@celeriac/core'
import type { RunEffect } from '../batch/batch-draft.ts'
import { failedForGood } from '../batch/incoming.ts'
import type { EngineState } from '../engine-state.ts'
import { attemptMessage } from './attempt-message.ts'
import { dispatchOf, type ReadyAttempt } from './ready-attempt.ts'

/** A confirmed task is written as `queued` only if nothing newer is known about it after this time. */
const queuedAfterMs = 100
const retryMs = 500
const idsPerRevocation = 1_000

interface Dispatch {
  readonly task: ReadyAttempt
  readonly message: OutgoingMessage
}

/**
 * Sends what committed batches owe: task messages, revocations, and last the acks of the deliveries that caused them.
 * It works off the rows in state `ready`, and sends again what the broker did not take until the broker does.
 */
export class Outbox {
  readonly #state: EngineState
  readonly #publishing = new Set<Promise<void>>()
  #unconfirmed = 0
  #isStopping = false

  constructor(state: EngineState) {
    this.#state = state
  }

  /** How many task messages are on their way to the broker or wait to be sent again. */
  get unconfirmed(): number {
    return this.#unconfirmed
  }

  /** Deliveries that `unreadable` has a reason for are parked instead of acked. */
  publish(
    effects: readonly RunEffect[],
    deliveries: readonly Delivery[] = [],
    unreadable?: ReadonlyMap<Delivery, AppError>,
  ): void {
    const { broker, topology, logger } = this.#state
    this.#unconfirmed += dispatchesIn(effects)
    const publishing = this.#send(effects)
      .catch((error: unknown) => {
        logger.error({ err: error }, 'ready tasks not published; they are tried again')
        return effects
      })
      .then(async (unsent) => {
        this.#unconfirmed -= dispatchesIn(effects) - dispatchesIn(unsent)
        // mutation point: no-resend
        if (unsent.length > 0) this.#resend(unsent)
        for (const delivery of deliveries) {
          const reason = unreadable?.get(delivery)
          if (reason === undefined) delivery.ack()
          else await parkMalformed(broker, topology, delivery, reason, logger)
        }
      })
      .finally(() => this.#publishing.delete(publishing))
    this.#publishing.add(publishing)
  }

  /** Ends the retries. The next owner sends what stays `ready`. */
  stop(): void {
    this.#isStopping = true
  }

  async drained(): Promise<void> {
    await Promise.all(this.#publishing)
  }

  /** Returns the effects that have to be tried again. */
  async #send(effects: readonly RunEffect[]): Promise<readonly RunEffect[]> {
    const { broker, topology, clock, metrics } = this.#state
    const dispatches = this.#state.pools
      .admit(this.#ready(effects))
      .flatMap((task) => this.#encode(task) ?? [])
    const messages = dispatches.map(({ message }) => message)
    const revoked = effects.flatMap(({ effect }) => (effect.type === 'revoke' ? effect.attemptIds : []))
    while (revoked.length > 0)
      messages.push(encodeRevoke(topology.controlExchange, revoked.splice(0, idsPerRevocation)))
    if (messages.length === 0) return []
    const outcomes = await broker.publish(messages)
    const unroutable = dispatches.filter((_, index) => outcomes[index] === 'unroutable')
    const retried = unroutable.length > 0 ? await this.#sendToNewQueues(unroutable) : null
    const confirmed: ReadyAttempt[] = []
    const unsent: RunEffect[] = []
    dispatches.forEach(({ task, message }, index) => {
      const outcome = retried?.get(message) ?? outcomes[index]
      const reason = outcome === 'rejected' ? refusalOf(message) : null
      if (reason !== null) this.#fail(task, neverTaken(reason))
      else if (outcome === 'confirmed') confirmed.push(task)
      else unsent.push(dispatchOf(task))
    })
    for (const { executor } of confirmed) metrics.published(executor)
    if (confirmed.length > 0) clock.after(queuedAfterMs, () => this.#confirm(confirmed))
    return unsent
  }

  /** Gathers what the dispatch policy chooses from. A task may have left `ready` again, by a cancel for example. */
  #ready(effects: readonly RunEffect[]): ReadyAttempt[] {
    const ready: ReadyAttempt[] = []
    for (const { runId, effect } of effects) {
      const run = this.#state.cache.get(runId)?.run
      if (effect.type !== 'dispatch' || run === undefined) continue
      const { ordinal } = effect
      const task = run.tasks[ordinal]
      const executor = run.plan.operators[ordinal]?.executor
      if (task?.state === 'ready' && executor !== undefined)
        ready.push({ run, runId, ordinal, executor, attempt: task.attempt, readyAt: task.readyAt ?? 0 })
    }
    return ready
  }

  /** A task that can never be sent fails alone, so that it does not hold up the tasks of other runs. */
  #encode(task: ReadyAttempt): Dispatch | null {
    try {
      if (this.#state.placement.takes(task.run, task.ordinal)) return null
      const message = attemptMessage(task.run, task.ordinal, this.#state)
      return message === null ? null : { task, message }
    } catch (error) {
      this.#fail(task, failureOf(error))
      return null
    }
  }

  /** A plain task may name a queue that does not exist yet. The queues of operators are part of the topology. */
  async #sendToNewQueues(unroutable: readonly Dispatch[]) {
    const plain = unroutable.filter(({ task }) => task.executor === plainTaskExecutor)
    const queues = plain.map(({ message }) => message.routingKey)
    if (queues.length === 0 || !(await declareMissingQueues(queues, this.#state))) return null
    const outcomes = await this.#state.broker.publish(plain.map(({ message }) => message))
    return new Map(plain.map(({ message }, index) => [message, outcomes[index]]))
  }

  #fail(task: ReadyAttempt, failure: TaskFailure): void {
    this.#state.inbox.send(task.runId, failedForGood(task, failure))
  }

  /** Tells the state machine that the broker has these messages, unless their tasks have moved on meanwhile. */
  #confirm(tasks: readonly ReadyAttempt[]): void {
    if (this.#isStopping) return
    for (const { runId, ordinal, attempt } of tasks) {
      const task = this.#state.cache.get(runId)?.run.tasks[ordinal]
      if (task?.state === 'ready' && task.attempt === attempt)
        this.#state.inbox.send(runId, { type: 'published', ordinal, attempt })
    }
  }

  /** The connection was lost or a queue is missing. What is still `ready` is sent again once the broker is there. */
  #resend(effects: readonly RunEffect[]): void {
    const { broker, clock } = this.#state
    const again = (): void => {
      this.#unconfirmed -= dispatchesIn(effects)
      if (!this.#isStopping) this.publish(effects)
    }
    clock.after(retryMs, () => void broker.opened().then(again, () => {}))
  }
}

const dispatchesIn = (effects: readonly RunEffect[]): number =>
  effects.reduce((sum, { effect }) => sum + Number(effect.type === 'dispatch'), 0)

const neverTaken = (reason: string): TaskFailure => ({
  code: 'BROKER_REJECTED',
  message: `the broker refuses the task message: ${reason}`,
})

const failureOf = (error: unknown): TaskFailure =>
  isAppError(error)
    ? { code: error.code, message: error.message, details: error.details }
    : { code: 'INTERNAL_ERROR', message: messageOf(error) }
