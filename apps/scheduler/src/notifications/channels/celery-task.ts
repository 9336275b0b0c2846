import { type Topology, declareMissingQueues } from '@celeriac/broker'
import { encodeTaskCall, newCall } from '@celeriac/celery'
import { messageOf, type Broker, type Clock } from '@celeriac/core'
import type { Logger } from '@celeriac/runtime'
import { createMessageCodec } from '@celeriac/queue'
import type { Notice } from '../notice.ts'
import type { Refusal } from '../outcome.ts'
import type { CeleryTarget } from '../targets.ts'

export interface SendDeps {
  readonly broker: Broker
  /** Throws if no worker can ever get a call of this queue. */
  readonly checkTaskQueue?: ((queue: string) => void) | undefined
  readonly topology: Topology
  /** It must tell the time of day, since receivers compare a webhook's timestamp with theirs. */
  readonly clock: Clock
  readonly logger: Logger
  readonly settings: { readonly publicUrl?: string | null }
}

/** The task counts as delivered when the broker has confirmed it. Its one argument is the payload. */
export async function sendTask(
  target: CeleryTarget,
  { id, payload }: Notice,
  deps: SendDeps,
): Promise<Refusal | null> {
  const { broker, topology, clock } = deps
  if (broker.state !== 'open') return { error: `the connection to the broker is ${broker.state}` }
  const queue = target.queue ?? topology.celeryQueue
  try {
    deps.checkTaskQueue?.(queue)
  } catch (error) {
    // The notification stays pending, so a restart with a task broker delivers it.
    return { error: messageOf(error) }
  }
  const call = { ...newCall(id, target.task, [payload], {}), ignoreResult: true }
  const route = { exchange: '', routingKey: queue, serializer: 'json', compression: null }
  const messages = [encodeTaskCall(call, route, await createMessageCodec(), clock.now())]
  let [outcome] = await broker.publish(messages)
  if (outcome === 'unroutable' && (await declareMissingQueues([queue], deps)))
    [outcome] = await broker.publish(messages)
  return outcome === 'confirmed' ? null : { error: `the broker did not confirm the task (${outcome})` }
}
