import { returnsHeader } from '@celeriac/celery'
import type { Delivery } from '@celeriac/core'

/** What the copy says by which a task was sent back. */
export function notedReturns({ headers }: Pick<Delivery, 'headers'>): number {
  const noted = headers?.[returnsHeader]
  return typeof noted === 'number' && Number.isSafeInteger(noted) && noted > 0 ? noted : 0
}

/** Of a classic queue it is known that a message came before, not how often. */
export const returnsOf = (delivery: Delivery): number =>
  notedReturns(delivery) + (delivery.redelivered ? Math.max(delivery.deliveryCount, 1) : 0)
