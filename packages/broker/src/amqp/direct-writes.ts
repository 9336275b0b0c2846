import type { Channel } from 'amqplib'
import type { Writable } from 'node:stream'

/** The internals of amqplib's channel and connection that this module uses. */
interface DriverChannel {
  readonly ch: number
  readonly connection: {
    readonly stream: Writable
    readonly channels: readonly ({ readonly buffer: { write(frame: Buffer): boolean } } | null)[]
  }
}

/**
 * Sends all further frames of a channel straight to the socket. amqplib would pass each through two streams, a turn of the
 * event loop later. Call it while the channel has nothing left to send, so that its frames stay in order: an ack with
 * `multiple` that overtook a nack would acknowledge the returned message.
 */
export function writeDirectly(channel: Channel): void {
  const { ch, connection } = channel as unknown as DriverChannel
  const outgoing = connection.channels[ch]?.buffer
  if (outgoing !== undefined) outgoing.write = (frame) => connection.stream.write(frame)
}
