import { parkMalformed, refusalOf } from '@celeriac/broker'
import {
  decodeEngineMessage,
  decodeTaskMessage,
  encodeOutcome,
  isEngineMessage,
  operatorAttemptOf,
  operatorTaskName,
} from '@celeriac/contracts'
import {
  AppError,
  isAppError,
  messageOf,
  partitionCount,
  type Consumer,
  type Delivery,
  type OutgoingMessage,
} from '@celeriac/core'
import { partitionOfEvent } from '../runs/run-message.ts'
import { endsAttempt } from '../batch/incoming.ts'
import type { EngineDeps } from '../engine-deps.ts'
import {
  isNearItsLimit,
  isReturnedTooOften,
  pauseBefore,
  queueOfDeath,
  renewedMessage,
  returnedMessage,
} from './returned-message.ts'

type UndeliveredDeps = Pick<EngineDeps, 'broker' | 'topology' | 'clock' | 'logger' | 'name'>

const retryMs = 500
/** This many messages may wait for the end of their pause at a time. */
const prefetch = 128

/**
 * Deals with what the broker gave up on.
 *
 * - A task message (its delivery limit: it was lost with its worker again and again) is turned into the failure that its
 *   sender waits for.
 * - What lay in an event queue goes back there: a result, a cancel or a rerun was promised to somebody. RabbitMQ 4 gives
 *   up on messages of quorum queues by itself after twenty returns, and each crash or step-down of a scheduler returns all
 *   that it held, so once says nothing about the message. After twenty times it is parked, and an attempt that it would
 *   have ended has failed.
 * - Anything else is parked for people to look at.
 *
 * This queue has no dead letters, and its arguments cannot change any more. What has come back to it ten times is replaced
 * by a copy, and parked unread after twenty copies, so that the broker never drops it.
 */
export class UndeliveredConsumer {
  readonly #deps: UndeliveredDeps
  readonly #waiting = new Set<() => void>()
  #isStopped = false
  #consumer: Consumer | null = null

  constructor(deps: UndeliveredDeps) {
    this.#deps = deps
  }

  async start(): Promise<void> {
    this.#consumer = await this.#deps.broker.consume({
      queue: this.#deps.topology.undelivered,
      prefetch,
      onDelivery: (delivery) => {
        const pauseMs = pauseBefore(delivery)
        if (isNearItsLimit(delivery)) void this.#renew(delivery)
        else if (pauseMs === 0) void this.#answer(delivery)
        else this.#answerLater(delivery, pauseMs)
      },
    })
  }

  /** What waits goes back to the queue with the connection. */
  async stop(): Promise<void> {
    this.#isStopped = true
    for (const cancel of this.#waiting) cancel()
    this.#waiting.clear()
    await this.#consumer?.cancel()
    this.#consumer = null
  }

  /** The message is replaced without being read, because reading it may be what kills the schedulers. */
  async #renew(delivery: Delivery): Promise<void> {
    const { broker, topology, logger } = this.#deps
    if (isReturnedTooOften(delivery))
      return void (await parkMalformed(broker, topology, delivery, returnedTooOften(), logger))
    const [outcome] = await broker.publish([renewedMessage(delivery)])
    if (outcome === 'confirmed') delivery.ack()
    else this.#answerLater(delivery, retryMs)
  }

  async #answer(delivery: Delivery): Promise<void> {
    const { broker, topology, logger } = this.#deps
    try {
      const isHopeless = isReturnedTooOften(delivery) && this.#isEventQueue(queueOfDeath(delivery) ?? '')
      const answer = isHopeless ? this.#lostOutcome(delivery) : this.#answerTo(delivery)
      // mutation point: undelivered-forgotten
      if (answer !== null) {
        await this.#send(answer)
        logger.warn({ ...fieldsOf(delivery), queue: answer.routingKey }, 'undeliverable message answered')
      }
      if (isHopeless) await parkMalformed(broker, topology, delivery, returnedTooOften(), logger)
      else delivery.ack()
    } catch (error) {
      if (isAppError(error) && error.code === 'BROKER_MESSAGE_MALFORMED')
        await parkMalformed(broker, topology, delivery, error, logger)
      else {
        logger.warn(
          { ...fieldsOf(delivery), err: messageOf(error) },
          'undeliverable message not answered yet',
        )
        // The message stays here, because the broker counts redeliveries and would drop it from this queue in the end.
        this.#answerLater(delivery, retryMs)
      }
    }
  }

  /** Resolves when the answer is with the broker, or when nobody waits for it any more. */
  async #send(answer: OutgoingMessage): Promise<void> {
    const [outcome] = await this.#deps.broker.publish([answer])
    if (outcome === 'confirmed') return
    const partition = this.#deps.topology.partitionOfQueue(answer.routingKey)
    if (outcome === 'unroutable' && partition === null) return
    // Only a queue of the fixed topology is sure to come back: the installation may not have a further partition at all.
    const isNowhere = outcome === 'unroutable' && partition !== null && partition >= partitionCount
    const reason = isNowhere ? 'its partition has no queue' : refusalOf(answer)
    if (reason !== null)
      throw new AppError('BROKER_MESSAGE_MALFORMED', 'the answer can never be sent', { details: { reason } })
    throw new AppError('BROKER_REJECTED', 'the answer could not be sent')
  }

  /** Builds a failure to stand in for the outcome that a parked message told, or returns null if it told none. */
  #lostOutcome(delivery: Delivery): OutgoingMessage | null {
    const { correlationId: taskId, body } = delivery
    if (isEngineMessage(delivery) || taskId === undefined || !endsAttempt(body)) return null
    const { code, message } = returnedTooOften()
    const runner = { worker: this.#deps.name, startedAt: null }
    return encodeOutcome(taskId, queueOfDeath(delivery) ?? '', runner, {
      status: 'failed',
      failure: { code, message },
      retryable: false,
    })
  }

  #answerLater(delivery: Delivery, delayMs: number): void {
    if (this.#isStopped) return
    const cancel = this.#deps.clock.after(delayMs, () => {
      this.#waiting.delete(cancel)
      void this.#answer(delivery)
    })
    this.#waiting.add(cancel)
  }

  /** Returns what to publish in place of the message, or null if nothing is needed. */
  #answerTo(delivery: Delivery): OutgoingMessage | null {
    const { topology } = this.#deps
    if (isEngineMessage(delivery)) {
      const message = decodeEngineMessage(delivery)
      // It expired in a queue without a consumer: the next one is on its way.
      if (message.event === 'partition.probe') return null
      return returnedMessage(delivery, topology.eventQueue(partitionOfEvent(message)))
    }
    const queue = queueOfDeath(delivery)
    return queue !== null && this.#isEventQueue(queue)
      ? returnedMessage(delivery, queue)
      : this.#failure(delivery)
  }

  #isEventQueue(queue: string): boolean {
    return this.#deps.topology.partitionOfQueue(queue) !== null
  }

  /** The failure that the sender of an operator task waits for. */
  #failure(delivery: Delivery): OutgoingMessage {
    const { correlationId: taskId, replyTo, headers, deliveryCount } = delivery
    if (headers?.['task'] !== operatorTaskName || taskId === undefined || !replyTo)
      throw new AppError('BROKER_MESSAGE_MALFORMED', 'a dead-lettered message that is not an operator task')
    const failure = {
      code: 'TASK_WORKER_LOST',
      message: 'the task lost its worker too many times; it may be crashing workers (out of memory?)',
      details: { deliveries: deliveryCount },
    } as const
    const runner = { worker: this.#deps.name, startedAt: null }
    return encodeOutcome(taskId, replyTo, runner, { status: 'failed', failure, retryable: false })
  }
}

const returnedTooOften = (): AppError =>
  new AppError(
    'INTERNAL_ERROR',
    'the broker redelivered the event too many times; it may be crashing the schedulers that read it',
  )

/** Names the attempt for the log, as far as the message tells it. */
function fieldsOf(delivery: Delivery): Readonly<Record<string, unknown>> {
  const task_id = delivery.correlationId
  try {
    const { runId, operatorId, attempt } = operatorAttemptOf(decodeTaskMessage(delivery))
    return { run_id: runId, operator_id: operatorId, attempt, task_id }
  } catch {
    return { task_id } // It comes from an event queue or cannot be read, so only the id is known.
  }
}
