import {
  AppError,
  type BindingSpec,
  type Broker,
  type Declaration,
  type ExchangeType,
  type QueueSpec,
} from '@celeriac/core'
import { bindingKey, type Topology } from '../topology.ts'
import { declareScript } from './queue-scripts.ts'
import type { RedisLink, ScriptSettings } from './redis-link.ts'

/** The part of a queue's declaration that has a meaning on Redis. All processes read it from there. */
export interface StoredSpec extends Partial<Omit<QueueSpec, 'name' | 'type'>> {
  readonly maxBytes?: number
  /** The session of a private queue. */
  readonly owner?: string
}

export type QueueBinding = Extract<BindingSpec, { readonly queue: string }>

interface StoredDeclaration {
  readonly exchanges: readonly { readonly name: string; readonly type: ExchangeType }[]
  /** `spec` is a `StoredSpec` as JSON. */
  readonly queues: readonly { readonly name: string; readonly spec: string; readonly isPrivate: boolean }[]
  /** A binding to a fanout exchange has no `member`: it is a subscription. */
  readonly bindings: readonly (QueueBinding & { readonly member: string | undefined })[]
  /** Whatever exists is used as it is. */
  readonly isLenient: boolean
}

/** The reply codes are AMQP's, because callers of the port tell refusals apart by them. */
const refusals = {
  conflict: [406, 'exists with other arguments'],
  missing: [404, 'does not exist'],
  occupied: [405, 'has the name of another Redis key; rename it or set global_keyprefix'],
  unsupported: [540, 'cannot be bound to another exchange on Redis'],
} as const

export function refusal(reason: keyof typeof refusals, kind: string, name: string): AppError {
  const [code, text] = refusals[reason]
  return new AppError('BROKER_UNAVAILABLE', `the ${kind} ${text}`, {
    details: { [kind]: name, reply_code: code },
  })
}

/** On Redis, Celery broadcasts its events, and each receiver filters them by routing key. */
export const isEventExchange = (name: string): boolean => name.endsWith('celeryev')

/** Remembers what this process has declared, because Redis may lose it in a restart. */
export class RedisDeclarations {
  readonly #settings: ScriptSettings
  readonly #exchanges = new Map<string, ExchangeType>()
  readonly #queues = new Map<string, string>()
  readonly #bindings = new Map<string, QueueBinding>()
  readonly #private = new Set<string>()

  constructor(topology: Topology, settings: ScriptSettings) {
    this.#settings = settings
    this.#remember(this.#prepare(topology, new Map()))
  }

  exchangeType(name: string): ExchangeType | undefined {
    return isEventExchange(name) ? 'fanout' : this.#exchanges.get(name)
  }

  isPrivate(queue: string): boolean {
    return this.#private.has(queue)
  }

  bindingsOf(queue: string): readonly QueueBinding[] {
    return [...this.#bindings.values()].filter((binding) => binding.queue === queue)
  }

  /** Rejects with BROKER_UNAVAILABLE, and remembers nothing then. */
  async declare(link: RedisLink, declaration: Declaration, isPrivate = false): Promise<void> {
    const types = new Map<string, ExchangeType>()
    for (const binding of declaration.bindings ?? []) {
      if ('toExchange' in binding) throw refusal('unsupported', 'exchange', binding.toExchange)
      const { exchange } = binding
      if (this.exchangeType(exchange) ?? declaration.exchanges?.some(({ name }) => name === exchange))
        continue
      const type = await link.send<Buffer | null>('hget', [
        `${this.#settings.keyPrefix}_celeriac.exchanges`,
        exchange,
      ])
      if (type === null) throw refusal('missing', 'exchange', exchange)
      types.set(exchange, type.toString() as ExchangeType)
    }
    const stored = this.#prepare(declaration, types, isPrivate)
    await store(link, stored)
    this.#remember(stored)
  }

  /** Declares again everything, or one queue with its bindings. */
  async restore(link: RedisLink, only?: string): Promise<void> {
    const isMeant = (queue: string): boolean => only === undefined || queue === only
    await store(link, {
      exchanges: only === undefined ? [...this.#exchanges].map(([name, type]) => ({ name, type })) : [],
      queues: [...this.#queues]
        .filter(([name]) => isMeant(name))
        .map(([name, spec]) => ({ name, spec, isPrivate: this.isPrivate(name) })),
      bindings: [...this.#bindings.values()]
        .filter(({ queue }) => isMeant(queue))
        .map((binding) => this.#withMember(binding, this.exchangeType(binding.exchange))),
      isLenient: true,
    })
  }

  /** Remembers a consumed queue that another process declared. */
  adopt(queue: string, spec: string): void {
    if (!this.#queues.has(queue)) this.#queues.set(queue, spec)
  }

  forget({ queues = [], exchanges = [] }: Parameters<Broker['undeclare']>[0]): void {
    for (const name of queues) {
      this.#queues.delete(name)
      this.#private.delete(name)
    }
    for (const name of exchanges) this.#exchanges.delete(name)
    for (const [key, { exchange, queue }] of this.#bindings)
      if (queues.includes(queue) || exchanges.includes(exchange)) this.#bindings.delete(key)
  }

  #prepare(declaration: Declaration, types: Map<string, ExchangeType>, isPrivate = false): StoredDeclaration {
    const { exchanges = [], queues = [], bindings = [] } = declaration
    for (const { name, type } of exchanges) types.set(name, isEventExchange(name) ? 'fanout' : type)
    const owner = isPrivate ? this.#settings.session : undefined
    return {
      exchanges: [...types].map(([name, type]) => ({ name, type })),
      queues: queues.map((queue) => ({ name: queue.name, spec: writeSpec(queue, owner), isPrivate })),
      bindings: bindings
        .filter((binding) => 'queue' in binding)
        .map((each) => this.#withMember(each, types.get(each.exchange) ?? this.exchangeType(each.exchange))),
      isLenient: false,
    }
  }

  #withMember(binding: QueueBinding, type: ExchangeType | undefined): StoredDeclaration['bindings'][number] {
    const { exchange, routingKey, queue } = binding
    const parts = [routingKey, type === 'topic' ? topicPattern(routingKey) : '', queue]
    const member = type === 'fanout' ? undefined : parts.join(this.#settings.separator)
    return { exchange, routingKey, queue, member }
  }

  #remember({ exchanges, queues, bindings }: StoredDeclaration): void {
    for (const { name, type } of exchanges) this.#exchanges.set(name, type)
    for (const { name, spec, isPrivate } of queues) {
      this.#queues.set(name, spec)
      if (isPrivate) this.#private.add(name)
    }
    for (const binding of bindings) this.#bindings.set(bindingKey(binding), binding)
  }
}

async function store(link: RedisLink, declaration: StoredDeclaration): Promise<void> {
  const reply = await link.run<readonly Buffer[]>(declareScript, [JSON.stringify(declaration)])
  const [reason, kind = '', name = ''] = reply.map(String)
  if (reason !== undefined) throw refusal(reason as keyof typeof refusals, kind, name)
}

/** The keys have a fixed order, so that equal specs are equal texts. */
function writeSpec(queue: QueueSpec, owner: string | undefined): string {
  const { deliveryLimit, deadLetter, maxLength, messageTtlMs, expiresMs } = queue
  const maxBytes = queue.arguments?.['x-max-length-bytes']
  return JSON.stringify({
    deliveryLimit,
    deadLetter: deadLetter && { exchange: deadLetter.exchange, routingKey: deadLetter.routingKey },
    maxLength,
    maxBytes: typeof maxBytes === 'number' ? maxBytes : undefined,
    overflow: queue.overflow === 'drop-head' ? queue.overflow : undefined,
    messageTtlMs,
    expiresMs,
    isAutoDelete: queue.isAutoDelete === true || undefined,
    owner,
  })
}

/** Writes the regular expression by which Python producers match a topic binding, as kombu 5.7 does. */
function topicPattern(routingKey: string): string {
  const words = routingKey.replaceAll(/[^\p{L}\p{N}.#*]/gu, (character) => `\\${character}`).split('.')
  const wildcards = new Map([
    ['*', String.raw`[^\.]+`],
    ['#', '.*?'],
  ])
  return `^${words.map((word) => wildcards.get(word) ?? word).join(String.raw`\.`)}$`
}
