import type { ConsumeOptions } from '@celeriac/core'
import { ListReader } from './list-reader.ts'
import { countConsumersScript } from './queue-scripts.ts'
import { RedisBroadcasts } from './redis-broadcasts.ts'
import { RedisConsumer, type ConsumerContext } from './redis-consumer.ts'
import { refusal, type RedisDeclarations, type StoredSpec } from './redis-declarations.ts'
import type { LinkOptions, RedisLink, ScriptSettings } from './redis-link.ts'

export interface RedisConsumersOptions extends Omit<ConsumerContext, 'settle'> {
  readonly settings: ScriptSettings
  readonly linkOptions: LinkOptions
  readonly declarations: RedisDeclarations
}

/** The consumers of one session. It registers them in Redis, and connects them to lists and channels. */
export class RedisConsumers {
  readonly reader: ListReader
  readonly #broadcasts: RedisBroadcasts
  readonly #declarations: RedisDeclarations
  readonly #context: ConsumerContext
  /** Queues that exist and have consumers here. */
  readonly #specs = new Map<string, StoredSpec>()

  constructor({ settings, linkOptions, declarations, ...context }: RedisConsumersOptions) {
    this.#declarations = declarations
    this.reader = new ListReader(settings, linkOptions)
    this.#broadcasts = new RedisBroadcasts({
      ...linkOptions,
      channelPrefix: settings.channelPrefix,
      consumers: this.reader.consumers,
      logger: context.logger,
    })
    this.#context = {
      ...context,
      settle: (receipt, how, queue) => {
        if (typeof receipt === 'string') this.reader.settle(receipt, how, queue)
        else this.#broadcasts.settle(receipt, how)
      },
    }
  }

  get hasWorkQueue(): boolean {
    return this.reader.consumers.some(({ isActive, isWorkQueue }) => isActive && isWorkQueue)
  }

  add(options: ConsumeOptions): RedisConsumer {
    const consumer = new RedisConsumer(options, this.#context)
    this.reader.add(consumer)
    return consumer
  }

  /** Registers a new consumer and starts it. Rejects with BROKER_UNAVAILABLE if its queue does not exist. */
  async start(link: RedisLink, { queue }: RedisConsumer): Promise<void> {
    // The last consumer elsewhere may have deleted the queue since it was declared.
    await Promise.all([this.#declarations.restore(link, queue), this.update(link, queue)])
    if (!this.#specs.has(queue)) throw refusal('missing', 'queue', queue)
    this.activate()
  }

  /** Never rejects: without a connection, the registration ends with the next one or with the session. */
  async remove(link: RedisLink | null, consumer: RedisConsumer): Promise<void> {
    if (!this.reader.consumers.includes(consumer)) return
    consumer.isActive = false
    this.reader.remove(consumer)
    if (link === null) return
    await this.reader.flush()
    await this.update(link, consumer.queue).catch(() => undefined)
  }

  /** Tells Redis how many consumers the queue has here, and subscribes to the channels that it needs. */
  async update(link: RedisLink, queue: string): Promise<void> {
    const count = this.#consumersOf(queue).length
    const isListening = count > 0 || this.#declarations.isPrivate(queue)
    const bindings = isListening ? this.#declarations.bindingsOf(queue) : []
    const fanouts = bindings.filter(({ exchange }) => this.#declarations.exchangeType(exchange) === 'fanout')
    this.#broadcasts.bind(queue, fanouts)
    const [spec] = await Promise.all([
      link.run<Buffer | null>(countConsumersScript, [queue, String(count)]),
      this.#broadcasts.subscribe(link),
    ])
    // A later update has the last word.
    if (this.#consumersOf(queue).length > 0 && count === 0) return
    if (spec === null) return void this.#specs.delete(queue)
    this.#specs.set(queue, JSON.parse(String(spec)) as StoredSpec)
    this.#declarations.adopt(queue, String(spec))
    // A queue that only broadcasts lead to is not worth a blocking read.
    if (bindings.length > fanouts.length || fanouts.length === 0)
      for (const { steps } of this.#consumersOf(queue)) steps.add(0)
  }

  /** Applies new declarations of these queues. */
  async follow(link: RedisLink, queues: readonly string[]): Promise<void> {
    const isUsed = (queue: string): boolean =>
      this.#declarations.isPrivate(queue) || this.#consumersOf(queue).length > 0
    await Promise.all([...new Set(queues)].filter(isUsed).map((queue) => this.update(link, queue)))
    this.activate()
  }

  /** Registers everything on a new connection. */
  async restore(link: RedisLink): Promise<void> {
    const queues = new Set([...this.#specs.keys(), ...this.reader.consumers.map(({ queue }) => queue)])
    await Promise.all([...queues].map((queue) => this.update(link, queue)))
    await this.#broadcasts.subscribe(link)
  }

  /** Starts the consumers whose queues exist. */
  activate(): void {
    for (const consumer of this.reader.consumers.slice()) {
      const spec = this.#specs.get(consumer.queue)
      if (spec === undefined) continue
      consumer.spec = spec
      consumer.setActive(true)
    }
    this.reader.poll()
    this.#broadcasts.deliverSoon()
  }

  suspend(): void {
    for (const consumer of this.reader.consumers.slice()) consumer.setActive(false)
  }

  /** Ends all deliveries for good. Settlements are still sent. */
  close(): void {
    for (const consumer of this.reader.consumers.splice(0)) consumer.setActive(false)
  }

  /** The consumers of a deleted queue wait until it is declared again. */
  async onDeleted(link: RedisLink, queue: string): Promise<void> {
    this.#specs.delete(queue)
    this.#broadcasts.bind(queue, [])
    for (const consumer of this.#consumersOf(queue)) consumer.setActive(false)
    await this.#broadcasts.subscribe(link)
  }

  #consumersOf(queue: string): readonly RedisConsumer[] {
    return this.reader.consumers.filter((consumer) => consumer.queue === queue)
  }
}
