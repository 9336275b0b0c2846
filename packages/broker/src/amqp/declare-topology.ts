import {
  AppError,
  isAppError,
  messageOf,
  type Declaration,
  type PrivateQueueOptions,
  type QueueSpec,
} from '@celeriac/core'
import type { Channel } from 'amqplib'
import { queueArguments } from '../queue-arguments.ts'
import { replyCodeOf, replyCodes } from './faults.ts'
import type { Session } from './session.ts'
import { askQueue } from './stranded-queues.ts'

/**
 * Asserts all of it. Throws BROKER_UNAVAILABLE naming the queue or exchange that exists with other arguments (its cause
 * is permanent), and what the driver throws for a connection that broke.
 */
export async function declareAll(session: Session, declaration: Declaration): Promise<void> {
  const { queues = [] } = declaration
  try {
    await declareInOrder(session, declaration)
  } catch (error) {
    const refused = queues.find(({ name }) => isAppError(error) && error.details['queue'] === name)
    const amended = refused && amendQueue(refused, error)
    if (amended === undefined) throw error
    // Before RabbitMQ 3.13, an explicit type does not match a queue that was created without one.
    const rest = /current is none/.test(reasonOf(error)) ? [] : [amended]
    return declareAll(session, {
      ...declaration,
      queues: queues.flatMap((queue) => (queue === refused ? rest : [queue])),
    })
  }
  // A quorum queue with a single active consumer refuses to be fetched from.
  for (const { name, expiresMs, isAutoDelete = false, isSingleActiveConsumer = false } of queues)
    if (expiresMs !== undefined && !isAutoDelete && !isSingleActiveConsumer)
      await askQueue(session, name, (channel) => restartExpiry(channel, name))
}

/**
 * Fetching restarts the expiry of a queue. Declaring does not, for a quorum queue or without waiting for the answer. A queue
 * with a consumer does not expire, and is left alone: each fetch counts towards the delivery limit of its first message.
 */
async function restartExpiry(channel: Channel, queue: string): Promise<void> {
  if ((await channel.checkQueue(queue)).consumerCount === 0) await channel.get(queue)
}

/**
 * In a virtual host whose default type is quorum, RabbitMQ refuses a queue without a type if it exists as a classic queue
 * from before that default, or has an argument that only classic queues take.
 */
const needsExplicitType = (queue: QueueSpec, refusal: unknown): boolean =>
  !('x-queue-type' in queueArguments(queue)) &&
  /'x-queue-type'.*received (the value )?'quorum'|invalid arg .* rabbit_quorum_queue/.test(reasonOf(refusal))

/** Gives the declaration that this server takes in place of a refused one. */
function amendQueue(queue: QueueSpec, refusal: unknown): QueueSpec | undefined {
  const { 'x-consumer-timeout': timeoutMs, ...others } = queue.arguments ?? {}
  // From RabbitMQ 4.3 a classic queue has no timeout, and from 4.3.2 it refuses the argument.
  if (
    timeoutMs !== undefined &&
    /invalid arg 'x-consumer-timeout'.* rabbit_classic_queue/.test(reasonOf(refusal))
  )
    return { ...queue, arguments: others }
  if (!needsExplicitType(queue, refusal)) return undefined
  return { ...queue, arguments: { ...queue.arguments, 'x-queue-type': 'classic' } }
}

const reasonOf = (error: unknown): string => messageOf(isAppError(error) ? error.cause : error)

async function declareInOrder(session: Session, declaration: Declaration): Promise<void> {
  const { exchanges = [], queues = [], bindings = [] } = declaration
  await session.onChannel(async (channel) => {
    // One after the other: a refusal closes the channel, and only so is it known which declaration it was.
    for (const { name, type, isDurable } of exchanges)
      await named({ exchange: name }, () => channel.assertExchange(name, type, { durable: isDurable }))
    for (const queue of queues) await named({ queue: queue.name }, () => declareQueue(channel, queue))
    for (const { exchange, routingKey, ...target } of bindings)
      if ('queue' in target) await bindQueue(channel, target.queue, exchange, routingKey)
      else
        await named({ exchange: target.toExchange, from_exchange: exchange }, () =>
          channel.bindExchange(target.toExchange, exchange, routingKey),
        )
  })
}

const queueDeclareMethod = (50 << 16) | 10

/**
 * The answer to a declaration holds the queue's depth, so it never comes for a stranded queue. A classic queue is therefore
 * declared with `nowait`, which amqplib does not offer. The next request on the channel reports a refusal.
 */
async function declareQueue(channel: Channel, queue: QueueSpec): Promise<unknown> {
  const options = { durable: true, autoDelete: queue.isAutoDelete ?? false, arguments: queueArguments(queue) }
  if (queue.type === 'quorum') return channel.assertQueue(queue.name, options)
  const fields = { ...options, queue: queue.name, ticket: 0, passive: false, exclusive: false, nowait: true }
  const driver = channel as unknown as { sendImmediately(method: number, fields: object): void }
  driver.sendImmediately(queueDeclareMethod, fields)
  return channel.prefetch(0)
}

/** Declares an exclusive queue and its bindings; the broker deletes it with the connection. */
export async function declareExclusiveQueue(session: Session, queue: PrivateQueueOptions): Promise<void> {
  const { name, bindings, messageTtlMs, expiresMs } = queue
  await session.onChannel(async (channel) => {
    await named({ queue: name }, () =>
      channel.assertQueue(name, {
        exclusive: true,
        durable: false,
        ...(messageTtlMs === undefined ? {} : { messageTtl: messageTtlMs }),
        ...(expiresMs === undefined ? {} : { expires: expiresMs }),
      }),
    )
    for (const { exchange, routingKey } of bindings) await bindQueue(channel, name, exchange, routingKey)
  })
}

const bindQueue = (channel: Channel, queue: string, exchange: string, routingKey: string): Promise<void> =>
  named({ queue, exchange }, () => channel.bindQueue(queue, exchange, routingKey))

async function named(what: Readonly<Record<string, string>>, declare: () => Promise<unknown>): Promise<void> {
  try {
    await declare()
  } catch (cause) {
    const code = replyCodeOf(cause)
    if (code === undefined) throw cause
    // An argument that the queue's type does not take has the same code as a conflict.
    const refusal = /- invalid /.test(messageOf(cause)) ? undefined : refusals[code]
    throw new AppError('BROKER_UNAVAILABLE', refusal ?? 'the broker refused a declaration', {
      details: { ...what, reply_code: code, reason: messageOf(cause) },
      cause,
    })
  }
}

const refusals: Readonly<Record<number, string>> = {
  [replyCodes.preconditionFailed]:
    'a queue or exchange exists with other arguments; delete it, or use another prefix',
  [replyCodes.resourceLocked]: 'the queue belongs to another connection',
  [replyCodes.notFound]: 'a binding names a queue or exchange that does not exist',
}
