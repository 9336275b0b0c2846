import type { BindingSpec, ExchangeType, JsonValue, OutgoingMessage } from '@celeriac/core'
import { bindingKey } from '../topology.ts'

/** Gives each routing key of a message once. As on RabbitMQ, the sender may name further ones in the headers. */
export function routingKeysOf({ routingKey, headers = {} }: OutgoingMessage): readonly string[] {
  if (headers['CC'] === undefined && headers['BCC'] === undefined) return [routingKey]
  const further = [headers['CC'], headers['BCC']].flatMap((keys: JsonValue | undefined) =>
    Array.isArray(keys) ? keys.filter((key): key is string => typeof key === 'string') : [],
  )
  return [...new Set([routingKey, ...further])]
}

/** Matches a routing key with a topic pattern. Dots separate words; `*` stands for one word, `#` for any number. */
export function topicMatches(pattern: string, routingKey: string): boolean {
  if (pattern === '#' || pattern === routingKey) return true
  return wordsMatch(pattern.split('.'), 0, routingKey === '' ? [] : routingKey.split('.'), 0)
}

function wordsMatch(
  pattern: readonly string[],
  patternAt: number,
  words: readonly string[],
  wordAt: number,
): boolean {
  for (; patternAt < pattern.length; patternAt++, wordAt++) {
    const expected = pattern[patternAt]
    if (expected === '#') {
      for (let rest = wordAt; rest <= words.length; rest++)
        if (wordsMatch(pattern, patternAt + 1, words, rest)) return true
      return false
    }
    if (wordAt >= words.length || (expected !== '*' && expected !== words[wordAt])) return false
  }
  return wordAt === words.length
}

/** An exchange keeps each of its bindings once and picks those that match a routing key. */
export class Exchange {
  readonly type: ExchangeType
  readonly #bindings = new Map<string, BindingSpec>()

  constructor(type: ExchangeType) {
    this.type = type
  }

  bind(binding: BindingSpec): void {
    this.#bindings.set(bindingKey(binding), binding)
  }

  unbindQueue(queue: string): void {
    for (const [key, binding] of this.#bindings)
      if ('queue' in binding && binding.queue === queue) this.#bindings.delete(key)
  }

  route(routingKey: string): readonly BindingSpec[] {
    return [...this.#bindings.values()].filter((binding) => this.#matches(binding.routingKey, routingKey))
  }

  #matches(bound: string, routingKey: string): boolean {
    switch (this.type) {
      case 'fanout':
        return true
      case 'direct':
        return bound === routingKey
      case 'topic':
        return topicMatches(bound, routingKey)
    }
  }
}
