import type { Socket } from 'node:net'
import type { Logger } from '@celeriac/runtime'
import type { Channel, ChannelModel, ConfirmChannel } from 'amqplib'
import type { BrokerAddress } from './broker-url.ts'
import { readPlainFrames, receiveOnArrival } from './frame-reader.ts'
import { readAnyHeaders } from './header-frames.ts'
import { startHeartbeatThread } from './heartbeat-thread.ts'
import { openConnection } from './open-connection.ts'

export interface SessionOptions {
  readonly address: BrokerAddress
  /** Shown by RabbitMQ's management tools. */
  readonly name: string
  /** For the TCP connection and the handshake. */
  readonly timeoutMs: number
  readonly signal: AbortSignal
  readonly logger: Logger
}

/** The peer said nothing for as long as it had. */
export class NoAnswer extends Error {
  override readonly name = 'NoAnswer'
}

/** The probe goes out after the first, and has the others for its answer. */
const mostSilentTicks = 4

/** One connection to RabbitMQ from its handshake to its end; never revived. */
export class Session {
  readonly address: BrokerAddress
  readonly #model: ChannelModel
  readonly #socket: AbortController
  #isOpen = true
  #isBlocked = false
  #fault: Error | undefined
  #onBlocked: (isBlocked: boolean) => void = () => {}
  /** Resolves when the connection is gone, with the reason if there is one. */
  readonly ended: Promise<Error | undefined>

  private constructor(address: BrokerAddress, model: ChannelModel, socket: AbortController) {
    this.address = address
    this.#model = model
    this.#socket = socket
    model.on('error', (error) => {
      this.#fault = error
    })
    model.on('blocked', () => this.#setBlocked(true))
    model.on('unblocked', () => this.#setBlocked(false))
    this.ended = new Promise((resolve) => {
      model.once('close', (error) => {
        this.#isOpen = false
        // amqplib only half-closes; towards a peer that is gone the socket would stay for minutes.
        setTimeout(() => this.#socket.abort(), 500).unref()
        resolve(this.#fault ?? error)
      })
    })
  }

  static async open({ address, name, timeoutMs, signal, logger }: SessionOptions): Promise<Session> {
    const socket = new AbortController()
    const abort = (): void => socket.abort()
    const timer = setTimeout(abort, timeoutMs)
    signal.addEventListener('abort', abort)
    try {
      const model = await openConnection(address, name, socket.signal, logger)
      readAnyHeaders(model.connection)
      readPlainFrames(model.connection, receiveOnArrival(model.connection))
      const session = new Session(address, model, socket)
      if (socket.signal.aborted) throw new Error('the connection was given up')
      if (address.hasHeartbeatThread === true) {
        const negotiated = model.connection as unknown as {
          readonly stream: Socket
          readonly heartbeat: number
        }
        startHeartbeatThread(negotiated.stream, negotiated.heartbeat, logger)
      }
      if (address.probeS !== undefined) session.#watchSilence(address.probeS * 1_000)
      return session
    } catch (error) {
      if (socket.signal.aborted && !signal.aborted)
        throw new NoAnswer(`no answer within ${Math.ceil(timeoutMs)} ms`, { cause: error })
      throw error
    } finally {
      clearTimeout(timer)
      signal.removeEventListener('abort', abort)
    }
  }

  get isOpen(): boolean {
    return this.#isOpen
  }

  get isBlocked(): boolean {
    return this.#isBlocked
  }

  /** RabbitMQ is short of memory or disk and reads nothing from this connection, until it is unblocked. */
  onBlocked(listener: (isBlocked: boolean) => void): void {
    this.#onBlocked = listener
  }

  async openChannel(): Promise<Channel> {
    return watched(await this.#model.createChannel())
  }

  async openConfirmChannel(): Promise<ConfirmChannel> {
    return watched(await this.#model.createConfirmChannel())
  }

  /** Runs `work` on a channel of its own. */
  async onChannel<T>(work: (channel: Channel) => Promise<T>): Promise<T> {
    const channel = await this.openChannel()
    try {
      return await work(channel)
    } finally {
      await closeQuietly(channel)
    }
  }

  /** Closes with the handshake of the protocol, or without it when that takes longer than `graceMs`. */
  async close(graceMs: number): Promise<void> {
    if (this.#isOpen) {
      const timer = setTimeout(() => this.abort(), graceMs)
      try {
        // amqplib's promise stays pending for ever when the connection ends without the peer's answer.
        await Promise.race([this.#model.close(), this.ended])
      } catch {
        // It broke while closing: closed all the same.
      } finally {
        clearTimeout(timer)
      }
    }
    this.abort()
    await this.ended
  }

  /** Ends the connection at once. */
  abort(): void {
    this.#socket.abort()
  }

  /** Silence is counted in timer ticks, so a pause of this process uses up only one. */
  #watchSilence(intervalMs: number): void {
    const { stream } = this.#model.connection as unknown as { readonly stream: Socket }
    let channel: Promise<Channel> | undefined
    let [bytesRead, silence] = [0, 0]
    const timer = setInterval(() => {
      silence = stream.bytesRead === bytesRead ? silence + 1 : 0
      bytesRead = stream.bytesRead
      // Any answer will do, and `basic.qos` is the cheapest request.
      if (silence === 1)
        (channel ??= this.openChannel()).then((open) => open.prefetch(0)).catch(() => undefined)
      if (silence < mostSilentTicks) return
      this.#fault ??= new NoAnswer('the broker has stopped answering')
      this.abort()
    }, intervalMs).unref()
    void this.ended.then(() => clearInterval(timer))
  }

  #setBlocked(isBlocked: boolean): void {
    this.#isBlocked = isBlocked
    this.#onBlocked(isBlocked)
  }
}

/** A channel's errors are also thrown at the call that caused them, or followed by `close`; unheard they would throw. */
function watched<C extends Channel>(channel: C): C {
  channel.on('error', () => {})
  return channel
}

/** Closes the channel unless it is closed already. */
export async function closeQuietly(channel: Channel): Promise<void> {
  try {
    // amqplib's promise never settles if the connection ends before the server has answered.
    await Promise.race([channel.close(), new Promise((resolve) => channel.once('close', resolve))])
  } catch {
    // Closed by the server or with its connection.
  }
}
