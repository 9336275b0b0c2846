/** The plain fields of an error, such as `code` and `status`, in a form that crosses processes and fits the journal. */
import { decodeJson, encodeException, encodeJson, toTaskError } from '@celeriac/celery'
import type { ExceptionInfo, TaskError, TaskFailure } from '@celeriac/celery'
import { isPlain } from './value-changes.ts'

export interface ErrorFields {
  /** The JSON of each value. */
  readonly values: Readonly<Record<string, string>>
  /** The fields that are errors themselves, such as `cause`. */
  readonly errors: Readonly<Record<string, ErrorFields & { readonly exception: ExceptionInfo }>>
}

/** A `TaskError` has these already. */
const reserved = new Set([
  'name',
  'message',
  'stack',
  'args',
  'traceback',
  'excType',
  'excModule',
  '__proto__',
])
const mostCharacters = 8_192
const deepest = 5

/** Keeps the smallest fields that fit. The error of an HTTP client can refer to megabytes. Never throws. */
export function readErrorFields(thrown: unknown, room = { left: mostCharacters }, depth = 0): ErrorFields {
  const [values, errors]: [Record<string, string>, Record<string, ErrorFields['errors'][string]>] = [{}, {}]
  if (typeof thrown !== 'object' || thrown === null) return { values, errors }
  const [texts, inner]: [[string, string][], [string, Error][]] = [[], []]
  for (const key of new Set(['code', 'status', 'cause', ...Object.keys(thrown)])) {
    try {
      const value = reserved.has(key) ? undefined : (thrown as Record<string, unknown>)[key]
      const copy = copyPlain(value, { left: 1_000 })
      if (value instanceof Error) inner.push([key, value])
      else if (copy !== undefined) texts.push([key, encodeJson(copy as object, { nonFinite: 'write' })])
    } catch {
      // The field cannot be read or stored.
    }
  }
  const fits = (key: string, text: string): boolean => {
    const size = key.length + text.length
    if (size > room.left) return false
    room.left -= size
    return true
  }
  for (const [key, text] of texts.sort(([, left], [, right]) => left.length - right.length))
    if (fits(key, text)) values[key] = text
  for (const [key, error] of depth < deepest ? inner : []) {
    const exception = encodeException(error)
    if (fits(key, encodeJson(exception, { nonFinite: 'write' })))
      errors[key] = { exception, ...readErrorFields(error, room, depth + 1) }
  }
  return { values, errors }
}

/** Leaves out functions, class instances and whatever is too deep. */
function copyPlain(value: unknown, room: { left: number }, depth = 0): unknown {
  if (--room.left < 0) throw new RangeError('too large')
  if (value === null || value instanceof Date || !['object', 'function', 'symbol'].includes(typeof value))
    return value
  if (!isPlain(value) || depth === deepest) return undefined
  if (Array.isArray(value)) return value.map((item) => copyPlain(item, room, depth + 1))
  return Object.fromEntries(
    Object.entries(value).map(([key, item]) => [key, copyPlain(item, room, depth + 1)]),
  )
}

export function rebuildError({ exception, traceback }: TaskFailure, fields?: ErrorFields): TaskError {
  const values = Object.entries(fields?.values ?? {}).map(([key, text]) => [key, decodeJson(text)])
  const errors = Object.entries(fields?.errors ?? {}).map(([key, inner]) => [
    key,
    rebuildError({ exception: inner.exception, traceback: null }, inner),
  ])
  return Object.assign(
    toTaskError(exception, traceback),
    Object.fromEntries([...values, ...errors]) as object,
  )
}
