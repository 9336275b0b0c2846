/** The editor's data is decoded (see `decodeExact`), so use these functions instead of `typeof` and `JSON`. */
import {
  createOrdered,
  ExactNumber,
  isOrdered,
  orderedEntries,
  stringifyDecoded,
  type JsonObject,
  type JsonValue,
} from '@celeriac/core'

export const isObject = (value: JsonValue | undefined): value is JsonObject =>
  typeof value === 'object' && value !== null && !Array.isArray(value) && !(value instanceof ExactNumber)
export const isList = (value: JsonValue | undefined): value is readonly JsonValue[] => Array.isArray(value)
export const isScalar = (value: JsonValue | undefined): boolean => !isList(value) && !isObject(value)

const nothing: JsonObject = {}
const none: readonly JsonValue[] = []
export const objectIn = (value: JsonValue | undefined): JsonObject => (isObject(value) ? value : nothing)
export const listIn = (value: JsonValue | undefined): readonly JsonValue[] => (isList(value) ? value : none)
export const textIn = (value: JsonValue | undefined): string | null =>
  typeof value === 'string' ? value : null
export const numberIn = (value: JsonValue | undefined): number | null =>
  typeof value === 'number' || value instanceof ExactNumber ? Number(value) : null

/** 1.0 is not 1. The order of keys counts if both sides have one. Parts that are the same object cost nothing. */
export function isEqual(a: JsonValue | undefined, b: JsonValue | undefined): boolean {
  if (Object.is(a, b)) return true
  if (isList(a)) return isList(b) && a.length === b.length && a.every((item, at) => isEqual(item, b[at]))
  if (a instanceof ExactNumber) return b instanceof ExactNumber && a.value === b.value && a.form === b.form
  if (!isObject(a) || !isObject(b)) return a === b
  const keys = Object.keys(a)
  return (
    keys.length === Object.keys(b).length &&
    keys.every((key) => Object.hasOwn(b, key) && isEqual(a[key], b[key])) &&
    !isReordered(a, b)
  )
}

/** Mappings such as `dag.operator_details.ID.params.NAME`, and all deeper ones, are values that code receives. */
export const hasMeaningfulOrder = (depth: number, key: string): boolean =>
  depth > 4 || (depth === 4 && key === 'kwargs')

/** Whether the keys that two ordered mappings share come in another order. */
export function isReordered(a: JsonObject, b: JsonObject): boolean {
  if (!isOrdered(a) || !isOrdered(b)) return false
  const shared = (one: JsonObject, other: JsonObject): string[] =>
    orderedEntries(one).flatMap(([key]) => (Object.hasOwn(other, key) ? [key] : []))
  return !isEqual(shared(a, b), shared(b, a))
}

/** The mapping with the key set; undefined takes it out. Keys keep their places, new ones come last. */
export function withKey(object: JsonObject, key: string, value: JsonValue | undefined): JsonObject {
  if (value === undefined ? !Object.hasOwn(object, key) : object[key] === value) return object
  if (value !== undefined && !isOrdered(object)) return { ...object, [key]: value }
  const entries = new Map(orderedEntries(object))
  if (value === undefined) entries.delete(key)
  else entries.set(key, value)
  return isOrdered(object) ? createOrdered([...entries]) : Object.fromEntries(entries)
}

/** JSON with a line for each value. */
export function printJson(value: JsonValue, indent = '  '): string {
  const parts = isList(value)
    ? value.map((item) => printJson(item, indent))
    : orderedEntries(objectIn(value)).map(
        ([key, part]) => `${JSON.stringify(key)}: ${printJson(part, indent)}`,
      )
  if (parts.length === 0) return stringifyDecoded(value)
  const lines = `\n${parts.join(',\n')}`.replaceAll('\n', `\n${indent}`)
  return isList(value) ? `[${lines}\n]` : `{${lines}\n}`
}
