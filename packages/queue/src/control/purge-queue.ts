import { purgeDelayed } from '@celeriac/broker'
import type { Broker } from '@celeriac/core'
import { reportPurge } from '../history/report-purge.ts'
import type { AppLimits } from '../limits/app-limits.ts'

export interface PurgeOptions {
  /** On RabbitMQ, also deletes the queue's delayed calls. This reads the delayed calls of all queues. @default false */
  readonly delayed?: boolean
}

/** Implements `app.purge()` for one queue. */
export async function purgeQueue(
  queue: string,
  { delayed = false }: PurgeOptions,
  {
    broker,
    prefix,
    limits,
  }: { readonly broker: Broker; readonly prefix: string; readonly limits: AppLimits },
): Promise<number> {
  // A call that is delayed while the levels are read may be missed.
  const startedAt = Date.now()
  const messages = (delayed ? await purgeDelayed(broker, prefix, queue) : 0) + (await broker.purge(queue))
  const stored = await limits.purge(queue)
  // An application that only calls tasks, such as the command line, may not know the workers' limit store.
  const isComplete = stored > 0 || limits.isUsed
  await reportPurge(broker, prefix, [queue], {
    ...(delayed && { purged_delayed: true, at: startedAt }),
    ...(!isComplete && { purged_at_most: messages }),
  })
  return messages + stored
}
