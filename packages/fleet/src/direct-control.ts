/** Celery broadcasts every command, whatever its destination. A scheduler writes to the workers' own queues instead. */
import { controlQueue, type Topology } from '@celeriac/broker'
import type { Broker, Clock, OutgoingMessage, PublishOutcome } from '@celeriac/core'
import { encodeControlRequest, type ControlRequests } from '@celeriac/queue'
import type { Logger } from '@celeriac/runtime'

interface DirectControlDeps {
  readonly broker: Broker
  readonly topology: Topology
  readonly clock: Clock
  readonly logger: Logger
}

interface DirectOutcome {
  /** The message has not reached these workers. They have stopped, use Redis, or had to rename their queue. */
  readonly unreached: readonly string[]
  /** The connection broke, so other workers may have missed it too. */
  readonly isInDoubt: boolean
}

const messagesAtOnce = 500

/** Remote control on Redis is one pub/sub channel, without a queue for each worker. */
export const hasControlQueues = (broker: Broker): boolean => broker.canDelay !== true

/** Puts a control message into the queue of each worker. */
export async function sendToWorkers(
  workers: readonly string[],
  message: OutgoingMessage,
  { broker, topology }: Pick<DirectControlDeps, 'broker' | 'topology'>,
): Promise<DirectOutcome> {
  let isInDoubt = false
  const send = async (names: readonly string[], queueOf: (name: string) => string): Promise<string[]> => {
    // Anybody can send a heartbeat, and no queue has a longer name.
    const valid = names.filter((name) => Buffer.byteLength(queueOf(name)) <= 255)
    const missed: string[] = []
    while (valid.length > 0) {
      const batch = valid.splice(0, messagesAtOnce)
      const outcomes = await broker.publish(
        batch.map((name) => ({ ...message, exchange: '', routingKey: queueOf(name), mandatory: true })),
      )
      isInDoubt ||= outcomes.includes('unknown')
      missed.push(...batch.filter((_, at) => outcomes[at] === 'unroutable' || outcomes[at] === 'rejected'))
    }
    return missed
  }
  if (!hasControlQueues(broker)) return { unreached: workers, isInDoubt }
  let unreached = await send(workers, (name) => controlQueue(topology, name))
  // Python Celery puts the prefix after the worker's name.
  if (topology.prefix !== '')
    unreached = await send(unreached, (name) => `${name}.${topology.controlExchange}`)
  return { unreached, isInDoubt }
}

/** Configures a control client to use the queues of its destinations. Repeated questions should skip unreached workers. */
export function directControlOptions(
  deps: DirectControlDeps,
  whenUnreached: 'broadcast' | 'skip' = 'broadcast',
): ConstructorParameters<typeof ControlRequests>[0] {
  const { broker, topology, clock, logger } = deps
  return {
    broker: async () => broker,
    prefix: topology.prefix,
    serializer: 'json',
    clock,
    logger,
    async deliver({ target = {}, ...request }): Promise<readonly PublishOutcome[]> {
      const encode = (to: typeof target): OutgoingMessage =>
        encodeControlRequest(topology.controlExchange, { ...request, target: to })
      if (target.destination === undefined) return broker.publish([encode(target)])
      const { unreached, isInDoubt } = await sendToWorkers(target.destination, encode({}), deps)
      if (isInDoubt) return ['unknown']
      if (unreached.length === 0 || whenUnreached === 'skip') return ['confirmed']
      return broker.publish([encode({ destination: unreached })])
    },
  }
}
