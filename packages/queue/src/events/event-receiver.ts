import { buildTopology } from '@celeriac/broker'
import { createSerializers, serializerNames } from '@celeriac/celery'
import { messageOf, type Broker, type Delivery } from '@celeriac/core'
import { newId, silentLogger, type Logger } from '@celeriac/runtime'
import { declareMissing } from '../declare-missing.ts'
import { encodeControlRequest } from '../control/control-message.ts'
import { LamportClock } from '../control/lamport-clock.ts'
import { listenPrivately } from '../control/private-queue.ts'
import {
  parseCeleryEvent,
  type CeleryEvent,
  type CeleryEventOf,
  type CeleryEventType,
} from './celery-event.ts'

/** The handlers by the type of event. `*` gets the events that no other handler is for. A handler must not throw. */
export type EventHandlers = {
  readonly [Type in CeleryEventType]?: (event: CeleryEventOf<Type>) => void
} & { readonly '*'?: (event: CeleryEvent) => void }

export interface EventReceiverOptions {
  /** It must be started. */
  readonly broker: Broker
  readonly prefix: string
  readonly handlers: EventHandlers
  /** Which events: `#` all, `task.#`, `worker.heartbeat` … Batches of task events come under `task.multi`. @default `#` */
  readonly routingKey?: string
  /** Asks the workers for a heartbeat when listening begins, so that they are known at once. @default true */
  readonly wakeUp?: boolean
  readonly logger?: Logger
}

export interface EventReceiver {
  /** It may be called more than once. */
  stop(): Promise<void>
}

/** These are Celery's `event_queue_ttl` and `event_queue_expires`. A slow monitor misses events, and workers do not suffer. */
const messageTtlMs = 5_000
const expiresMs = 60_000

const serializers = createSerializers({ accept: serializerNames })

/**
 * Listens to `celeryev` until it is stopped, over lost connections too: what is sent without one is missed. Events of one
 * worker come in their order; those of several do so by their logical clocks only (see `ClusterState`).
 * @throws AppError BROKER_UNAVAILABLE
 */
export async function receiveEvents(options: EventReceiverOptions): Promise<EventReceiver> {
  const { broker, prefix, handlers, routingKey = '#', wakeUp = true, logger = silentLogger() } = options
  const { eventExchange, controlExchange } = buildTopology({ prefix })
  const logicalClock = new LamportClock()
  await declareMissing(broker, {
    exchanges: [
      { name: eventExchange, type: 'topic', isDurable: true },
      { name: controlExchange, type: 'fanout', isDurable: false },
    ],
  })
  const stop = await listenPrivately(broker, {
    name: `${eventExchange}.${newId()}`,
    bindings: [{ exchange: eventExchange, routingKey }],
    messageTtlMs,
    expiresMs,
    onDelivery: (delivery) => {
      for (const event of readEvents(delivery, logger)) handle(ordered(event, logicalClock), handlers)
    },
    onActive: () => {
      if (!wakeUp) return
      const request = { method: 'heartbeat', arguments: {}, clock: logicalClock.forward() }
      broker.publish([encodeControlRequest(controlExchange, request)]).catch((error: unknown) => {
        logger.debug({ reason: messageOf(error) }, 'workers could not be asked for heartbeats')
      })
    },
  })
  return { stop }
}

/** One event that cannot be read does not spoil those beside it. */
function* readEvents({ body, contentType }: Delivery, logger: Logger): Generator<CeleryEvent> {
  const warn = (error: unknown): void =>
    logger.warn({ reason: messageOf(error) }, 'an event could not be read')
  let value: unknown
  try {
    value = serializers.decode(body, contentType)
  } catch (error) {
    warn(error)
    return
  }
  for (const each of Array.isArray(value) ? (value as readonly unknown[]) : [value])
    try {
      yield parseCeleryEvent(each)
    } catch (error) {
      warn(error)
    }
}

/** Clients do not take part in the logical clock: what they send comes before all that this listener hears later. */
function ordered(event: CeleryEvent, logicalClock: LamportClock): CeleryEvent {
  if (event.type === 'task-sent') return { ...event, clock: Math.max(0, logicalClock.value - 1) }
  if (event.clock > 0) logicalClock.adjust(event.clock)
  return event.clock > 0 ? event : { ...event, clock: logicalClock.forward() }
}

function handle(event: CeleryEvent, handlers: EventHandlers): void {
  const own = Object.hasOwn(handlers, event.type) ? handlers[event.type as CeleryEventType] : undefined
  const handler = (own ?? handlers['*']) as ((given: CeleryEvent) => void) | undefined
  handler?.(event)
}
