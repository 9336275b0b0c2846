/**
 * YAML as PyYAML's `safe_dump` and `safe_load` have it: YAML 1.1 with its numbers, times, `!!binary` and `!!set`.
 * Aliases are counted: a few of them can stand for more values than there is memory.
 */
import { messageOf, type ExactNumber } from '@celeriac/core'
import {
  defineScalarTag,
  dump,
  floatYaml11Tag,
  intYaml11Tag,
  load,
  NOT_RESOLVED,
  YAML11_SCHEMA,
  DUMP_SCHEMA,
  type Schema,
} from 'js-yaml'
import type { TaskObject, TaskValue } from '../protocol/task-value.ts'
import { isoTextOf, IsoDate } from './iso-date.ts'
import { assertHasFields, hasToJson, isExactFloat, keepFloat } from './instances.ts'
import { defaultSerializationLimits, tooDeep, unreadable, unwritable } from './limits.ts'
import { CalendarDate, isTaggedValue } from './tagged-values.ts'

/** @throws AppError BROKER_MESSAGE_UNENCODABLE: among others for Decimal and UUID, which `safe_dump` refuses as well */
export function encodeYaml(
  value: TaskValue,
  { maxDepth = defaultSerializationLimits.maxDepth } = {},
): Uint8Array {
  return new TextEncoder().encode(
    dump(toWritable(value, '$', maxDepth, maxDepth), {
      schema: writing,
      noRefs: true,
      lineWidth: -1,
      skipInvalid: true,
    }),
  )
}

/** @throws AppError BROKER_MESSAGE_MALFORMED */
export function decodeYaml(
  bytes: Uint8Array,
  { maxDepth = defaultSerializationLimits.maxDepth, keepsFloats = false } = {},
): TaskValue {
  let value: unknown
  try {
    const text = new TextDecoder('utf-8', { fatal: true }).decode(bytes)
    const schema = keepsFloats ? reading.withTags(floatTag) : reading
    value = load(text, { schema, maxDepth, maxAliases, maxTotalMergeKeys: maxAliases, json: true })
  } catch (cause) {
    throw unreadable(`it is not YAML: ${messageOf(cause)}`, cause)
  }
  return plain(value, { depthLeft: maxDepth, values: { left: maxValues } })
}

/** PyYAML writes an alias for each list or object that is there twice. */
const maxAliases = 1_000
/** After aliases are followed. */
const maxValues = 1_000_000

const timestampName = 'tag:yaml.org,2002:timestamp'

/** PyYAML may write one-digit months and hours in no case, so the strict forms are enough. */
const timestampTag = defineScalarTag<Date | CalendarDate>(timestampName, {
  implicit: true,
  implicitFirstChars: '0123456789'.split(''),
  resolve: (source) => {
    const found = /^\d{4}-\d{2}-\d{2}$/.test(source) ? CalendarDate.parse(source) : IsoDate.fromText(source)
    return found ?? NOT_RESOLVED
  },
  identify: (value: unknown) => value instanceof Date || value instanceof CalendarDate,
  represent: (value: Date | CalendarDate) =>
    value instanceof CalendarDate ? value.toString() : (isoTextOf(value) ?? ''),
})

const intTag = defineScalarTag<number | bigint>('tag:yaml.org,2002:int', {
  implicit: true,
  implicitFirstChars: '+-0123456789'.split(''),
  resolve: (source, isExplicit, tagName) => {
    const value = intYaml11Tag.resolve(source, isExplicit, tagName)
    if (value === NOT_RESOLVED || Number.isSafeInteger(value)) return value
    const digits = source.replaceAll('_', '').replace(/^\+/, '')
    return /^-?[1-9]\d*$/.test(digits) && digits.length <= 4_300 ? BigInt(digits) : NOT_RESOLVED
  },
  identify: (value: unknown) => typeof value === 'bigint' || Number.isSafeInteger(value),
  represent: (value: number | bigint) => BigInt(value).toString(),
})

const floatTag = defineScalarTag<number | ExactNumber>('tag:yaml.org,2002:float', {
  implicit: true,
  implicitFirstChars: floatYaml11Tag.implicitFirstChars,
  resolve: (source, isExplicit, tagName) => {
    const value = floatYaml11Tag.resolve(source, isExplicit, tagName)
    return value === NOT_RESOLVED ? value : keepFloat(value)
  },
  identify: (value: unknown) =>
    isExactFloat(value) || (typeof value === 'number' && !Number.isSafeInteger(value)),
  // Without a point PyYAML takes a number with an exponent for a text.
  represent: (value: number | ExactNumber) =>
    isExactFloat(value) || Number.isFinite(value)
      ? (typeof value === 'number' && Number.isInteger(value)
          ? value.toExponential()
          : String(value)
        ).replace(/^(-?\d+)e/, '$1.0e')
      : Number.isNaN(value)
        ? '.nan'
        : value > 0
          ? '.inf'
          : '-.inf',
})

const reading: Schema = YAML11_SCHEMA.withTags(timestampTag, intTag)
const writing: Schema = DUMP_SCHEMA.withTags(timestampTag, intTag, floatTag)

function toWritable(value: unknown, path: string, depthLeft: number, maxDepth: number): unknown {
  switch (typeof value) {
    case 'string':
    case 'boolean':
    case 'number':
    case 'bigint':
    case 'undefined':
      return value
    case 'object':
      if (
        value === null ||
        value instanceof Uint8Array ||
        value instanceof CalendarDate ||
        isExactFloat(value)
      )
        return value
      if (value instanceof Date) {
        if (isoTextOf(value) === null) throw unwritable('the date is not valid', path)
        return value
      }
      if (isTaggedValue(value)) throw unwritable(`YAML cannot represent ${value.tag}; use json`, path)
      if (depthLeft === 0) throw unwritable(tooDeep(maxDepth), path)
      if (Array.isArray(value))
        return value.map((item: unknown, index) =>
          toWritable(item, `${path}[${index}]`, depthLeft - 1, maxDepth),
        )
      if (hasToJson(value)) return toWritable(value.toJSON(), path, depthLeft - 1, maxDepth)
      if (value instanceof Set) return new Set(toWritable([...value], path, depthLeft, maxDepth) as unknown[])
      assertHasFields(value, path)
      return Object.fromEntries(
        Object.entries(value).map(([key, entry]) => [
          key,
          toWritable(entry, `${path}.${key}`, depthLeft - 1, maxDepth),
        ]),
      )
    case 'function':
    case 'symbol':
      throw unwritable(`a ${typeof value} cannot be sent`, path)
  }
}

interface Budget {
  readonly depthLeft: number
  readonly values: { left: number }
}

/** Sets, ordered maps and pairs as lists; what aliases repeat is counted each time. */
function plain(value: unknown, { depthLeft, values }: Budget): TaskValue {
  if (--values.left < 0) throw unreadable(`it has more than ${maxValues} values`)
  if (typeof value !== 'object' || value === null) return value as TaskValue
  if (value instanceof Uint8Array) return value.slice()
  if (value instanceof Date || value instanceof CalendarDate) return value
  if (isExactFloat(value)) return value as unknown as number
  if (depthLeft === 0) throw unreadable('it nests too deeply')
  const within = { depthLeft: depthLeft - 1, values }
  if (value instanceof Set) return [...(value as Set<unknown>)].map((item) => plain(item, within))
  if (value instanceof Map)
    return Object.fromEntries(
      [...(value as Map<unknown, unknown>)].map(([key, item]) => [String(key), plain(item, within)]),
    )
  if (Array.isArray(value)) return value.map((item) => plain(item, within))
  return Object.fromEntries(
    Object.entries(value).map(([key, item]) => [key, plain(item, within)]),
  ) as TaskObject
}
