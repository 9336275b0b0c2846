import { AppError, isAppError, messageOf } from '@celeriac/core'
import { jitteredBackoffMs, type Logger } from '@celeriac/runtime'
import { pause } from '../amqp/pause.ts'
import { stoppedError, type StateCell } from '../state-cell.ts'
import { publishScript, transferScript } from './message-scripts.ts'
import { countConsumersScript, declareScript, deleteQueueScript } from './queue-scripts.ts'
import { clusterAdvice, isReplyError } from './redis-errors.ts'
import { RedisLink, type LinkOptions } from './redis-link.ts'
import { openSessionScript } from './session-scripts.ts'

export interface RedisSessionOptions extends LinkOptions {
  readonly startWaitMs: number
  readonly logger: Logger
  readonly state: StateCell
  /** The tags of the deliveries that this process holds or has yet to settle. */
  readonly knownTags: () => readonly string[]
  /** Restores declarations and subscriptions on a new connection. */
  readonly prepare: (link: RedisLink) => Promise<void>
  readonly onOpen: (link: RedisLink, epoch: number) => void
  readonly onLost: () => void
}

const reconnectBackoff = { firstMs: 100, longestMs: 2_000 }
/** These are loaded ahead, because a script that Redis asks for would be overtaken by later commands. */
const orderedScripts = [publishScript, transferScript, declareScript, countConsumersScript, deleteQueueScript]

/** Keeps a connection for commands. The session outlives it: deliveries stay ours as long as the lease lasts. */
export class RedisSession {
  readonly #options: RedisSessionOptions
  readonly #stopping = new AbortController()
  #link: RedisLink | null = null
  #epoch = 0
  #wasOpen = false

  constructor(options: RedisSessionOptions) {
    this.#options = options
  }

  /** The connection, while the broker is open. */
  get link(): RedisLink | null {
    return this.#options.state.value === 'open' && this.#link?.isOpen === true ? this.#link : null
  }

  /** Waits for a connection. Rejects when the broker is stopped. */
  async connected(): Promise<RedisLink> {
    while (this.link === null) {
      // The state follows a moment after the end of a connection.
      await new Promise((resolve) => setImmediate(resolve))
      await this.#options.state.opened()
    }
    return this.link
  }

  async start(): Promise<void> {
    this.#options.state.set('connecting')
    await this.#connect(performance.now() + this.#options.startWaitMs)
  }

  /** Ends the attempts to reconnect. */
  halt(): void {
    this.#stopping.abort()
  }

  close(): void {
    this.#link?.close('the broker was stopped')
  }

  async #connect(giveUpAt: number): Promise<void> {
    const { signal } = this.#stopping
    for (let tries = 0; !signal.aborted; tries++) {
      try {
        return await this.#open()
      } catch (error) {
        this.#link?.fail(error)
        if (signal.aborted) break
        const delayMs = jitteredBackoffMs(reconnectBackoff, tries)
        if (!this.#wasOpen && (isPermanent(error) || performance.now() + delayMs > giveUpAt)) throw error
        if (tries % 30 === 0)
          this.#options.logger.warn({ reason: messageOf(error) }, 'cannot connect to redis')
        await pause(delayMs, signal)
      }
    }
    throw stoppedError()
  }

  async #open(): Promise<void> {
    const { logger, state, knownTags, prepare, onOpen } = this.#options
    const link = (this.#link = await RedisLink.open(this.#options))
    this.#stopping.signal.throwIfAborted()
    await Promise.all([
      checkServer(link, logger),
      ...orderedScripts.map(({ lua }) => link.send('script', ['load', lua]).catch(() => undefined)),
    ])
    const epoch = ++this.#epoch
    const tags = knownTags()
    const isResumed = await link.run<number>(openSessionScript, [String(epoch), JSON.stringify(tags)])
    if (isResumed === 0 && tags.length > 0)
      logger.warn(
        { deliveries: tags.length },
        'the lease has run out or redis lost it; held tasks may run twice',
      )
    await prepare(link)
    this.#stopping.signal.throwIfAborted()
    if (this.#wasOpen) logger.info('connected to redis again')
    this.#wasOpen = true
    onOpen(link, epoch)
    state.set('open')
    void link.ended.then((reason) => this.#reconnect(reason))
  }

  async #reconnect(reason: string): Promise<void> {
    const { logger, state, onLost } = this.#options
    const { signal } = this.#stopping
    state.set(signal.aborted ? 'closed' : 'connecting')
    if (signal.aborted) return
    logger.warn({ reason }, 'the connection to redis was lost')
    onLost()
    // A server that accepts connections and then refuses commands must not cause a busy loop.
    await pause(reconnectBackoff.firstMs * (0.5 + Math.random()), signal)
    await this.#connect(Infinity).catch(() => undefined)
  }
}

const isPermanent = (error: unknown): boolean =>
  isAppError(error) &&
  (error.code !== 'BROKER_UNAVAILABLE' ||
    (isReplyError(error.cause) &&
      /NOAUTH|WRONGPASS|NOPERM|user executing the script|ACL failure/.test(error.cause.message)))

/** Reads `INFO`, because hosted servers often forbid `CONFIG`. A server that refuses both is taken on trust. */
async function checkServer(link: RedisLink, logger: Logger): Promise<void> {
  const info = String(await link.send<Buffer>('info', []).catch(() => ''))
  const read = (name: string): string | undefined => new RegExp(`^${name}:(.*)$`, 'm').exec(info)?.[1]
  if (read('cluster_enabled') === '1') throw new AppError('CONFIG_INVALID', clusterAdvice)
  const version = read('redis_version') ?? ''
  if (/^(?:[1-5]|6\.0)\./.test(version))
    throw new AppError('CONFIG_INVALID', 'the broker needs Redis 6.2 or newer', { details: { version } })
  const policy = read('maxmemory_policy') ?? 'noeviction'
  if (policy !== 'noeviction')
    logger.warn(
      { policy },
      policy.startsWith('volatile')
        ? 'redis keeps queued tasks when it is full, but may evict results and replies; set maxmemory-policy to noeviction to keep those too'
        : 'redis may evict queued tasks when it is full; set maxmemory-policy to noeviction',
    )
}
