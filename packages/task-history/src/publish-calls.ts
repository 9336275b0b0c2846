import { declareMissingQueues } from '@celeriac/broker'
import type { OutgoingMessage, PublishOutcome } from '@celeriac/core'
import { requireTaskBroker, type CallDeps } from './call-selection.ts'

/**
 * A missing queue is reported as `unroutable`, since it is probably a typing error. On Redis it is declared instead,
 * because Python workers read their queues without declaring them.
 */
export async function publishCalls(
  messages: readonly OutgoingMessage[],
  deps: CallDeps,
): Promise<readonly PublishOutcome[]> {
  const broker = requireTaskBroker(deps)
  const outcomes = await broker.publish(messages)
  const missed = messages.filter((_, index) => outcomes[index] === 'unroutable')
  if (missed.length === 0 || deps.isTaskBrokerRedis !== true) return outcomes
  const queues = missed.map(({ routingKey }) => routingKey)
  if (!(await declareMissingQueues(queues, { broker, logger: deps.logger }))) return outcomes
  const repeated = [...(await broker.publish(missed))]
  return outcomes.map((outcome) => (outcome === 'unroutable' ? (repeated.shift() ?? 'unknown') : outcome))
}
