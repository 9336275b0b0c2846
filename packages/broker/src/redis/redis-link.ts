import { createHash } from 'node:crypto'
import { messageOf } from '@celeriac/core'
import { connectRedis, createRedisClient, type RedisClient, type RedisServer } from './redis-client.ts'
import { isReplyError, toRedisError } from './redis-errors.ts'
import type { RedisTransportOptions } from './redis-url.ts'

export interface Script {
  readonly lua: string
  readonly sha: string
}

/** Every script gets these as its first argument. */
export interface ScriptSettings extends RedisTransportOptions {
  readonly session: string
  readonly leaseMs: number
  readonly writesWhenFull: boolean
  /** Precedes the name of a fanout exchange in its channel. */
  readonly channelPrefix: string
}

export function defineScript(lua: string): Script {
  let sha: string | undefined
  return {
    lua,
    get sha() {
      return (sha ??= createHash('sha1').update(lua).digest('hex'))
    },
  }
}

export interface LinkOptions {
  readonly server: RedisServer
  readonly name: string
  readonly connectTimeoutMs: number
  readonly replyTimeoutMs: number
  /** `ScriptSettings` as JSON. */
  readonly settings: string
}

/** The reply timeout is counted in this many timer ticks, so a blocked event loop uses up only one. */
const silentTicks = 5

/** One connection to Redis. It does not reconnect, and ends when Redis owes a reply for too long. */
export class RedisLink {
  readonly client: RedisClient
  /** Resolves with the reason. */
  readonly ended: Promise<string>
  isOpen = true
  readonly #settings: string
  #end: (reason: string) => void = () => {}
  readonly #waiting = new Set<(error: Error) => void>()

  /** Rejects with BROKER_UNAVAILABLE. */
  static async open(options: LinkOptions): Promise<RedisLink> {
    const client = await createRedisClient(options.server, { ...options, reconnects: false })
    await connectRedis(client, 'BROKER_UNAVAILABLE')
    return new RedisLink(client, options)
  }

  private constructor(client: RedisClient, { settings, replyTimeoutMs }: LinkOptions) {
    this.client = client
    this.#settings = settings
    // The driver's own timeout would fire after a busy handler, before the reply that arrived meanwhile is read.
    client.options.socketTimeout = undefined
    let [bytesRead, silence] = [0, 0]
    const watchdog = setInterval(() => {
      silence = this.#waiting.size > 0 && client.stream.bytesRead === bytesRead ? silence + 1 : 0
      bytesRead = client.stream.bytesRead
      if (silence >= silentTicks) this.close('redis did not answer')
    }, replyTimeoutMs / silentTicks)
    this.ended = new Promise((resolve) => {
      this.#end = (reason) => {
        clearInterval(watchdog)
        resolve(reason)
      }
    })
    client.once('close', () => this.close('the connection was closed'))
  }

  /** Sends a command. Texts of the reply are Buffers. Rejects with an AppError whose cause is the driver's error. */
  send<Reply>(command: string, args: readonly (string | number)[]): Promise<Reply> {
    return new Promise((resolve, reject) => {
      const fail = (error: unknown): void => {
        this.#waiting.delete(fail)
        // A demoted or restarting server cannot serve this connection.
        if (isReplyError(error) && /\b(?:READONLY|LOADING|MASTERDOWN)\b/.test(error.message))
          this.close('redis is not the primary, or is loading its data')
        reject(toRedisError(error, 'BROKER_UNAVAILABLE'))
      }
      this.#waiting.add(fail)
      this.client.callBuffer(command, args as (string | number)[]).then((reply) => {
        this.#waiting.delete(fail)
        resolve(reply as Reply)
      }, fail)
    })
  }

  run<Reply>(script: Script, args: readonly string[]): Promise<Reply> {
    return this.send<Reply>('evalsha', [script.sha, 0, this.#settings, ...args]).catch((error: Error) => {
      if (!isReplyError(error.cause) || !error.cause.message.startsWith('NOSCRIPT')) throw error
      return this.send<Reply>('eval', [script.lua, 0, this.#settings, ...args])
    })
  }

  /** Closes the link after a command whose effect is unknown. The next connection finds out. */
  fail(error: unknown): void {
    this.close(messageOf(error instanceof Error && isReplyError(error.cause) ? error.cause : error))
  }

  close(reason: string): void {
    if (!this.isOpen) return
    this.isOpen = false
    this.client.disconnect()
    // A silent server would keep a half-closed socket open.
    this.client.stream.destroy()
    for (const fail of this.#waiting) fail(new Error(reason))
    this.#end(reason)
  }
}
