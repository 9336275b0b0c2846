import { identityOf, isDelayLevel, undelayedRoutingKey } from '@celeriac/broker'
import { defined } from '@celeriac/celery'
import type { Instant, OutboxEntry, OutgoingMessage } from '@celeriac/core'
import type { CallMessage } from '../destinations.ts'

/** The format of the outbox's `message` column. It gains only optional fields, because any release may relay it. */
type StoredCall = Omit<OutgoingMessage, 'body'> & { readonly body: string; readonly broker?: string }

/**
 * A delayed call waits in the outbox and is then sent straight to its target. The broker's delay would start only once
 * the call is relayed, and so come too late.
 */
export function toOutboxEntry(
  message: CallMessage,
  now: Instant,
  prefix: string,
  broker?: string,
): OutboxEntry {
  const { headers, priority, persistent, expirationMs, maxBytes, body } = message
  const { exchange, routingKey } = isDelayLevel(message.exchange, prefix)
    ? (message.relay ?? { exchange: '', routingKey: undelayedRoutingKey(message.routingKey) })
    : message
  // The store expects the broker first, and `targetText` the target just before the body.
  const stored: StoredCall = {
    ...defined({ broker }),
    ...identityOf(message),
    ...defined({ headers, priority, persistent, expirationMs, maxBytes }),
    exchange,
    routingKey,
    body: Buffer.from(body).toString('base64'),
  }
  const eta = headers?.['eta']
  const delayMs = typeof eta === 'string' ? Math.max(0, Date.parse(eta) - now) : 0
  return { message: JSON.stringify(stored), delayMs }
}

/** Gives a part of the text of every call with this target, and of no other. */
export const targetText = ({
  exchange,
  routingKey,
}: Pick<OutgoingMessage, 'exchange' | 'routingKey'>): string =>
  `${JSON.stringify({ exchange, routingKey }).slice(1, -1)},"body":"`

export const idText = (correlationId: string): string => JSON.stringify({ correlationId }).slice(1, -1)

/** Returns null for a text that is no stored call. */
export function readStoredCall(text: string): OutgoingMessage | null {
  try {
    const stored = JSON.parse(text) as StoredCall
    if (typeof stored.exchange !== 'string' || typeof stored.routingKey !== 'string') return null
    return { ...stored, body: Buffer.from(stored.body, 'base64') }
  } catch {
    return null
  }
}
