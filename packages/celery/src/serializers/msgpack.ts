/** MessagePack as kombu has it: `packb(use_bin_type=True)`, `unpackb(raw=False)`. */
import { decode, encode, ExtData } from '@msgpack/msgpack'
import { messageOf } from '@celeriac/core'
import type { TaskObject, TaskValue } from '../protocol/task-value.ts'
import { assertHasFields, hasToJson, isExactFloat } from './instances.ts'
import { defaultSerializationLimits, tooDeep, unreadable, unwritable } from './limits.ts'
import { decodeKeepingFloats } from './msgpack-floats.ts'
import { isTaggedValue } from './tagged-values.ts'

/** @throws AppError BROKER_MESSAGE_UNENCODABLE: among others for dates, which Python's packer refuses as well */
export function encodeMsgpack(
  value: TaskValue,
  { maxDepth = defaultSerializationLimits.maxDepth } = {},
): Uint8Array {
  const packing = { maxDepth, hasExactFloat: false }
  let packed = packable(value, '$', maxDepth, packing)
  // The library writes 1.0 only if it writes every number as a float, so a second pass makes all integers bigints.
  if (packing.hasExactFloat) packed = packable(value, '$', maxDepth, packing)
  // `useBigInt64` writes numbers over 32 bits as floats, hence the bigints; the depth was counted before.
  return encode(packed, {
    useBigInt64: true,
    forceIntegerToFloat: packing.hasExactFloat,
    maxDepth: maxDepth + 2,
  })
}

/** @throws AppError BROKER_MESSAGE_MALFORMED */
export function decodeMsgpack(
  bytes: Uint8Array,
  { maxDepth = defaultSerializationLimits.maxDepth, keepsFloats = false } = {},
): TaskValue {
  let value: unknown
  try {
    value = keepsFloats ? decodeKeepingFloats(bytes) : decode(bytes, { useBigInt64: true })
  } catch (cause) {
    throw unreadable(`it is not MessagePack: ${messageOf(cause)}`, cause)
  }
  return unpacked(value, maxDepth, maxDepth)
}

const int64Min = -(2n ** 63n)
const uint64Max = 2n ** 64n - 1n

function packable(
  value: unknown,
  path: string,
  depthLeft: number,
  packing: { readonly maxDepth: number; hasExactFloat: boolean },
): unknown {
  switch (typeof value) {
    case 'string':
    case 'boolean':
      return value
    case 'number':
      return Number.isSafeInteger(value) &&
        (packing.hasExactFloat || value > 0xffff_ffff || value < -0x8000_0000)
        ? BigInt(value)
        : value
    case 'bigint':
      if (value < int64Min || value > uint64Max)
        throw unwritable('MessagePack has no integers over 64 bits', path)
      return value
    case 'object':
      if (value === null || value instanceof Uint8Array) return value
      if (isExactFloat(value)) {
        packing.hasExactFloat = true
        return Number(value.toString())
      }
      if (depthLeft === 0) throw unwritable(tooDeep(packing.maxDepth), path)
      if (Array.isArray(value))
        return value.map((item: unknown, index) =>
          packable(item ?? null, `${path}[${index}]`, depthLeft - 1, packing),
        )
      if (value instanceof Date || isTaggedValue(value))
        throw unwritable(
          `MessagePack cannot represent ${value instanceof Date ? 'datetime' : value.tag}; use json`,
          path,
        )
      if (hasToJson(value)) return packable(value.toJSON(), path, depthLeft - 1, packing)
      assertHasFields(value, path)
      return Object.fromEntries(
        Object.entries(value)
          .filter(([, entry]) => entry !== undefined)
          .map(([key, entry]) => [key, packable(entry, `${path}.${key}`, depthLeft - 1, packing)]),
      )
    case 'undefined':
    case 'function':
    case 'symbol':
      throw unwritable(`a ${typeof value} cannot be sent`, path)
  }
}

/** Integers as numbers where they fit. */
function unpacked(value: unknown, depthLeft: number, maxDepth: number): TaskValue {
  if (typeof value === 'bigint') return Number.isSafeInteger(Number(value)) ? Number(value) : value
  if (typeof value !== 'object' || value === null) return value as TaskValue
  if (value instanceof Uint8Array) return value.slice()
  if (value instanceof Date) return value
  if (isExactFloat(value)) return value as unknown as number
  if (value instanceof ExtData) throw unreadable('there is a MessagePack extension of an unknown type')
  if (depthLeft === 0) throw unreadable(tooDeep(maxDepth))
  if (Array.isArray(value)) return value.map((item) => unpacked(item, depthLeft - 1, maxDepth))
  const entries = Object.entries(value).map(([key, entry]) => [key, unpacked(entry, depthLeft - 1, maxDepth)])
  return Object.fromEntries(entries) as TaskObject
}
