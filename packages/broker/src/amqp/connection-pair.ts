/**
 * A broker has two connections.
 *
 *   consuming  ── declarations, consumers and their acks, depths
 *   publishing ── messages and their confirms
 *
 * While RabbitMQ is short of memory or disk it reads nothing more from a connection that has published. An ack behind a
 * message would wait as long, and so would the backlog that has to shrink before the alarm ends. Each connection is lost
 * and found again on its own; the broker is open when both are.
 *
 * Quick heartbeats free what a dead consumer holds, and they are much of what an idle service costs the broker. The publishing
 * connection holds nothing, so it beats more slowly. It then relies on the other to notice a dead link, and is renewed with it.
 *
 * With failover URLs, the consuming connection tries them in turn and the publishing connection follows it, because the URLs
 * may name unrelated brokers.
 */
import type { BrokerState } from '@celeriac/core'
import { StateCell } from '../state-cell.ts'
import type { BrokerAddress } from './broker-url.ts'
import { ConnectionLoop, type ConnectionLoopOptions } from './connection-loop.ts'
import type { Session } from './session.ts'

/** The `state` is that of both connections together. */
export interface ConnectionPairOptions extends Omit<
  ConnectionLoopOptions,
  'prepare' | 'onOpen' | 'nextAddress' | 'addressCount'
> {
  /** At least one. */
  readonly addresses: readonly BrokerAddress[]
  /** The consuming connection offers RabbitMQ no shorter heartbeat than this. */
  readonly patientHeartbeatS: number
  /** Declares what consumers and messages need. */
  readonly declare: (session: Session) => Promise<void>
  readonly consume: (session: Session) => void
  readonly publish: (session: Session) => Promise<void>
}

const shortestPublishingHeartbeatS = 5

export class ConnectionPair {
  readonly #consuming: ConnectionLoop
  readonly #publishing: ConnectionLoop
  readonly #hasFailover: boolean

  constructor(options: ConnectionPairOptions) {
    const { name, state, declare, consume, publish, onBlocked } = options
    const addresses = options.addresses.map((each) => withPatientHeartbeat(each, options.patientHeartbeatS))
    const [consuming, publishing] = [new StateCell(), new StateCell()]
    const follow = (): void => state.set(together(consuming.value, publishing.value))
    consuming.onChange(follow)
    publishing.onChange(follow)
    this.#hasFailover = addresses.length > 1
    const publishingAddresses = options.addresses.map(withSlowerHeartbeat)
    let current = -1
    const followsConsuming = this.#hasFailover || publishingAddresses[0] !== addresses[0]
    consuming.onChange((now) => {
      if (followsConsuming && now === 'connecting') this.#publishing.session?.abort()
    })
    this.#consuming = new ConnectionLoop({
      ...options,
      nextAddress: () => addresses[(current = (current + 1) % addresses.length)] as BrokerAddress,
      addressCount: addresses.length,
      state: consuming,
      prepare: declare,
      onOpen: consume,
      onBlocked: () => {},
    })
    this.#publishing = new ConnectionLoop({
      ...options,
      name: `${name} (publishing)`,
      nextAddress: () => publishingAddresses[current] as BrokerAddress,
      state: publishing,
      prepare: async (session) => {
        // Exchanges that went with the broker are there again before anything is sent to them.
        await Promise.race([consuming.opened(), session.ended])
        if (session.address !== publishingAddresses[current]) throw new Error('another broker is in use')
        await publish(session)
      },
      onOpen: () => {},
      onBlocked,
    })
  }

  /** It is safe to call this twice. It rejects with BROKER_UNAVAILABLE. */
  async start(): Promise<void> {
    if (this.#hasFailover) await this.#consuming.start()
    await Promise.all([this.#consuming.start(), this.#publishing.start()])
  }

  /** Gives the connection for all but publishing, when it is prepared and alive. */
  get session(): Session | null {
    return this.#consuming.session
  }

  /** Ends and closes both. */
  async stop(graceMs: number): Promise<void> {
    await Promise.all([this.#publishing.stop(graceMs), this.#consuming.stop(graceMs)])
  }
}

/** Both sides share one interval, so the client must probe to notice a dead broker as soon as before. */
function withPatientHeartbeat(address: BrokerAddress, patientHeartbeatS: number): BrokerAddress {
  const { heartbeat } = address.options
  if (heartbeat === 0 || heartbeat >= patientHeartbeatS) return address
  return { ...address, probeS: heartbeat, options: { ...address.options, heartbeat: patientHeartbeatS } }
}

function withSlowerHeartbeat(address: BrokerAddress): BrokerAddress {
  const { heartbeat } = address.options
  if (heartbeat === 0 || heartbeat >= shortestPublishingHeartbeatS) return address
  return { ...address, options: { ...address.options, heartbeat: shortestPublishingHeartbeatS } }
}

/** The pair is only as far as the connection that is behind. */
function together(one: BrokerState, other: BrokerState): BrokerState {
  const states = new Set([one, other])
  return (['closed', 'connecting', 'blocked', 'open'] as const).find((state) => states.has(state)) ?? one
}
