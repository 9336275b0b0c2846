/**
 * A value with its form applied, as `decode` gives it in Python. It is for code that takes values apart and builds new
 * ones, such as the editor. It exists only in memory: use `encodeExact` before you store it or send it to another thread.
 */
import { shareClass } from '../errors/shared-classes.ts'
import { needsForm, stringifyExact } from './exact-json.ts'
import type { JsonObject, JsonValue } from './json.ts'
import { exactEntries, exactItems, joinParts, listForm, mappingForm, type Exact } from './value-form.ts'

/** A whole float or a long integer, which a JavaScript number cannot represent. */
export class ExactNumber implements Exact {
  readonly value: JsonValue
  readonly form: Exact['form']

  constructor({ value, form }: Exact) {
    this.value = value
    this.form = form
  }

  toString(): string {
    return stringifyExact(this)
  }

  toJSON(): JsonValue {
    return this.value
  }
}

const order = Symbol.for('celeriac.order')
type Ordered = { readonly [order]?: readonly string[] }

/** A mapping that remembers its order. A plain object would move keys such as "10" to the front. Copies forget it. */
export const createOrdered = (entries: readonly (readonly [string, JsonValue])[]): JsonObject =>
  Object.defineProperty(Object.fromEntries(entries), order, { value: entries.map(([key]) => key) })

export const isOrdered = (mapping: object): boolean => order in mapping

export const orderedEntries = <T>(mapping: Readonly<Record<string, T>>): [string, T][] =>
  (mapping as Ordered)[order]?.map((key) => [key, mapping[key] as T]) ?? Object.entries(mapping)

/** The result is typed as JSON, but has an `ExactNumber` wherever a plain number would not do. */
export function decodeExact<T extends JsonValue>(exact: Exact<T>): T
export function decodeExact({ value, form }: Exact): unknown {
  if (form == null || value === null) return value
  if (typeof value !== 'object') return needsForm({ value, form }) ? new ExactNumber({ value, form }) : value
  if (Array.isArray(value)) return exactItems({ value, form }).map(decodeExact)
  const entries = exactEntries({ value: value as JsonObject, form }).map(
    ([key, part]) => [key, decodeExact(part)] as const,
  )
  return typeof form === 'object' && 'order' in form ? createOrdered(entries) : Object.fromEntries(entries)
}

export function encodeExact<T extends JsonValue>(decoded: T): Exact<T>
export function encodeExact(decoded: JsonValue): Exact {
  if (typeof decoded !== 'object' || decoded === null) return { value: decoded }
  if (decoded instanceof ExactNumber) return { value: decoded.value, form: decoded.form }
  if (Array.isArray(decoded)) {
    const items = (decoded as readonly JsonValue[]).map(encodeExact)
    const form = listForm(items.map((item) => item.form))
    return form === null ? { value: decoded } : { value: items.map(({ value }) => value), form }
  }
  const parts = orderedEntries(decoded as JsonObject).map(([key, part]) => [key, encodeExact(part)] as const)
  const form = (isOrdered(decoded) ? mappingForm : joinParts)(parts.map(([key, part]) => [key, part.form]))
  if (form === null) return { value: decoded }
  return { value: Object.fromEntries(parts.map(([key, { value }]) => [key, value])), form }
}

/** Like `JSON.stringify`, for a value that may have decoded parts. */
export const stringifyDecoded = (decoded: unknown): string =>
  stringifyExact(encodeExact(decoded as JsonValue))

/** The first number that passes `test`. A long integer is passed as an `ExactNumber`, like a whole float. */
export function findNumber(
  decoded: unknown,
  test: (number: number | ExactNumber) => boolean,
): number | ExactNumber | undefined {
  if (typeof decoded === 'number' || decoded instanceof ExactNumber)
    return test(decoded) ? decoded : undefined
  for (const part of typeof decoded === 'object' ? Object.values(decoded ?? {}) : []) {
    const found = findNumber(part, test)
    if (found !== undefined) return found
  }
  return undefined
}

/** JSON text such as 1e999 is read as an infinity, which would be written as null. */
export const hasOverflow = (decoded: unknown): boolean =>
  findNumber(decoded, (number) => number === Infinity || number === -Infinity) !== undefined

shareClass('ExactNumber', ExactNumber)
