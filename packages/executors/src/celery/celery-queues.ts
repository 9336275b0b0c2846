/** Declares the queues of a Celery application with kombu's arguments, so that Python's callers and workers can declare them too. */
import { delayedDeliveryBinding, delayedDeliveryExchange } from '@celeriac/broker'
import type { Declaration, QueueSpec } from '@celeriac/core'
import type { ManifestQueue } from './manifest.ts'

const isQuorum = (queue: ManifestQueue): boolean => queue.arguments['x-queue-type'] === 'quorum'

/** With any quorum queue, Python's callers delay each call themselves, unless its exchange is direct. They know no prefix. */
export const hasQuorumQueue = (queues: readonly ManifestQueue[]): boolean => queues.some(isQuorum)

export function declareQueues(queues: readonly ManifestQueue[]): Map<string, Declaration> {
  const names = new Set(queues.map(({ name }) => name))
  const listDelayedKeys = ({ name, bindings }: ManifestQueue): string[] =>
    bindings
      // A fanout queue without a key gets the default queue's, whose delayed calls must not come here too.
      .filter(({ type, key }) => type === 'topic' || (type === 'fanout' && (key === name || !names.has(key))))
      .flatMap(({ key }) => (key === '' ? [] : [key]))
  const delaysCalls = hasQuorumQueue(queues)
  return new Map(
    queues.map((each) => [each.name, declareQueue(each, delaysCalls ? listDelayedKeys(each) : [])]),
  )
}

function declareQueue(queue: ManifestQueue, delayedKeys: readonly string[]): Declaration {
  const { name, bindings, arguments: given } = queue
  const type = isQuorum(queue) ? 'quorum' : 'classic'
  const spec: QueueSpec = { name, type, arguments: given, ...(queue.auto_delete && { isAutoDelete: true }) }
  const delivery = { name: delayedDeliveryExchange(), type: 'topic', isDurable: true } as const
  return {
    queues: [spec],
    exchanges: [
      ...bindings.map((each) => ({ name: each.exchange, type: each.type, isDurable: each.durable })),
      ...(delayedKeys.length > 0 ? [delivery] : []),
    ],
    bindings: [
      ...bindings.map(({ exchange, key }) => ({ exchange, routingKey: key, queue: name })),
      ...delayedKeys.map((routingKey) => delayedDeliveryBinding(name, { routingKey })),
    ],
  }
}
