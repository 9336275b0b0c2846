/** The right to run an application's scheduler class. It is held in the broker, which every worker of the application has. */
import { randomUUID } from 'node:crypto'
import { buildTopology, createBroker, isRedisUrl } from '@celeriac/broker'
import { AppError, maxTaskBytes, type Broker, type TaskLimitStore } from '@celeriac/core'
import { createLimitStore } from '@celeriac/queue/worker'
import { systemClock, within, type Logger } from '@celeriac/runtime'

export interface BeatLease {
  start(): Promise<void>
  /** Takes the lease if it is free, or renews it. True proves that it was held at some moment during this call. */
  renew(): Promise<boolean>
  /** Gives the times of the last runs that an earlier holder has saved. */
  load(): Promise<string | null>
  save(times: string): Promise<void>
  /** Frees the lease. */
  stop(): Promise<void>
}

export interface LeaseAddress {
  /** It holds a password. */
  readonly brokerUrl: string
  readonly prefix: string
  /** Tells applications apart that share a broker. */
  readonly scope: string
  readonly nodeName: string
}

/** A frozen holder is replaced after this long. On RabbitMQ, that takes two to three heartbeats. */
export const leaseMs = 15_000
const heartbeatS = 5
/** A holder that has no answer for this long gives up, before another can take its place. */
export const renewalMs = 10_000
/** A worker that waits for the lease gets no answer from RabbitMQ, and asks again after this long. */
const probeMs = 2_000
const keepMs = 400 * 86_400_000

export async function createBeatLease(address: LeaseAddress, logger: Logger): Promise<BeatLease> {
  const { brokerUrl: url, prefix, scope } = address
  if (!isRedisUrl(url)) return new RabbitLease(address, logger)
  return new RedisLease(await createLimitStore({ url, keyPrefix: undefined }), `beat:${prefix}:${scope}`)
}

class RedisLease implements BeatLease {
  readonly #store: TaskLimitStore
  readonly #key: string
  readonly #holder = randomUUID()

  constructor(store: TaskLimitStore, key: string) {
    this.#store = store
    this.#key = key
  }

  start(): Promise<void> {
    return this.#store.start()
  }

  async renew(): Promise<boolean> {
    const request = { key: this.#key, holder: this.#holder, max: 1, leaseMs }
    return (await this.#store.acquireLease(request)).isGranted
  }

  async load(): Promise<string | null> {
    return (await this.#store.readRecord(`${this.#key}:times`)).value
  }

  async save(value: string): Promise<void> {
    const key = `${this.#key}:times`
    const { version } = await this.#store.readRecord(key)
    await this.#store.swapRecord({ key, expected: version, value, keepMs })
  }

  async stop(): Promise<void> {
    const released = this.#store.releaseLease({ key: this.#key, holder: this.#holder })
    // An unreachable Redis ends the lease by itself.
    await within(probeMs, released.catch(String), systemClock)
    await this.#store.stop()
  }
}

/** The holder is the single active consumer of a queue. A worker learns that by receiving its own message. */
class RabbitLease implements BeatLease {
  readonly #broker: Broker
  readonly #queue: string
  readonly #probes = new Map<string, (isHeld: boolean) => void>()
  #wasHeld = false
  #isLost = false

  constructor({ brokerUrl, prefix, scope, nodeName }: LeaseAddress, logger: Logger) {
    this.#queue = `${prefix}celeriac.beat.${scope}`.slice(0, 240)
    // The worker's own connection outlasts long pauses, so the lease needs another.
    this.#broker = createBroker({
      url: brokerUrl.replaceAll(/(?<=[?&]heartbeat=)\d+/g, String(heartbeatS)),
      heartbeatS,
      topology: { ...buildTopology({ prefix }), exchanges: [], queues: [], bindings: [] },
      name: `${nodeName} (beat)`,
      logger,
    })
  }

  async start(): Promise<void> {
    const queue = this.#queue
    const traits = { isSingleActiveConsumer: true, isAutoDelete: true, isReplaceable: true }
    await this.#broker.start()
    await this.#broker.declare({
      queues: [{ name: queue, type: 'classic', maxLength: 1_000, overflow: 'drop-head', ...traits }],
    })
    await this.#broker.consume({
      queue,
      prefetch: 0,
      noAck: true,
      onDelivery: ({ messageId = '' }) => this.#probes.get(messageId)?.(true),
      onState: (state) => {
        if (state === 'active') return
        this.#isLost = this.#wasHeld
        for (const answer of this.#probes.values()) answer(false)
      },
    })
  }

  async renew(): Promise<boolean> {
    if (this.#isLost) return false
    const messageId = randomUUID()
    const answer = new Promise<boolean>((resolve) => this.#probes.set(messageId, resolve))
    void this.#broker.publish([{ exchange: '', routingKey: this.#queue, messageId, body: Buffer.alloc(0) }])
    const isHeld = (await within(this.#wasHeld ? renewalMs : probeMs, answer, systemClock)) === true
    this.#probes.delete(messageId)
    this.#wasHeld ||= isHeld
    return isHeld
  }

  async load(): Promise<string | null> {
    let last: Uint8Array | undefined
    await this.#broker.readAll?.(`${this.#queue}.times`, async (bodies) => {
      last = bodies.at(-1)
      return false
    })
    return last === undefined ? null : Buffer.from(last).toString()
  }

  async save(times: string): Promise<void> {
    const name = `${this.#queue}.times`
    const body = Buffer.from(times)
    const messages = [{ exchange: '', routingKey: name, persistent: true, body, maxBytes: maxTaskBytes }]
    let [outcome] = await this.#broker.publish(messages)
    if (outcome === 'unroutable') {
      // Each reading counts as a return, and RabbitMQ 4 would drop the message after 20 of them.
      const traits = { maxLength: 1, overflow: 'drop-head', deliveryLimit: 2_000_000_000 } as const
      await this.#broker.declare({
        queues: [{ name, type: 'quorum', isSingleActiveConsumer: true, ...traits }],
      })
      ;[outcome] = await this.#broker.publish(messages)
    }
    if (outcome !== 'confirmed')
      throw new AppError('BROKER_UNAVAILABLE', "the broker did not store the times of beat's entries")
  }

  stop(): Promise<void> {
    for (const answer of this.#probes.values()) answer(false)
    return this.#broker.stop()
  }
}
