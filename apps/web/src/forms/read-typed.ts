/** Turns typed text into values and back. Whatever is shown reads as the same value again, and no number is rounded. */
import {
  decodeExact,
  findRoundedNumber,
  floatForm,
  hasOverflow,
  isLongInteger,
  parseExact,
  stringifyDecoded,
  type JsonValue,
} from '@celeriac/core'

/** A text that stands for no value. `reason` names its message below `unreadable` in the texts. */
export class Unreadable {
  readonly reason: 'number' | 'json' | 'quote' | 'tooLarge' | 'needsQuotes' | 'list' | 'thousands'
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

/** Add this to the types of a value that goes to the user's own code, which gets a long integer with all its digits. */
export const longIntegerType = 'bigint'

export function readJson(text: string): Reading {
  try {
    const value = decodeExact(parseExact(text))
    return hasOverflow(value) ? new Unreadable('needsQuotes', findRoundedNumber(text)) : value
  } catch {
    return new Unreadable('json')
  }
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

/** A mistyped number stays as text, so that validation refuses it and nothing runs with the earlier value. */
export function readOrKeep(text: string, types: readonly string[]): Reading {
  const value = readTyped(text, types)
  return value instanceof Unreadable && value.reason === 'number' ? text : value
}

function readQuoted(text: string): Reading {
  const value = readJson(text)
  return typeof value === 'string' ? value : new Unreadable('quote')
}

function readNumber(digits: string, types: readonly string[]): Reading {
  const allowsText = types.includes('string')
  // Leading zeros mark a code, such as 007.
  if (allowsText && /^0\d+$/.test(digits)) return digits
  const isFloat = types.includes('number') ? /[.e]/i.test(digits) : !/^[-+]?\d+(?:\.0*)?$/.test(digits)
  const number = Number(digits)
  if (!isFloat) {
    const whole = parseExact(String(BigInt(digits.replace(/\.0*$/, ''))))
    if (!isLongInteger(whole) || types.includes('object') || types.includes(longIntegerType))
      return decodeExact(whole)
  } else if (Number.isFinite(number))
    return decodeExact({ value: number + 0, form: types.includes('number') ? floatForm(number) : null })
  if (!allowsText) return new Unreadable('tooLarge', digits)
  // A free-form value goes to the user's own code, which would notice a text in place of a number.
  return types.includes('object') ? new Unreadable('needsQuotes', digits) : digits
}

export function showTyped(value: JsonValue, types: readonly string[]): string {
  if (typeof value !== 'string') return stringifyDecoded(value)
  if (!types.includes('string') || types.every((type) => type === 'string' || type === 'null')) return value
  return readTyped(value, types) === value && !/[\r\n]/.test(value) ? value : JSON.stringify(value)
}

/** Reads items that are separated by commas. An item with a comma of its own is written in double quotes. */
export function readItems(text: string, types: readonly string[]): Reading {
  const items: JsonValue[] = []
  // A Chinese keyboard types a full-width comma. In a text it may be meant, but never in a number.
  const list = types.includes('string') || isReference(text) ? text : text.replaceAll('，', ',')
  // `30,000` may be one number or two.
  const [grouped] = /(?<![\w.])\d{1,3}(?:,\d{3})+(?!\d)/.exec(list) ?? []
  if (grouped !== undefined && !types.includes('string')) return new Unreadable('thousands', grouped)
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
