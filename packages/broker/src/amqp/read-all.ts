/**
 * Reads a queue without emptying it. A reader takes every message unacknowledged, and closes its channel, which returns them
 * and ends the consumer in one step. So a queue without consumers shows its true length. Reading publishes nothing, and
 * therefore works during a memory alarm.
 */
import { setTimeout as sleep } from 'node:timers/promises'
import { AppError, isAppError, messageOf, type ReadBodies } from '@celeriac/core'
import { jitteredBackoffMs } from '@celeriac/runtime'
import type { Channel, ConsumeMessage } from 'amqplib'
import { replyCodeOf, replyCodes } from './faults.ts'
import type { Session } from './session.ts'

/** Another reader has come first, or has deleted some of the messages that were counted. */
const silenceMs = 2_000
const turnBackoff = { firstMs: 10, longestMs: 500 }
const mostTries = 20
/** AMQP has 16 bits for the prefetch count. */
const largestPrefetch = 65_535

/** @throws AppError BROKER_UNAVAILABLE, with `reply_code` in its details if the broker has refused */
export async function readAll(session: Session, queue: string, read: ReadBodies): Promise<void> {
  try {
    for (let tries = 0; tries < mostTries; tries++) {
      if (await session.onChannel((channel) => tryReading(channel, queue, read))) return
      await sleep(jitteredBackoffMs(turnBackoff, tries))
    }
    throw new Error('other processes are reading it')
  } catch (cause) {
    if (isAppError(cause)) throw cause
    const code = replyCodeOf(cause)
    // A quorum queue without a leader is "not found" too, but in other words.
    if (code === replyCodes.notFound && messageOf(cause).includes('no queue')) return void (await read([]))
    const details = { queue, reason: messageOf(cause), ...(code !== undefined && { reply_code: code }) }
    throw new AppError('BROKER_UNAVAILABLE', 'the queue cannot be read', { details, cause })
  }
}

async function tryReading(channel: Channel, queue: string, read: ReadBodies): Promise<boolean> {
  const { messageCount, consumerCount } = await channel.checkQueue(queue)
  if (consumerCount > 0) return false
  const messages =
    messageCount === 0 ? [] : await take(channel, queue, Math.min(messageCount, largestPrefetch))
  if (messages === null) return false
  const last = messages.at(-1)
  if ((await read(messages.map(({ content }) => content))) && last !== undefined) channel.ack(last, true)
  return true
}

async function take(channel: Channel, queue: string, count: number): Promise<ConsumeMessage[] | null> {
  const messages: ConsumeMessage[] = []
  await channel.prefetch(count)
  return new Promise((resolve, reject) => {
    const timer = setTimeout(() => resolve(null), silenceMs)
    channel.once('close', () => clearTimeout(timer))
    channel.once('close', () => resolve(null))
    const receive = (message: ConsumeMessage | null): void => {
      if (message === null || messages.length === count) return
      if (messages.push(message) === count) resolve(messages)
      else timer.refresh()
    }
    channel.consume(queue, receive).catch(reject)
  })
}
