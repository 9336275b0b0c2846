import { passingRefusalOf, refusalOf } from '@celeriac/broker'
import { readIdentity, defined, type CanvasStep, type PublishStep } from '@celeriac/celery'
import {
  AppError,
  backoffMs,
  type Broker,
  type Clock,
  type OutgoingMessage,
  type QueueSpec,
} from '@celeriac/core'
import { activeTracer, tracePublishing } from '@celeriac/runtime'
import { Destinations } from '../destinations.ts'
import { queueOfMessage } from '../history/call-records.ts'
import type { CallerHistory } from '../history/caller-history.ts'
import { instanceOfMeta } from '../result/own-results.ts'
import type { ResultBackend } from '../result/result-backend.ts'
import { type TaskQueue, queueDeclaration } from './app-options.ts'

export interface CallPublisherOptions {
  readonly broker: Broker
  readonly backend: ResultBackend
  readonly messageOf: (step: PublishStep, now: number) => OutgoingMessage
  readonly queues: readonly TaskQueue[]
  readonly clock: Clock
  readonly publishTimeoutMs: number
  readonly prefix: string
  readonly delayQueueType: QueueSpec['type']
  readonly tracksPending: boolean
  /** A pending state holds the arguments, as the result will. */
  readonly isExtended?: boolean
  readonly history?: CallerHistory
}

const retryBackoff = { firstMs: 50, longestMs: 1_000 }

/**
 * Carries out what a client plans: steps in order, consecutive publications together. A call counts as made when the broker
 * has confirmed it or its task answers; one without an answer is published again, under the same id, so that it may be there twice, never
 * not at all.
 */
export class CallPublisher {
  readonly #options: CallPublisherOptions
  readonly #destinations: Destinations

  constructor(options: CallPublisherOptions) {
    this.#options = options
    const declarations = new Map(options.queues.map((queue) => [queue.name, queueDeclaration(queue)]))
    this.#destinations = new Destinations({ ...options, declarations })
  }

  /**
   * @throws AppError BROKER_UNROUTABLE, BROKER_REJECTED, BROKER_UNAVAILABLE after the publish timeout, with the ids of the
   * calls that were not confirmed; BROKER_MESSAGE_TOO_LARGE; CONFIG_RESULT_BACKEND
   */
  async run(steps: readonly CanvasStep[]): Promise<void> {
    const batch: PublishStep[] = []
    for (const [index, step] of steps.entries()) {
      if (step.kind === 'publish') batch.push(step)
      else await prepareChord(this.#options.backend, step)
      if (batch.length > 0 && steps[index + 1]?.kind !== 'publish') await this.#publish(batch.splice(0))
    }
  }

  async #publish(steps: readonly PublishStep[]): Promise<void> {
    const [only] = steps
    const { name, replyTo } = this.#options.backend
    if (steps.length === 1 && only !== undefined && name === 'rpc' && only.call.replyTo === replyTo)
      await this.#publishOne(only)
    else await this.#publishAll(steps)
  }

  /**
   * A state of the task that comes back proves that the call was made, and is here before the broker's confirm where the
   * worker is fast: RabbitMQ confirms a persistent message when it is on disk or acknowledged.
   */
  async #publishOne(step: PublishStep): Promise<void> {
    let prove = (): void => {}
    let isProven = false
    const { instance } = readIdentity(step.call)
    const proof = new Promise<void>((resolve) => (prove = resolve))
    const unwatch = await this.#options.backend.watch([step.call.id], (meta) => {
      // The state of another call with this id proves nothing.
      if (instance.text !== '' && (instanceOfMeta(meta) ?? instance).text !== instance.text) return
      isProven = true
      prove()
    })
    try {
      // An id that was used before has states already, which prove nothing.
      if (isProven) await this.#publishAll([step])
      else await Promise.race([this.#publishAll([step], () => isProven), proof])
    } finally {
      unwatch()
    }
  }

  #publishAll(steps: readonly PublishStep[], isProven = (): boolean => false): Promise<void> {
    const now = this.#options.clock.now()
    const messages = steps.map((step) => this.#options.messageOf(step, now))
    const tracer = activeTracer()
    if (tracer === null) return this.#deliver(steps, messages, isProven)
    return tracePublishing(tracer, messages, () => this.#deliver(steps, messages, isProven))
  }

  async #deliver(
    steps: readonly PublishStep[],
    messages: OutgoingMessage[],
    isProven: () => boolean,
  ): Promise<void> {
    const { broker, clock, publishTimeoutMs } = this.#options
    const sentAt = clock.now()
    const giveUpAt = sentAt + publishTimeoutMs
    let waiting = messages
    if (waiting.some((message) => this.#destinations.isDelayed(message)))
      waiting = await Promise.all(waiting.map((message) => this.#destinations.prepareMessage(message)))
    const recording = this.#options.history?.records.addSent(steps, messages)
    if (this.#options.tracksPending) await this.#storePending(steps, messages)
    if (recording !== undefined) await recording
    for (let tries = 0; ; tries++) {
      const outcomes = await broker.publish(waiting)
      if (isProven()) return this.#options.history?.recordSent(steps, messages, sentAt)
      const unroutable = waiting.filter((_, index) => outcomes[index] === 'unroutable')
      await Promise.all(unroutable.map((message) => this.#destinations.createQueuesFor(message)))
      const fault = outcomes.find((outcome) => outcome !== 'confirmed' && outcome !== 'unroutable')
      waiting = waiting.filter((_, index) => outcomes[index] !== 'confirmed')
      if (waiting.length === 0) return this.#options.history?.recordSent(steps, messages, sentAt)
      // The broker will never take any of these, so another try is pointless.
      if (waiting.every((message) => refusalOf(message) !== null)) throw notPublished('rejected', waiting)
      if (fault === undefined && tries === 0) continue
      const delayMs = backoffMs(retryBackoff, tries)
      if (clock.now() + delayMs > giveUpAt) throw notPublished(fault ?? 'unroutable', waiting)
      await new Promise<void>((resolve) => void clock.after(delayMs, resolve))
    }
  }

  /** This comes before the call is sent, because afterwards a worker may have stored a later state. */
  async #storePending(steps: readonly PublishStep[], messages: readonly OutgoingMessage[]): Promise<void> {
    const { backend, prefix, isExtended } = this.#options
    const results = steps.flatMap(({ call }, index) => {
      const { id, replyTo, group, parentId, task, args, kwargs } = call
      const message = messages[index] as OutgoingMessage
      const { ignore_result: isIgnored, eta } = message.headers ?? {}
      if (isIgnored === true) return []
      const showsArguments = isExtended === true && message.headers?.['argsrepr'] !== '(...)'
      const meta = {
        task_id: id,
        status: 'PENDING',
        result: null,
        traceback: null,
        children: [],
        date_done: null,
        group_id: group,
        parent_id: parentId,
        ...defined({
          name: task,
          queue: queueOfMessage(message, prefix),
          eta: typeof eta === 'string' ? eta : null,
        }),
        ...(showsArguments && { args, kwargs }),
      }
      return { replyTo, meta }
    })
    if (results.length > 0) await backend.store(results)
  }
}

/** Carries out a step of a client's plan that is not a publication. @throws AppError CONFIG_RESULT_BACKEND */
export async function prepareChord(backend: ResultBackend, step: CanvasStep): Promise<void> {
  if (step.kind === 'save_group') return backend.saveGroup(step.groupId, step.result)
  if (step.kind !== 'set_chord_size')
    throw new AppError('INTERNAL_ERROR', 'a client cannot carry out this step', {
      details: { step: step.kind },
    })
  if (!backend.hasChords)
    throw new AppError('CONFIG_RESULT_BACKEND', 'this result backend has no chords', {
      details: { backend: backend.name, use: 'redis:// or postgres://' },
    })
  await backend.setChordSize(step.groupId, step.size, step.members)
}

const faults = {
  unroutable: ['BROKER_UNROUTABLE', 'the call could not be routed to any queue'],
  rejected: ['BROKER_REJECTED', 'the broker refused the call'],
  unknown: ['BROKER_UNAVAILABLE', 'the broker did not confirm the call; it may still have been sent'],
} as const

/** The details of an error list at most this many ids. */
const shownIds = 20

function notPublished(outcome: keyof typeof faults, messages: readonly OutgoingMessage[]): AppError {
  const [code, text] = faults[outcome]
  const reason = messages.map(refusalOf).find((words) => words !== null)
  const cause = outcome === 'rejected' && messages.map(passingRefusalOf).find((words) => words !== null)
  return new AppError(code, cause ? `${text}: ${cause}` : text, {
    details: {
      calls: messages.length,
      task_ids: messages.slice(0, shownIds).map(({ correlationId = '' }) => correlationId),
      exchange: messages[0]?.exchange ?? '',
      routing_key: messages[0]?.routingKey ?? '',
      ...(reason === undefined ? {} : { reason }),
    },
  })
}
