import { purgeDelayed, topicMatches } from '@celeriac/broker'
import { AppError, type Broker, type Declaration } from '@celeriac/core'
import { listTargets, relayNameStart } from '../destinations.ts'
import { reportPurge } from '../history/report-purge.ts'
import type { AppLimits } from '../limits/app-limits.ts'
import type { Outbox } from '../outbox/outbox.ts'

export interface PurgeOptions {
  /** With false, the delayed calls in RabbitMQ and in the outbox stay. RabbitMQ's are found by reading those of all queues. @default true */
  readonly delayed?: boolean
}

/** Whose the delayed calls with one routing key are. */
type Owner = 'own' | 'other' | 'shared' | 'unknown'

interface PurgeDeps {
  readonly broker: Broker
  readonly prefix: string
  readonly limits: AppLimits
  readonly outbox: Outbox | null
  readonly declarations: ReadonlyMap<string, Declaration>
}

/** Implements `app.purge()` for one queue. It follows the way of a call, so that none escapes by moving on. */
export async function purgeQueue(
  queue: string,
  { delayed = true }: PurgeOptions,
  deps: PurgeDeps,
): Promise<number> {
  const { broker, prefix, limits, outbox } = deps
  // A call that is delayed while the levels are read may be missed.
  const startedAt = Date.now()
  const unsent = (await outbox?.purge(queue, delayed)) ?? 0
  const { purged, unknownKeys } = delayed ? await purgeLevels(queue, deps) : { purged: 0, unknownKeys: [] }
  const messages = purged + (await broker.purge(queue))
  const stored = await limits.purge(queue)
  // An application that only calls tasks, such as the command line, may not know the workers' limit store.
  const isComplete = stored > 0 || limits.isUsed
  await reportPurge(broker, prefix, [queue], {
    ...(delayed && unknownKeys.length === 0 && { purged_delayed: true, at: startedAt }),
    ...(!isComplete && { purged_at_most: messages }),
  })
  const total = unsent + messages + stored
  if (unknownKeys.length === 0) return total
  throw new AppError(
    'CONFIG_INVALID',
    `${total} calls were purged, but delayed calls that go through an exchange remain, and may belong to ${queue}; purge from an application whose option queues declares it, or leave the delayed calls out`,
    { details: { routing_keys: unknownKeys.slice(0, 10) } },
  )
}

/** A client cannot read a queue's bindings, so the queue of a routing key is known only from the declarations. */
async function purgeLevels(
  queue: string,
  { broker, prefix, declarations }: PurgeDeps,
): Promise<{ readonly purged: number; readonly unknownKeys: readonly string[] }> {
  const leadsTo = (name: string, key: string): boolean =>
    listTargets(name, declarations).some(
      (target) =>
        key === target.routingKey ||
        (target.exchange !== '' &&
          (key.startsWith(relayNameStart(target, prefix)) || topicMatches(target.routingKey, key))),
    )
  const verdicts = new Map<string, Owner>()
  const judge = (key: string): Owner => {
    if (key === queue) return 'own'
    const isOthers = [...declarations.keys()].some((name) => name !== queue && leadsTo(name, key))
    if (leadsTo(queue, key)) return isOthers ? 'shared' : 'own'
    return isOthers ? 'other' : 'unknown'
  }
  const purged = await purgeDelayed(broker, prefix, (key) => {
    if (!verdicts.has(key)) verdicts.set(key, judge(key))
    return verdicts.get(key) === 'own'
  })
  const keysOf = (verdict: Owner): string[] =>
    [...verdicts].flatMap(([key, each]) => (each === verdict ? key : []))
  // A queue that is declared without a pattern gets no other keys.
  const bindings = declarations.get(queue)?.bindings ?? []
  const isKnown = declarations.has(queue) && bindings.every(({ routingKey }) => !/[*#]/.test(routingKey))
  const doubtful = isKnown ? [] : keysOf('unknown')
  const named = doubtful.length === 0 ? [] : await broker.depths(doubtful)
  const isQueue = (key: string): boolean =>
    !key.startsWith(`${prefix}celeriac.relay.`) && named.some((depth) => depth.queue === key)
  return { purged, unknownKeys: [...keysOf('shared'), ...doubtful.filter((key) => !isQueue(key))] }
}
