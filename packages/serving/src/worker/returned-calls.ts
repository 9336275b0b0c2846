/**
 * A prediction comes back when the worker that had them was lost. A classic queue does not count deliveries, so
 * rows that end the process which scores them would end one worker after the other: a call that comes back is sent
 * again with the number of workers it has outlived, and with the deadline it has, before it is tried.
 */
import { AppError, type Delivery, type Instant, type OutgoingMessage } from '@celeriac/core'
import { copyOf, returnsOf } from '@celeriac/queue/worker'

/** This header says how many workers were lost while they had the call. */
export const lostWorkersHeader = 'celeriac_lost_workers'

export const lostWorkersOf = (delivery: Delivery): number => returnsOf(delivery, lostWorkersHeader)

/** The call once more, with what a redelivery does not tell. */
export function notedCopy(
  delivery: Delivery,
  { deadlineAt, now }: { readonly deadlineAt: Instant; readonly now: Instant },
): OutgoingMessage {
  const expires = new Date(deadlineAt).toISOString()
  return {
    ...copyOf(delivery, { expires, [lostWorkersHeader]: lostWorkersOf(delivery) }),
    persistent: delivery.persistent ?? false,
    expirationMs: Math.max(1, Math.ceil(deadlineAt - now)),
  }
}

export const workersLost = (workers: number): AppError =>
  new AppError(
    'TASK_PROCESS_DIED',
    `${workers} workers were lost while handling the call; its rows may be crashing them`,
    { details: { workers } },
  )
