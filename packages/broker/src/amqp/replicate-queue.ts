/**
 * Turns a classic queue of plain tasks into a quorum queue. RabbitMQ cannot change the type of a queue, so the messages wait
 * in a holding queue while it is deleted and declared again. A message leaves one queue only after the other has confirmed
 * it, and a second call finishes what an interrupted one began.
 */
import { AppError, messageOf, type QueueSpec } from '@celeriac/core'
import type { ConfirmChannel } from 'amqplib'
import { delayedDeliveryBinding } from '../delayed-delivery.ts'
import { declareAll, declareExclusiveQueue } from './declare-topology.ts'
import { replyCodeOf, replyCodes } from './faults.ts'
import { readDepths } from './queue-operations.ts'
import { closeQuietly, type Session } from './session.ts'

export interface ReplicatedQueue {
  readonly queue: string
  /** False if it was a quorum queue already. */
  readonly isConverted: boolean
  /** Messages that were carried over. */
  readonly messages: number
}

const batchSize = 200

/** Rejects with CONFIG_INVALID, before anything is moved, if the queue cannot be converted as it is. */
export async function replicateQueue(
  session: Session,
  queue: string,
  prefix: string,
): Promise<ReplicatedQueue> {
  const holding = `${queue}.celeriac-holding`
  const refuse = (message: string): AppError =>
    new AppError('CONFIG_INVALID', message, { details: { queue } })
  // This keeps a second call from deleting the holding queue under the first.
  await declareExclusiveQueue(session, { name: `${holding}.lock`, bindings: [] })
  const depths = await readDepths(session, [queue, holding])
  if (depths.length === 0) throw refuse('there is no such queue; give its name with the prefix')
  if (depths.some(({ isUnreachable }) => isUnreachable))
    throw refuse("the queue's node is down; start it first")
  const isClassic = !(await isPlainQueueOfType(session, queue, 'quorum'))
  if (isClassic && !(await isPlainQueueOfType(session, queue, 'classic')))
    throw refuse(
      'the queue has arguments, such as priorities; let it run empty, delete it and declare it as a quorum queue',
    )
  if (!isClassic && !depths.some((depth) => depth.queue === holding))
    return { queue, isConverted: false, messages: 0 }
  if (isClassic) {
    if (depths.some(({ consumers }) => consumers > 0))
      throw refuse('the queue has consumers; stop its workers first')
    await session.onChannel((channel) => channel.assertQueue(holding))
    if (!(await isPlainQueueOfType(session, holding, 'quorum'))) {
      await session.onChannel((channel) => channel.deleteQueue(holding, { ifEmpty: true }))
      throw refuse(
        'Celery clients could no longer declare the queue; first run: rabbitmqctl update_vhost_metadata VHOST --default-queue-type quorum',
      )
    }
    await emptyAndDelete(session, queue, holding)
    await declareAll(session, { queues: [{ name: queue, type: 'quorum' }] })
  }
  // The bindings went with the classic queue. Workers restore any others when they start.
  for (const binding of [
    { exchange: queue, routingKey: queue, queue },
    delayedDeliveryBinding(queue, { prefix }),
  ])
    await declareAll(session, { bindings: [binding] }).catch((error: unknown) => {
      if (replyCodeOf(error) !== replyCodes.notFound) throw error
    })
  const messages = await onConfirmChannel(session, (channel) => moveMessages(channel, holding, queue))
  await session.onChannel((channel) => channel.deleteQueue(holding))
  return { queue, isConverted: true, messages }
}

/** AMQP reveals a queue's type only by refusing another. A missing queue is created. */
async function isPlainQueueOfType(session: Session, name: string, type: QueueSpec['type']): Promise<boolean> {
  try {
    await session.onChannel((channel) => channel.assertQueue(name, { arguments: { 'x-queue-type': type } }))
    return true
  } catch (error) {
    if (replyCodeOf(error) === replyCodes.preconditionFailed) return false
    throw error
  }
}

/** Delayed calls may become due meanwhile, so the queue is deleted only if it is still empty. */
async function emptyAndDelete(session: Session, queue: string, holding: string): Promise<void> {
  for (;;) {
    try {
      return await onConfirmChannel(session, async (channel) => {
        await moveMessages(channel, queue, holding)
        await channel.deleteQueue(queue, { ifEmpty: true, ifUnused: true })
      })
    } catch (error) {
      if (!messageOf(error).includes('not empty')) throw error
    }
  }
}

async function moveMessages(channel: ConfirmChannel, from: string, to: string): Promise<number> {
  let isReturned = false
  channel.on('return', () => (isReturned = true))
  for (let moved = 0; ;) {
    let count = 0
    for (; count < batchSize; count++) {
      const message = await channel.get(from)
      if (message === false) break
      // RabbitMQ accepts a user id only from that user, and counts deliveries itself.
      const {
        userId: _userId,
        headers: { 'x-delivery-count': _count, ...headers } = {},
        ...properties
      } = message.properties
      channel.sendToQueue(to, message.content, { ...properties, headers, mandatory: true })
    }
    if (count === 0) return moved
    await channel.waitForConfirms()
    if (isReturned) throw new Error(`${to} was deleted`)
    channel.ackAll()
    moved += count
  }
}

async function onConfirmChannel<T>(
  session: Session,
  work: (channel: ConfirmChannel) => Promise<T>,
): Promise<T> {
  const channel = await session.openConfirmChannel()
  try {
    return await work(channel)
  } finally {
    await closeQuietly(channel)
  }
}
