/**
 * Keeps one connection to the broker.
 *
 *   closed ──start──▶ connecting ──prepared──▶ open ◀──▶ blocked
 *                        ▲    │                  │
 *                        └────┴──── lost ────────┘          stop, from any state ──▶ closed, for good
 *
 * - `prepare` (topology, private queues, publishing channel) belongs to connecting: a connection that cannot be prepared
 *   does not count. Consumers subscribe afterwards and on their own, so that one missing queue stops nobody else.
 * - Faults of the first connection are the caller's: `start` rejects, at once when trying again is pointless, else after
 *   the connect timeout, which is longer once the broker has answered. Later faults are logged and tried again for ever, with backoff and jitter.
 * - amqplib's own recovery is not used. It announces a connection before what is on it was declared again only if all of
 *   that is in its `setup`, leaves channels, consumers and confirms to its user anyway, and has no end to a connection
 *   attempt that hangs; this loop is small beside what would have to be built around it.
 */
import { AppError, backoffMs, isAppError, messageOf, retryDelayMs, type RetryPolicy } from '@celeriac/core'
import type { Logger } from '@celeriac/runtime'
import { stoppedError, type StateCell } from '../state-cell.ts'
import type { BrokerAddress } from './broker-url.ts'
import { isPermanent } from './faults.ts'
import { ConnectionRefused } from './open-connection.ts'
import { pause } from './pause.ts'
import { NoAnswer, Session } from './session.ts'
import { explainTlsRefusal } from './tls-options.ts'

export interface ConnectionLoopOptions {
  /** Gives the address for the next attempt to connect. */
  readonly nextAddress: () => BrokerAddress
  /** The first connection is given up only after this many addresses were tried. @default 1 */
  readonly addressCount?: number
  readonly name: string
  readonly connectTimeoutMs: number
  /** Takes the place of the connect timeout in the decision to give up the first connection. */
  readonly startWaitMs?: number | undefined
  readonly backoff: RetryPolicy
  readonly logger: Logger
  readonly state: StateCell
  readonly prepare: (session: Session) => Promise<void>
  readonly onOpen: (session: Session) => void
  readonly onBlocked: (isBlocked: boolean) => void
}

/** A broker that has let us in is there. When a whole fleet declares its queues at once, it may take so many connect timeouts. */
const timeoutsOfBusyBroker = 12

/** With failover URLs, a silent node gets this long in the first round, and twice as long in each further one. */
const firstHandshakeMs = 2_000

export class ConnectionLoop {
  readonly #options: ConnectionLoopOptions
  readonly #stopping = new AbortController()
  #session: Session | null = null
  #running: Promise<void> | null = null
  #started: Promise<void> | null = null
  #deadline = Infinity
  #givesUpAt: number | undefined
  #wasLetIn = false

  constructor(options: ConnectionLoopOptions) {
    this.#options = options
  }

  /** Idempotent. Rejects with BROKER_UNAVAILABLE. */
  start(): Promise<void> {
    this.#started ??= new Promise((resolve, reject) => {
      const { connectTimeoutMs, addressCount = 1, startWaitMs } = this.#options
      if (startWaitMs === undefined) this.#deadline = performance.now() + connectTimeoutMs * addressCount
      else this.#givesUpAt = performance.now() + startWaitMs
      this.#running = this.#run(resolve, reject)
    })
    return this.#started
  }

  /** The connection, when it is prepared and alive. */
  get session(): Session | null {
    return this.#session?.isOpen === true ? this.#session : null
  }

  /** Ends the loop and closes the connection. */
  async stop(graceMs: number): Promise<void> {
    this.#stopping.abort()
    await this.#session?.close(graceMs)
    await this.#running
  }

  async #run(onStarted: () => void, onRefused: (error: unknown) => void): Promise<void> {
    const { state, logger, backoff, nextAddress, addressCount = 1 } = this.#options
    const { signal } = this.#stopping
    let isFirst = true
    let fault: unknown = null
    for (let failures = 0; !signal.aborted;) {
      state.set('connecting')
      const address = nextAddress()
      try {
        this.#session = await this.#connect(address, Math.floor(failures / addressCount))
      } catch (error) {
        if (signal.aborted) break
        failures++
        // The last try may have had no time left for an answer: what was answered before says more.
        if (fault === null || !(error instanceof NoAnswer)) fault = error
        const delayMs = retryDelayMs(backoff, Math.ceil(failures / addressCount), Math.random())
        const isHopeless = isPermanent(error) && failures >= addressCount
        const givesUpAt =
          this.#givesUpAt === undefined || failures < addressCount ? this.#deadline : this.#givesUpAt
        if (isFirst && (isHopeless || performance.now() + delayMs >= givesUpAt)) {
          state.end()
          onRefused(unavailable(address, fault))
          return
        }
        const { host, port } = address
        logger.warn(
          { err: messageOf(error), ...detailsOf(error), host, port, attempt: failures },
          'broker not connected',
        )
        await pause(delayMs, signal)
        continue
      }
      failures = 0
      isFirst = false
      this.#deadline = Infinity
      await this.#serve(this.#session, onStarted)
    }
    if (isFirst) onRefused(stoppedError())
  }

  async #connect(address: BrokerAddress, round: number): Promise<Session> {
    const { name, connectTimeoutMs, prepare, onBlocked, state, logger, addressCount = 1 } = this.#options
    const { signal } = this.#stopping
    const timeoutMs = Math.max(1, Math.min(connectTimeoutMs, this.#deadline - performance.now()))
    const startedAt = performance.now()
    const handshakeMs =
      addressCount > 1 ? backoffMs({ firstMs: firstHandshakeMs, longestMs: timeoutMs }, round) : timeoutMs
    const session = await Session.open({ address, name, timeoutMs: handshakeMs, signal, logger })
    const abort = (): void => session.abort()
    if (!this.#wasLetIn && this.#givesUpAt === undefined)
      this.#deadline = startedAt + timeoutsOfBusyBroker * connectTimeoutMs
    this.#wasLetIn = true
    // Heartbeats find a peer that falls silent meanwhile. A busy one needs patience: each new try declares everything again.
    const timeouts = address.options.heartbeat === 0 ? 1 : timeoutsOfBusyBroker
    const preparedBy = this.#deadline === Infinity ? startedAt + timeouts * timeoutMs : this.#deadline
    const timer = setTimeout(abort, Math.max(1, preparedBy - performance.now()))
    signal.addEventListener('abort', abort)
    session.onBlocked((isBlocked) => {
      onBlocked(isBlocked)
      if (this.#session === session) state.set(isBlocked ? 'blocked' : 'open')
    })
    try {
      await prepare(session)
      return session
    } catch (error) {
      session.abort()
      throw error
    } finally {
      clearTimeout(timer)
      signal.removeEventListener('abort', abort)
    }
  }

  async #serve(session: Session, onStarted: () => void): Promise<void> {
    const { state, logger, onOpen } = this.#options
    const { address } = session
    const { signal } = this.#stopping
    if (signal.aborted) {
      session.abort()
      return
    }
    logger.info({ host: address.host, port: address.port }, 'broker connected')
    state.set(session.isBlocked ? 'blocked' : 'open')
    onStarted()
    onOpen(session)
    const fault = await session.ended
    if (!signal.aborted) logger.warn({ err: messageOf(fault ?? 'closed') }, 'broker connection lost')
  }
}

function unavailable({ host, port, virtualHost }: BrokerAddress, cause: unknown): AppError {
  const where = { host, port, virtual_host: virtualHost }
  if (isAppError(cause))
    return new AppError(cause.code, cause.message, {
      details: { ...where, ...cause.details },
      cause: cause.cause,
    })
  const message =
    cause instanceof ConnectionRefused
      ? 'the message broker refused the connection'
      : 'the message broker cannot be reached'
  return new AppError('BROKER_UNAVAILABLE', explainTlsRefusal(cause) ?? message, {
    details: { ...where, reason: messageOf(cause) },
    cause,
  })
}

const detailsOf = (error: unknown): object => (isAppError(error) ? { details: error.details } : {})
