import { refusalOf, declareMissingQueues } from '@celeriac/broker'
import { encodeRevoke } from '@celeriac/contracts'
import { isAppError, messageOf, plainTaskExecutor } from '@celeriac/core'
import type { Broker, TaskFailure } from '@celeriac/core'
import { RevocationLog } from '@celeriac/queue'
import { failedForGood } from '../batch/incoming.ts'
import { attemptMessage } from './attempt-message.ts'
import { taskOf, type DispatchDeps, type ReadyAttempt } from './ready-attempt.ts'
import { SendWindow, type Encoded } from './send-window.ts'
import { TaskBrokerLink, usesTaskBroker } from './task-broker-link.ts'

/** A confirmed task is written as `queued` only if nothing newer is known about it after this time. */
const queuedAfterMs = 100
/** A busy engine waits again up to this often. The result may be among its events, which saves the write. */
const mostPostponements = 9
const retryMs = 500
const idsPerRevocation = 1_000

type Retry = (unconfirmed: readonly ReadyAttempt[], revoked: readonly string[]) => void

/** The publish stage. It sends task messages and revocations, and hands back those that the broker did not confirm. */
export class Outbox {
  readonly window: SendWindow
  readonly link: TaskBrokerLink
  readonly #deps: DispatchDeps
  readonly #onRetry: Retry
  readonly #publishing = new Set<Promise<void>>()
  #unconfirmed = 0
  #handOvers = 0
  #isStopping = false

  constructor(deps: DispatchDeps, onRetry: Retry) {
    this.#deps = deps
    this.#onRetry = onRetry
    this.link = new TaskBrokerLink(deps)
    this.window = new SendWindow(
      deps,
      (task) => this.#encode(task),
      (encoded) => this.#publish(encoded, []),
    )
  }

  /** How many task messages are on their way to the broker or wait to be sent again. */
  get unconfirmed(): number {
    return this.#unconfirmed
  }

  publish(
    tasks: readonly ReadyAttempt[],
    revoked: readonly string[] = [],
    after?: () => Promise<void>,
  ): void {
    this.#publish(this.window.admit(tasks), revoked, after)
  }

  /** The task broker gets its messages apart, so that other runs never wait for it. */
  #publish(encoded: readonly Encoded[], revoked: readonly string[], after?: () => Promise<void>): void {
    const { broker, taskBroker } = this.#deps
    const isLinked = ({ task }: Encoded): boolean => usesTaskBroker(task.operator, this.#deps)
    const [own, linked] = [encoded.filter((each) => !isLinked(each)), encoded.filter(isLinked)]
    if (revoked.length > 0) broker.withdraw?.(revoked)
    this.#track(own, revoked, this.#send(broker, own, revoked), after)
    if (taskBroker !== undefined && (linked.length > 0 || (revoked.length > 0 && this.link.isUsed)))
      this.#track(linked, [], this.#sendLinked(taskBroker, linked, revoked))
  }

  async #sendLinked(
    taskBroker: Broker,
    encoded: readonly Encoded[],
    revoked: readonly string[],
  ): Promise<void> {
    const tasks = encoded.map(({ task }) => task)
    const heard = await Promise.all(tasks.map(({ run }) => this.link.listen(run.head.partition)))
    if (taskBroker.state === 'open' && !heard.includes(false)) return this.#send(taskBroker, encoded, revoked)
    if (tasks.length > 0) this.#retry(tasks, [])
    if (revoked.length > 0) this.#revokeLater(taskBroker, revoked)
  }

  #track(
    encoded: readonly Encoded[],
    revoked: readonly string[],
    sending: Promise<void>,
    after?: () => Promise<void>,
  ): void {
    const tasks = encoded.map(({ task }) => task)
    this.#unconfirmed += tasks.length
    const publishing = sending
      .catch((error: unknown) => {
        this.#deps.logger.error({ err: error }, 'ready tasks not published; they are tried again')
        this.#retry(tasks, revoked)
      })
      .then(after)
      .finally(() => {
        this.#unconfirmed -= tasks.length
        this.#publishing.delete(publishing)
        this.window.answered(encoded)
      })
    this.#publishing.add(publishing)
  }

  /** Postpones no `queued` write until the returned function is called, because the next owner sends `ready` rows again. */
  beginHandOver(): () => void {
    this.#handOvers++
    const resume = this.window.pause()
    return () => {
      this.#handOvers--
      resume()
    }
  }

  /** Ends the retries. The next owner sends what stays `ready`. */
  stop(): void {
    this.#isStopping = true
    this.window.pause()
  }

  async drained(): Promise<void> {
    await Promise.all(this.#publishing)
  }

  async #send(broker: Broker, encoded: readonly Encoded[], revoked: readonly string[]): Promise<void> {
    const { topology, metrics, clock } = this.#deps
    const log = new RevocationLog(broker, topology.prefix, clock)
    const messages = encoded.map(({ message }) => message)
    for (let from = 0; from < revoked.length; from += idsPerRevocation)
      messages.push(
        encodeRevoke(topology.controlExchange, revoked.slice(from, from + idsPerRevocation), log.isAvailable),
      )
    if (messages.length === 0) return
    if (revoked.length > 0 && log.isAvailable) await this.#store(broker, log, revoked)
    const outcomes = await broker.publish(messages)
    const unroutable = encoded.filter((_, index) => outcomes[index] === 'unroutable')
    const retried = unroutable.length > 0 ? await this.#sendToNewQueues(broker, unroutable) : null
    const confirmed: ReadyAttempt[] = []
    const unsent: ReadyAttempt[] = []
    encoded.forEach(({ task, message }, index) => {
      const outcome = retried?.get(message) ?? outcomes[index]
      const reason = outcome === 'rejected' ? refusalOf(message) : null
      if (reason !== null)
        this.#fail(task, {
          code: 'BROKER_REJECTED',
          message: `the broker refuses the task message: ${reason}`,
        })
      else if (outcome === 'confirmed') confirmed.push(task)
      else unsent.push(task)
    })
    for (const { executor } of confirmed) metrics.published(executor)
    this.#confirmLater(confirmed)
    // mutation point: no-resend
    if (unsent.length > 0) this.#retry(unsent, [])
  }

  /** The messages of these attempts stay in their queues, so workers that start later must find the revocation. */
  async #store(broker: Broker, log: RevocationLog, revoked: readonly string[]): Promise<void> {
    try {
      await log.addAttempts(revoked)
    } catch (err) {
      this.#deps.logger.warn({ err }, 'a revocation was not stored in the broker; it is tried again')
      this.#revokeLater(broker, revoked)
    }
  }

  #revokeLater(broker: Broker, revoked: readonly string[]): void {
    const again = (): void => {
      if (!this.#isStopping) this.#track([], revoked, this.#send(broker, [], revoked))
    }
    this.#deps.clock.after(retryMs, () => void broker.opened().then(again, () => {}))
  }

  /** A task that can never be sent fails alone, so that it does not hold up the tasks of other runs. */
  #encode(task: ReadyAttempt): Encoded | null {
    try {
      const message = attemptMessage(task.run, task.ordinal, this.#deps)
      if (message !== null && task.executor === plainTaskExecutor)
        this.#deps.checkTaskQueue?.(message.routingKey)
      return message === null ? null : { task, message }
    } catch (error) {
      this.#fail(task, failureOf(error))
      return null
    }
  }

  /** A plain task may name a queue that does not exist yet. The queues of operators are part of the topology. */
  async #sendToNewQueues(broker: Broker, unroutable: readonly Encoded[]) {
    const plain = unroutable.filter(({ task }) => task.executor === plainTaskExecutor)
    const queues = plain.map(({ message }) => message.routingKey)
    if (queues.length === 0 || !(await declareMissingQueues(queues, { ...this.#deps, broker }))) return null
    const outcomes = await broker.publish(plain.map(({ message }) => message))
    return new Map(plain.map(({ message }, index) => [message, outcomes[index]]))
  }

  #fail(task: ReadyAttempt, failure: TaskFailure): void {
    this.#deps.inbox.send(task.runId, failedForGood(task, failure))
  }

  /** Tells the state machine that the broker has these messages, unless their tasks have moved on meanwhile. */
  #confirmLater(tasks: readonly ReadyAttempt[], postponements = 0): void {
    const { cache, inbox, clock } = this.#deps
    if (tasks.length === 0) return
    clock.after(queuedAfterMs, () => {
      if (this.#isStopping) return
      const ready = tasks.filter((task) => taskOf(task, cache)?.state === 'ready')
      if (inbox.isBusy && postponements < mostPostponements && this.#handOvers === 0)
        return this.#confirmLater(ready, postponements + 1)
      for (const { runId, ordinal, attempt } of ready)
        inbox.send(runId, { type: 'published', ordinal, attempt })
    })
  }

  /** The connection was lost or a queue is missing, so the messages are sent again once the broker is there. */
  #retry(tasks: readonly ReadyAttempt[], revoked: readonly string[]): void {
    const { broker, clock } = this.#deps
    this.#unconfirmed += tasks.length
    const again = (): void => {
      this.#unconfirmed -= tasks.length
      if (!this.#isStopping) this.#onRetry(tasks, revoked)
    }
    clock.after(retryMs, () => void broker.opened().then(again, () => {}))
  }
}

export const failureOf = (error: unknown): TaskFailure =>
  isAppError(error)
    ? { code: error.code, message: error.message, details: error.details }
    : { code: 'INTERNAL_ERROR', message: messageOf(error) }
