/** Turns typed text into values and back. Whatever is shown reads as the same value again, and no number is rounded. */
import type { JsonValue } from '@celeriac/core'

/** A text that stands for no value. `reason` names its message below `unreadable` in the texts. */
export class Unreadable {
  readonly reason: 'number' | 'json' | 'quote' | 'tooLarge' | 'needsQuotes' | 'list'
  readonly text: string

  constructor(reason: Unreadable['reason'], text = '') {
    this.reason = reason
    this.text = text
  }
}

export type Reading = JsonValue | Unreadable

export const anyTypes: readonly string[] = ['string', 'number', 'boolean', 'array', 'object', 'null']

/** A reference to a value of the run may stand for a value of any type. */
export const isReference = (value: JsonValue | undefined): boolean =>
  typeof value === 'string' && value.includes('${{')

const decimal = /^[-+]?(?:\d+\.?\d*|\.\d+)(?:e[-+]?\d+)?$/i

/** The server's rule for documents: an integer beyond 2^53 is exact only if it prints as it was written. */
function wouldRound(digits: string): boolean {
  const number = Number(digits)
  if (!Number.isFinite(number)) return true
  const whole = /^\+?(-?)0*(\d+)(?:\.0*)?$/.exec(digits)
  return whole !== null && !Number.isSafeInteger(number) && String(number) !== `${whole[1]}${whole[2]}`
}

export function readJson(text: string): Reading {
  let value: JsonValue
  try {
    value = JSON.parse(text) as JsonValue
  } catch {
    return new Unreadable('json')
  }
  const tokens = text.match(/"(?:[^"\\]|\\.)*"|-?\d[\d.e+-]*/gi) ?? []
  const rounded = tokens.find((token) => !token.startsWith('"') && wouldRound(token))
  return rounded === undefined ? value : new Unreadable('needsQuotes', rounded)
}

/** Reads text as one of these JSON types. Quotes force a text where a number or a boolean would be allowed too. */
export function readTyped(text: string, types: readonly string[]): Reading {
  const allows = (...some: readonly string[]): boolean => some.some((type) => types.includes(type))
  if (types.every((type) => type === 'string' || type === 'null')) return text
  const trimmed = text.trim()
  if (allows('array', 'object') && /^[[{]/.test(trimmed)) return readJson(trimmed)
  if (allows('string') && trimmed.startsWith('"')) return readQuoted(trimmed)
  if (allows('null') && trimmed === 'null') return null
  if (allows('boolean') && (trimmed === 'true' || trimmed === 'false')) return trimmed === 'true'
  if (allows('number', 'integer') && decimal.test(trimmed)) return readNumber(trimmed, types)
  if (allows('string') || isReference(text)) return text
  return new Unreadable(allows('array', 'object') ? 'json' : 'number')
}

function readQuoted(text: string): Reading {
  const value = readJson(text)
  return typeof value === 'string' ? value : new Unreadable('quote')
}

function readNumber(digits: string, types: readonly string[]): Reading {
  const allowsText = types.includes('string')
  // Leading zeros mark a code, such as 007.
  if (allowsText && /^0\d+$/.test(digits)) return digits
  if (!wouldRound(digits)) return Number(digits) + 0
  if (!allowsText) return new Unreadable('tooLarge', digits)
  // A free-form value goes to the user's own code, which would notice a text in place of a number.
  return types.includes('object') ? new Unreadable('needsQuotes', digits) : digits
}

export function showTyped(value: JsonValue, types: readonly string[]): string {
  if (typeof value !== 'string') return JSON.stringify(value)
  if (!types.includes('string') || types.every((type) => type === 'string' || type === 'null')) return value
  return readTyped(value, types) === value && !/[\r\n]/.test(value) ? value : JSON.stringify(value)
}

/** Reads items that are separated by commas. An item with a comma of its own is written in double quotes. */
export function readItems(text: string, types: readonly string[]): Reading {
  const items: JsonValue[] = []
  // A Chinese keyboard types a full-width comma. In a text it may be meant, but never in a number.
  const list = types.includes('string') || isReference(text) ? text : text.replaceAll('，', ',')
  for (const part of list.match(/\s*"(?:[^"\\]|\\.)*"[^,]*|[^,]+/g) ?? []) {
    const item = part.trim()
    if (item === '') continue
    const value =
      item.startsWith('"') && types.includes('string')
        ? readQuoted(item)
        : item === 'null' && types.includes('null')
          ? null
          : readTyped(item, types)
    if (value instanceof Unreadable) return value
    items.push(value)
  }
  return items
}

export function showItems(items: readonly JsonValue[], types: readonly string[]): string {
  const show = (item: JsonValue): string =>
    typeof item === 'string' && /^$|^["\s]|\s$|[,\r\n]|^null$/.test(item)
      ? JSON.stringify(item)
      : showTyped(item, types)
  return items.map(show).join(', ')
}
