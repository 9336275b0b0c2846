/** Checks what a custom executor passes to `job.value` and `job.notYet`, by the rules of Python's `ctx`. */
import { AppError, maxValuesBytes, messageOf, type JsonObject, type JsonValue } from '@celeriac/core'

const maxNameChars = 200

/** Returns the values with one more. Throws TASK_MALFORMED_RESULT if it would not arrive as it is. */
export function withValue(values: JsonObject, name: string, value: JsonValue): JsonObject {
  const unfit = (fault: string): AppError =>
    new AppError('TASK_MALFORMED_RESULT', `the value ${JSON.stringify(name)} ${fault}`)
  if (typeof name !== 'string' || name === '' || name.length > maxNameChars || name === '__proto__')
    throw unfit(`needs another name, of 1 to ${maxNameChars} characters`)
  let copy: JsonValue
  try {
    copy = JSON.parse(JSON.stringify(value, requireJson)) as JsonValue
  } catch (error) {
    throw unfit(`is not plain JSON: ${messageOf(error)}`)
  }
  const all = { ...values, [name]: copy }
  const bytes = Buffer.byteLength(JSON.stringify(all))
  if (bytes <= maxValuesBytes) return all
  throw unfit(
    `is too large: ${bytes} bytes, and an operator's values may have ${maxValuesBytes} in all; pass larger data as a table`,
  )
}

/** `JSON.stringify` would silently turn these into null or {}, or leave them out. */
function requireJson(_key: string, item: unknown): unknown {
  if (typeof item === 'number' && !Number.isFinite(item)) throw new Error(`it holds ${item}; use null`)
  if (item instanceof Map || item instanceof Set) throw new Error('it holds a Map or a Set; use a list')
  if (['undefined', 'function', 'symbol', 'bigint'].includes(typeof item))
    throw new Error(`it holds a value of the type ${typeof item}; use text or null`)
  return item
}

export function notYetError(note = '', afterMs?: number): AppError {
  if (afterMs === undefined) return new AppError('TASK_NOT_YET', note || 'not yet')
  if (!Number.isFinite(afterMs) || afterMs <= 0)
    return new AppError('TASK_INVALID_PARAMS', `notYet: afterMs must be a positive number; got ${afterMs}`)
  return new AppError('TASK_NOT_YET', note || 'not yet', { details: { after_ms: Math.ceil(afterMs) } })
}
