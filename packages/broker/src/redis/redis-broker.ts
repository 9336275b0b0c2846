/**
 * Implements the Broker port on Redis, with the keys and messages of kombu's Redis transport (see `lua-prelude.ts`).
 *
 *   RedisSession ─┬─ commands: RedisPublisher, ListReader, RedisUpkeep
 *                 ├─ pub/sub: RedisBroadcasts
 *                 ├─ a blocking read per watched list: ListWatchers
 *                 └─ LeaseThread, while the event loop is blocked
 *
 * Each broker is a session with a lease by Redis's clock. The session holds its unacknowledged deliveries, its private
 * queues and its consumer counts. When it stops, or another session finds its lease run out, all of them are released.
 */
import { randomBytes } from 'node:crypto'
import {
  AppError,
  type Broker,
  type BrokerState,
  type ConsumeOptions,
  type Consumer,
  type Declaration,
  type OutgoingMessage,
  type PrivateQueueOptions,
  type PublishOutcome,
  type QueueDepth,
  type ReadBodies,
} from '@celeriac/core'
import type { Logger } from '@celeriac/runtime'
import { pause } from '../amqp/pause.ts'
import { assertPublishable } from '../message-limits.ts'
import { StateCell, stoppedError } from '../state-cell.ts'
import { fixedQueue, type Topology } from '../topology.ts'
import { LeaseThread } from './lease-thread.ts'
import { findMessages } from './find-messages.ts'
import { peekHeaders } from './peek-headers.ts'
import {
  deleteQueueScript,
  depthsScript,
  heldScript,
  longestDelayScript,
  purgeScript,
  scanDelayedScript,
} from './queue-scripts.ts'
import { readAll } from './read-all.ts'
import { RedisConsumers } from './redis-consumers.ts'
import { RedisDeclarations } from './redis-declarations.ts'
import { isReplyError } from './redis-errors.ts'
import type { RedisLink, Script, ScriptSettings } from './redis-link.ts'
import { RedisPublisher } from './redis-publisher.ts'
import { RedisSession } from './redis-session.ts'
import { RedisUpkeep, renewalsPerLease } from './redis-upkeep.ts'
import { parseRedisUrl } from './redis-url.ts'
import { closeSessionScript } from './session-scripts.ts'

export interface RedisBrokerOptions {
  /** A `redis://`, `rediss://`, `redis+socket://` or `sentinel://` URL. kombu's transport options are its parameters. */
  readonly url: string
  readonly topology: Topology
  /** `CLIENT LIST` shows this name. */
  readonly name: string
  readonly logger: Logger
  /** Set this in a process that runs user code on its event loop: a thread then renews its lease. */
  readonly mayBlockEventLoop?: boolean
  /** Set this for a worker: Redis then takes its messages above `maxmemory` too, so that it can empty the queues. */
  readonly writesWhenFull?: boolean
  /** The first connection may take this long. @default 10,000 */
  readonly connectTimeoutMs?: number
  /** `start` goes on trying an unreachable server for this long. @default connectTimeoutMs */
  readonly startWaitMs?: number
  /** A message becomes `unknown` after waiting this long for a connection. @default 10,000 */
  readonly publishTimeoutMs?: number
  /** A connection on which Redis owes a reply for this long is replaced. @default 10,000 */
  readonly replyTimeoutMs?: number
  /** `stop` waits this long for confirms and acknowledgements. @default 2,000 */
  readonly stopGraceMs?: number
  /** The deliveries of a process that died return to their queues after this time. @default 45,000 */
  readonly leaseMs?: number
}

/** Makes the adapter; `start` loads ioredis and connects. Throws CONFIG_INVALID for an invalid URL. */
export const createRedisBroker = (options: RedisBrokerOptions): Broker => new RedisBroker(options)

class RedisBroker implements Broker {
  readonly isDurable = true
  readonly canDelay = true
  readonly isLowPriorityFirst = true
  readonly canKeepOrder = true
  readonly #options: RedisBrokerOptions
  readonly #logger: Logger
  readonly #state: StateCell
  readonly #declarations: RedisDeclarations
  readonly #consumers: RedisConsumers
  readonly #publisher: RedisPublisher
  readonly #upkeep: RedisUpkeep
  readonly #session: RedisSession
  #thread: LeaseThread | undefined
  #started: Promise<void> | undefined
  #stopped: Promise<void> | undefined

  constructor(options: RedisBrokerOptions) {
    const { topology, name, leaseMs = 45_000, connectTimeoutMs = 10_000, replyTimeoutMs = 10_000 } = options
    const { server, transport } = parseRedisUrl(options.url, 'the broker URL')
    const logger = (this.#logger = options.logger.child({ component: 'broker' }))
    const settings: ScriptSettings = {
      ...transport,
      session: randomBytes(9).toString('base64url'),
      leaseMs,
      writesWhenFull: options.writesWhenFull === true,
      channelPrefix: `${transport.keyPrefix}/${server.db ?? 0}.`,
    }
    const linkOptions = { server, name, connectTimeoutMs, replyTimeoutMs, settings: JSON.stringify(settings) }
    const declarations = (this.#declarations = new RedisDeclarations(topology, settings))
    const context = { broker: this, topology, logger, settings, linkOptions, declarations }
    const consumers = (this.#consumers = new RedisConsumers(context))
    this.#options = options
    this.#state = new StateCell(logger)
    this.#upkeep = new RedisUpkeep({
      leaseMs,
      visibilityTimeoutMs: transport.visibilityTimeoutMs,
      isWorker: () => consumers.hasWorkQueue,
      onTick: () => {
        this.#thread?.beat()
        consumers.reader.poll()
      },
    })
    this.#publisher = new RedisPublisher({
      logger,
      timeoutMs: options.publishTimeoutMs ?? 10_000,
      exchangeType: (exchange) => declarations.exchangeType(exchange),
      onDelayed: (delayMs) => this.#upkeep.runWithin(delayMs),
    })
    this.#session = new RedisSession({
      ...linkOptions,
      startWaitMs: options.startWaitMs ?? connectTimeoutMs,
      logger,
      state: this.#state,
      knownTags: () => [...consumers.reader.held],
      prepare: async (link) => {
        await declarations.restore(link)
        await consumers.restore(link)
      },
      onOpen: (link, epoch) => {
        if (options.mayBlockEventLoop === true)
          (this.#thread ??= new LeaseThread({
            settings: linkOptions.settings,
            intervalMs: leaseMs / renewalsPerLease,
            certificates: server.certificates,
            logger,
          })).follow(link)
        this.#upkeep.attach(link)
        this.#publisher.attach(link)
        consumers.reader.attach(link, epoch)
        consumers.activate()
      },
      onLost: () => {
        consumers.reader.detach()
        consumers.suspend()
      },
    })
  }

  get state(): BrokerState {
    return this.#state.value
  }

  async start(): Promise<void> {
    if (this.#stopped !== undefined) throw stoppedError()
    await (this.#started ??= this.#session.start().catch(async (error: unknown) => {
      await this.stop()
      throw error
    }))
  }

  stop(): Promise<void> {
    return (this.#stopped ??= this.#stop())
  }

  opened(): Promise<void> {
    return this.#state.opened()
  }

  async publish(messages: readonly OutgoingMessage[]): Promise<readonly PublishOutcome[]> {
    if (!this.#state.isEnded) return this.#publisher.publish(messages)
    assertPublishable(messages)
    return messages.map(() => 'unknown')
  }

  async consume(options: ConsumeOptions): Promise<Consumer> {
    this.#assertStarted()
    const consumer = this.#consumers.add(options)
    const cancel = (): Promise<void> => this.#consumers.remove(this.#session.link, consumer)
    try {
      await this.#whenConnected((link) => this.#consumers.start(link, consumer))
    } catch (error) {
      await cancel()
      throw error
    }
    return { cancel, wake: () => this.#consumers.reader.poll(options.queue) }
  }

  async declarePrivateQueue({ name, bindings, messageTtlMs }: PrivateQueueOptions): Promise<void> {
    const queue = { name, type: 'classic', ...(messageTtlMs !== undefined && { messageTtlMs }) } as const
    await this.#declare(
      { queues: [queue], bindings: bindings.map((each) => ({ ...each, queue: name })) },
      true,
    )
  }

  declare(declaration: Declaration): Promise<void> {
    return this.#declare(declaration, false)
  }

  undeclare(names: Parameters<Broker['undeclare']>[0]): void {
    this.#declarations.forget(names)
  }

  purge(queue: string): Promise<number> {
    // Each page empties the lists too, so a message that becomes due during the scan does not escape.
    return this.#scanDelayed(purgeScript, queue)
  }

  countDelayed(queue: string): Promise<number> {
    return this.#scanDelayed(scanDelayedScript, queue)
  }

  async isHeld(queue: string): Promise<boolean> {
    return (await this.#openLink().run<number>(heldScript, [queue])) === 1
  }

  async peekHeaders(queue: string): ReturnType<typeof peekHeaders> {
    return peekHeaders(this.#openLink(), queue)
  }

  async findMessages(search: Parameters<typeof findMessages>[1]): ReturnType<typeof findMessages> {
    return findMessages(this.#openLink(), search)
  }

  async readAll(queue: string, read: ReadBodies): Promise<void> {
    return readAll(this.#openLink(), queue, read)
  }

  async findLongestDelayMs(): Promise<number> {
    return this.#openLink().run<number>(longestDelayScript, [])
  }

  async endDelay(queue: string, correlationId?: string): Promise<void> {
    const text = correlationId === undefined ? '' : `"correlation_id":${JSON.stringify(correlationId)}`
    await this.#scanDelayed(scanDelayedScript, queue, text)
  }

  async deleteQueue(queue: string): Promise<void> {
    if (this.#options.topology.queues.some(({ name }) => name === queue)) throw fixedQueue(queue)
    const link = this.#openLink()
    this.#declarations.forget({ queues: [queue] })
    await this.#consumers.onDeleted(link, queue)
    await this.#consumers.reader.flush()
    await link.run(deleteQueueScript, [queue])
  }

  async depths(queues: readonly string[]): Promise<readonly QueueDepth[]> {
    const depths = await this.#openLink().run<readonly (readonly number[])[]>(depthsScript, queues)
    return queues.flatMap((queue, at): QueueDepth[] => {
      const [messages = 0, consumers = 0, isDeclared] = depths[at] ?? []
      if (isDeclared === 1) return [{ queue, messages, consumers }]
      return messages > 0 ? [{ queue, messages, consumers, isUndeclared: true }] : []
    })
  }

  onState(listener: (state: BrokerState) => void): () => void {
    return this.#state.onChange(listener)
  }

  /** Runs a script on each page of the delayed messages, and sums its counts. */
  async #scanDelayed(script: Script, queue: string, ...more: string[]): Promise<number> {
    const link = this.#openLink()
    let [total, cursor] = [0, '0']
    do {
      const [count, next] = await link.run<readonly [number, Buffer]>(script, [queue, cursor, ...more])
      total += count
      cursor = next.toString()
    } while (cursor !== '0')
    return total
  }

  async #declare(declaration: Declaration, isPrivate: boolean): Promise<void> {
    this.#assertStarted()
    const { queues = [], bindings = [] } = declaration
    const bound = bindings.flatMap((binding) => ('queue' in binding ? [binding.queue] : []))
    await this.#whenConnected(async (link) => {
      await this.#declarations.declare(link, declaration, isPrivate)
      await this.#consumers.follow(link, [...queues.map(({ name }) => name), ...bound])
    })
  }

  /** Repeats the work on the next connection if this one breaks. A refusal by Redis would only be repeated. */
  async #whenConnected(work: (link: RedisLink) => Promise<void>): Promise<void> {
    for (;;) {
      const link = await this.#session.connected()
      try {
        return await work(link)
      } catch (error) {
        if (link.isOpen || isReplyError((error as Error).cause)) throw error
      }
    }
  }

  async #stop(): Promise<void> {
    const { link } = this.#session
    this.#session.halt()
    this.#upkeep.stop()
    this.#consumers.close()
    if (link !== null) {
      const expired = new AbortController()
      const graceMs = this.#options.stopGraceMs ?? 2_000
      await Promise.race([this.#endSession(link).catch(() => undefined), pause(graceMs, expired.signal)])
      expired.abort()
    }
    this.#consumers.reader.detach()
    this.#session.close()
    this.#state.end()
    this.#publisher.stop()
    await this.#thread?.stop()
  }

  /** Waits for confirms first, because acknowledgements depend on them. */
  async #endSession(link: RedisLink): Promise<void> {
    await this.#publisher.drain()
    await new Promise((resolve) => setImmediate(resolve))
    await this.#consumers.reader.flush()
    const messages = await link.run<number>(closeSessionScript, [
      JSON.stringify(this.#consumers.reader.keptUnseen),
    ])
    if (messages > 0)
      this.#logger.warn(
        { messages },
        'delayed messages stay in redis until a Celeriac process connects again',
      )
  }

  #openLink(): RedisLink {
    const { link } = this.#session
    if (link === null) throw new AppError('BROKER_UNAVAILABLE', 'the broker is not open')
    return link
  }

  #assertStarted(): void {
    if (this.state === 'closed') throw new AppError('BROKER_UNAVAILABLE', 'the broker is not started')
  }
}
