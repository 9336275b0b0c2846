import { AppError, messageOf, type JsonObject, type QueueDepth } from '@celeriac/core'
import type { Channel } from 'amqplib'
import { replyCodeOf, replyCodes } from './faults.ts'
import { closeQuietly, type Session } from './session.ts'
import { answerOrStranded, isKnownAsStranded, rememberStranded, stranded } from './stranded-queues.ts'

/** Drops what waits in the queue; tells how many messages that were. */
export async function purgeQueue(session: Session, queue: string): Promise<number> {
  const [depth] = await readDepths(session, [queue])
  if (depth?.isUnreachable === true)
    throw new AppError('BROKER_UNAVAILABLE', 'the queue cannot be purged while its node is down', {
      details: { queue },
    })
  try {
    const { messageCount } = await session.onChannel((channel) => channel.purgeQueue(queue))
    return messageCount
  } catch (cause) {
    if (replyCodeOf(cause) === replyCodes.notFound) return 0
    throw refused('the queue cannot be purged', { queue }, cause)
  }
}

/** Deletes the queue, if there is one. */
export async function deleteQueue(session: Session, queue: string): Promise<void> {
  try {
    await session.onChannel((channel) => channel.deleteQueue(queue))
  } catch (cause) {
    throw refused('the queue cannot be deleted', { queue }, cause)
  }
}

/** Reads depths by passive declaration. One that fails closes its channel, so a missing queue costs a new one. */
export async function readDepths(session: Session, queues: readonly string[]): Promise<QueueDepth[]> {
  const depths: QueueDepth[] = []
  let channel: Channel | null = null
  try {
    for (const queue of queues) {
      if (isKnownAsStranded(session, queue)) {
        depths.push(unreachable(queue))
        continue
      }
      channel ??= await session.openChannel()
      try {
        const request = channel.checkQueue(queue)
        const answer = await answerOrStranded(session, request)
        if (answer !== stranded) {
          depths.push({ queue, messages: answer.messageCount, consumers: answer.consumerCount })
          continue
        }
        depths.push(unreachable(queue))
        rememberStranded(session, queue, request)
        // The channel closes after the pending request.
        void closeQuietly(channel)
        channel = null
      } catch (error) {
        const code = replyCodeOf(error)
        if (code !== replyCodes.notFound && code !== replyCodes.resourceLocked) throw error
        channel = null
      }
    }
    return depths
  } catch (cause) {
    throw refused('the depth of the queues cannot be read', {}, cause)
  } finally {
    if (channel !== null) await closeQuietly(channel)
  }
}

const unreachable = (queue: string): QueueDepth => ({ queue, messages: 0, consumers: 0, isUnreachable: true })

const refused = (message: string, what: JsonObject, cause: unknown): AppError =>
  new AppError('BROKER_UNAVAILABLE', message, { details: { ...what, reason: messageOf(cause) }, cause })
