import {
  decodeModelChanged,
  decodeModelsRouted,
  encodeModelsWanted,
  explainTaskName,
  isModelChanged,
  isModelsRouted,
  predictTaskName,
  type ModelChanged,
} from '@celeriac/contracts/messages'
import {
  AppError,
  isAppError,
  maskJson,
  messageOf,
  type Delivery,
  type OutgoingMessage,
} from '@celeriac/core'
import {
  listenPrivately,
  type StopListening,
  type Room,
  mostLostWorkers,
  TaskConsumer,
  type ConsumerOptions,
  type WorkerExtension,
} from '@celeriac/queue/worker'
import {
  activeTracer,
  errorTypeOf,
  maskKnownSecrets,
  newId,
  sleep,
  startRunSpan,
  within,
  type Tracer,
} from '@celeriac/runtime'
import { setImmediate } from 'node:timers/promises'
import type { PredictAnswer, PredictOptions } from './predict-runtime.ts'
import { failureMessage, predictionMessage } from './prediction-answers.ts'
import { readPrediction, type PredictMessage, type ReceivedCall } from './prediction-call.ts'
import { lostWorkersOf, notedCopy, workersLost } from './returned-calls.ts'

/** How long a new worker waits to hear from a scheduler which models are asked for. */
const hearMs = 250
/** The time that an ack gets to travel from the socket to the broker. */
const ackSentMs = 100
/** How long a new worker loads models before it takes calls. Where it is the only worker, nobody serves meanwhile. */
const warmUpMs = 2_000

/** Makes a worker answer predictions. */
export function createPredictExtension(node: ConsumerOptions, options: PredictOptions): WorkerExtension {
  const consumer = new PredictWorker({ ...node, ...options })
  return {
    consumers: [consumer],
    services: [options.runtime],
    setBlocked: (reason) => consumer.setPaused(reason !== undefined),
  }
}

/**
 * Answers predictions: calls with a deadline. A call is acked when the broker has its answer: a worker that dies before
 * leaves its calls to another one, while they are in time, three times at most (`returned-calls.ts`). Nothing else is
 * tried twice here: an answer that is late or lost is the caller's deadline, and the caller decides.
 * Calls wait for no slot, because the runtime gathers them into batches.
 */
export class PredictWorker extends TaskConsumer<PredictMessage, ConsumerOptions & PredictOptions> {
  readonly queue = this.options.queue
  #stopListening?: StopListening
  /** The loads of models that are under way. */
  readonly #loads = new Set<Promise<void>>()
  /** The copies of returned calls that the broker has not confirmed yet. */
  readonly #notings = new Set<Promise<boolean>>()

  /** Calls are taken when the models that traffic is routed to are loaded, or soon after. */
  async start(): Promise<void> {
    if (this.isStopping) return
    const { queue, runtime, clock, logger } = this.options
    if (runtime.route !== undefined) await this.#listen()
    if (this.isStopping) return this.#stopListening?.()
    if (this.#loads.size === 0) return this.consume(queue)
    void within(warmUpMs, Promise.all(this.#loads), clock)
      .then((loaded) => {
        if (loaded === undefined) logger.warn('models are still being loaded; calls for them wait')
        return this.consume(queue)
      })
      .catch((err: unknown) => logger.error({ err }, 'the predict worker takes no calls'))
  }

  /** No call is given back, because its return would count as a lost worker. All that were taken are answered. */
  override async stopTaking(): Promise<void> {
    await Promise.all([super.stopTaking(), this.#stopListening?.()])
    await this.drained()
  }

  setPaused(isPaused: boolean): void {
    this.isPaused = isPaused
    void this.adjusted()
  }

  protected room(): Room {
    return { kind: 'steady', prefetch: this.options.prefetch }
  }

  protected read(delivery: Delivery): PredictMessage {
    return readPrediction(delivery, this.options.clock.now())
  }

  protected onMalformed({ correlationId = '', replyTo = '' }: Delivery, error: AppError): void {
    if (correlationId === '' || replyTo === '') return
    const failure = failureMessage(correlationId, replyTo, this.options.worker, error)
    this.#send(failure, 'the sender of a malformed message was not told')
  }

  protected take(delivery: Delivery, message: PredictMessage): void {
    this.track(this.#handle(delivery, message))
  }

  #send(message: OutgoingMessage, warning: string): void {
    this.options.broker.publish([message]).catch((err: unknown) => this.options.logger.warn({ err }, warning))
  }

  /** Hears which models are routed to, so that they are warm before their first request, and waits for a first answer. */
  async #listen(): Promise<void> {
    const { broker, topology, clock, queue, logger } = this.options
    const name = `${queue}.changes.${newId()}`
    const question = encodeModelsWanted(topology.modelExchange, name)
    // Every predict worker would read a broadcast, so it is only for schedulers that do not listen at this address.
    const route = { exchange: topology.controlReplyExchange, routingKey: topology.modelExchange }
    const ask = async (): Promise<void> => {
      const [outcome] = await broker.publish([{ ...question, ...route, mandatory: true }]).catch(() => [])
      if (outcome !== 'confirmed') this.#send(question, 'schedulers were not asked which models they serve')
    }
    let onHeard: () => void
    const heard = new Promise<void>((resolve) => (onHeard = resolve))
    this.#stopListening = await listenPrivately(broker, {
      name,
      bindings: [{ exchange: topology.modelExchange, routingKey: '' }],
      onDelivery: (delivery) => {
        try {
          if (isModelChanged(delivery)) this.#route([decodeModelChanged(delivery)])
          if (!isModelsRouted(delivery)) return
          this.#route(decodeModelsRouted(delivery))
          onHeard()
        } catch (err) {
          logger.warn({ err }, 'a change of a model cannot be read')
        }
      },
      onActive: () => void ask(),
    })
    await within(hearMs, heard, clock)
  }

  #route(models: readonly ModelChanged[]): void {
    const { runtime } = this.options
    for (const { name, load, unload } of models) {
      const uris = load.map(({ uri }) => uri)
      const loading = runtime.route?.({ name, uris, unload: unload ?? [] }) ?? Promise.resolve()
      this.#loads.add(loading)
      void loading.finally(() => this.#loads.delete(loading))
    }
  }

  async #handle(delivery: Delivery, message: PredictMessage): Promise<void> {
    const { broker, clock, logger } = this.options
    const lostWorkers = lostWorkersOf(delivery)
    try {
      if (message.call !== null && lostWorkers > 0) {
        if (delivery.redelivered && (await this.#isNoted(delivery, message.call))) return
        // Copies may come before their originals are acked. Rows that end this process must not take the acks with them.
        await Promise.allSettled(this.#notings)
        // An ack reaches the socket after two turns of the event loop. A timer alone may fire earlier if the loop is busy.
        await setImmediate()
        await setImmediate()
        await sleep(ackSentMs, clock)
      }
      const answer = await this.#answer(delivery, message, lostWorkers)
      // If the connection breaks before the confirm, the ack does nothing and the broker delivers the call again.
      if (answer !== null && answer.routingKey !== '') await broker.publish([answer])
      delivery.ack()
    } catch (err) {
      logger.error({ err }, 'a prediction was not answered')
      delivery.reject()
    }
  }

  /** Tells whether a copy that counts the lost workers has taken the place of the call. A full queue takes no copy. */
  async #isNoted(delivery: Delivery, { deadlineAt }: ReceivedCall): Promise<boolean> {
    const { broker, clock } = this.options
    const now = clock.now()
    if (deadlineAt <= now || lostWorkersOf(delivery) >= mostLostWorkers) return false
    const noting = broker.publish([notedCopy(delivery, { deadlineAt, now })]).then(([outcome]) => {
      if (outcome === 'confirmed') delivery.ack()
      return outcome === 'confirmed'
    })
    this.#notings.add(noting)
    return noting.finally(() => this.#notings.delete(noting))
  }

  /** Resolves with null when nobody waits for an answer any more. */
  async #answer(
    delivery: Delivery,
    received: PredictMessage,
    lostWorkers: number,
  ): Promise<OutgoingMessage | null> {
    const { runtime, clock, worker } = this.options
    const { id, task, replyTo, call } = received
    if (call === null) {
      const error = new AppError('TASK_ALGORITHM_NOT_FOUND', 'this queue takes predictions only', {
        details: { task, known: [predictTaskName, explainTaskName] },
      })
      return failureMessage(id, replyTo, worker, error)
    }
    if (call.deadlineAt <= clock.now()) return null
    if (lostWorkers >= mostLostWorkers) return failureMessage(id, replyTo, worker, workersLost(lostWorkers))
    try {
      const tracer = activeTracer()
      const answer = await (tracer === null
        ? runtime.predict(call)
        : this.#predictTraced(tracer, delivery, call))
      return predictionMessage(received, worker, answer)
    } catch (error) {
      const fault = isAppError(error) ? error : new AppError('INTERNAL_ERROR', messageOf(error))
      // A model's own code may fail with any text.
      const details = maskJson(fault.details, maskKnownSecrets)
      return failureMessage(
        id,
        replyTo,
        worker,
        new AppError(fault.code, maskKnownSecrets(fault.message), { details }),
      )
    }
  }

  async #predictTraced(tracer: Tracer, delivery: Delivery, call: ReceivedCall): Promise<PredictAnswer> {
    const { runtime, worker } = this.options
    const span = startRunSpan(tracer, delivery, {
      'celery.hostname': worker,
      'celeriac.rows': call.rows.length,
    })
    try {
      const answer = await runtime.predict(call)
      const attributes = {
        'celeriac.model': answer.model.name,
        'celeriac.runtime': answer.runtime,
        'celeriac.queue_ms': answer.timing.queueMs,
        'celeriac.compute_ms': answer.timing.computeMs,
      }
      span.end({ attributes })
      return answer
    } catch (error) {
      span.end({ error: errorTypeOf(error) })
      throw error
    }
  }
}
