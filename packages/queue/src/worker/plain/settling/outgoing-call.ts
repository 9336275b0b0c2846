/** Turns a publication of a canvas plan into a message. */
import { delayedRoute } from '@celeriac/broker'
import {
  encodeTaskCall,
  type DeliveryOptions,
  type MessageCodec,
  type PublishStep,
  type TaskCall,
  type TaskValue,
} from '@celeriac/celery'
import { AppError, type Instant } from '@celeriac/core'
import { chooseRelay, type CallMessage } from '../../../destinations.ts'

export interface OutgoingCallOptions {
  readonly codec: MessageCodec
  /** This is put in front of the names of delay exchanges and of the default queue. */
  readonly prefix: string
  /** Names the queue for calls that name none. */
  readonly queueOf: (task: string) => string
  readonly origin: string
  /** @default `json` */
  readonly serializer?: string
}

/** These values hold where the call says nothing. */
export type UnsaidOfCall = Partial<Pick<TaskCall, 'ignoreResult' | 'argsrepr' | 'kwargsrepr'>>

/**
 * Sends a call straight to its queue, or by way of delayed delivery when it is due in a second or later.
 * @throws AppError BROKER_MESSAGE_UNENCODABLE, BROKER_CONTENT_REFUSED, CONFIG_INVALID
 */
export function outgoingCall(
  { call: planned, delivery }: PublishStep,
  options: OutgoingCallOptions,
  now: Instant,
  unsaid: UnsaidOfCall = {},
): CallMessage {
  const eta = dueAt(delivery, now)
  // The planned call has all of these keys already (see `newCall`), which keeps the spread fast.
  const call: TaskCall = {
    ...planned,
    eta: eta === null ? null : isoOf(eta),
    expires: expiryOf(delivery.expires, now),
    timelimit: [delivery.time_limit ?? null, delivery.soft_time_limit ?? null],
    origin: planned.origin ?? options.origin,
    argsrepr: planned.argsrepr ?? unsaid.argsrepr ?? null,
    kwargsrepr: planned.kwargsrepr ?? unsaid.kwargsrepr ?? null,
    ignoreResult: planned.ignoreResult ?? unsaid.ignoreResult ?? false,
    priority: delivery.priority ?? 0,
    properties: propertiesOf(delivery),
  }
  const target =
    typeof delivery.exchange === 'string' && delivery.exchange !== ''
      ? { exchange: delivery.exchange, routingKey: delivery.routing_key ?? '' }
      : { exchange: '', routingKey: delivery.queue ?? delivery.routing_key ?? options.queueOf(planned.task) }
  const relay = eta === null || target.exchange === '' ? null : chooseRelay(target, eta - now, options.prefix)
  const delayed =
    eta === null ? null : delayedRoute(eta - now, relay?.queue ?? target.routingKey, options.prefix)
  const message = encodeTaskCall(
    call,
    {
      exchange: (delayed ?? target).exchange,
      routingKey: (delayed ?? target).routingKey,
      serializer: delivery.serializer ?? options.serializer ?? 'json',
      compression: delivery.compression ?? null,
    },
    options.codec,
    now,
  )
  return delayed === null || relay === null ? message : { ...message, relay }
}

/** No worker reads a later one: years have four digits, in ISO 8601 and in Python. */
const lastInstant = Date.parse('9999-12-31T23:59:59.999Z')

function dueAt({ countdown, eta }: DeliveryOptions, now: Instant): Instant | null {
  if (eta !== null && eta !== undefined) return checked(instantOf(eta), 'eta')
  return typeof countdown === 'number' && countdown > 0 ? checked(now + countdown * 1_000, 'countdown') : null
}

/** What expires later than there are moments never does. */
function expiryOf(expires: DeliveryOptions['expires'], now: Instant): string | null {
  if (expires === null || expires === undefined) return null
  const at = typeof expires === 'number' ? now + expires * 1_000 : instantOf(expires)
  return at > lastInstant ? null : isoOf(checked(at, 'expires'))
}

const instantOf = (value: TaskValue): Instant =>
  value instanceof Date ? value.getTime() : typeof value === 'string' ? Date.parse(value) : NaN

function checked(at: Instant, option: string): Instant {
  if (at <= lastInstant) return at
  throw new AppError('CONFIG_INVALID', 'an option of a call is not a valid time', { details: { option } })
}

/** Writes the time as Python writes an aware datetime in UTC. */
const isoOf = (at: Instant): string => new Date(at).toISOString().replace('Z', '+00:00')

const propertyNames = ['app_id', 'message_id', 'type'] as const

function propertiesOf(delivery: DeliveryOptions): Readonly<Record<string, string>> {
  const properties: Record<string, string> = {}
  for (const name of propertyNames) {
    const value = delivery[name]
    if (typeof value === 'string') properties[name] = value
  }
  return properties
}
