import { inspect, types } from 'node:util'
import { AppError, isAppError, messageOf } from '@celeriac/core'
import { pythonRepr } from '../call/python-repr.ts'
import type { TaskValue } from '../protocol/task-value.ts'
import { encodeJson } from '../serializers/json.ts'
import { knownErrors, Reject, TaskError } from './task-errors.ts'
import type { ExceptionInfo } from './task-meta.ts'

/**
 * Python has these errors of JavaScript under the same name; `Error` is Python's `Exception`. All others go out as
 * classes of a module that Python does not have: it then makes a class of that name.
 */
const builtins: Readonly<Record<string, string>> = {
  Error: 'Exception',
  TypeError: 'TypeError',
  SyntaxError: 'SyntaxError',
  ReferenceError: 'ReferenceError',
}

/** Bounds the text of very long chains of causes and of large AggregateErrors. */
const mostErrorsShown = 20

/** Longer texts are cut first, because encoding, redacting and logging megabytes would block the worker. */
const mostCharacters = 65_536

/** Keeps the end as well, where a stack has its frames. */
function cut(text: string): string {
  if (text.length <= mostCharacters) return text
  const head = text.slice(0, mostCharacters - 4_096).replace(/[\uD800-\uDBFF]$/, '')
  const tail = text.slice(-4_000).replace(/^[\uDC00-\uDFFF]/, '')
  return `${head} [${text.length - head.length - tail.length} characters left out] ${tail}`
}

/** Puts whatever a handler threw into the form in which errors cross the wire. Never throws. @internal */
export function encodeException(thrown: unknown): ExceptionInfo {
  try {
    if (thrown instanceof TaskError)
      return {
        exc_type: thrown.excType,
        exc_message: thrown.args.map(sendable),
        exc_module: thrown.excModule,
      }
    if (thrown instanceof AppError)
      return { exc_type: thrown.code, exc_message: [cut(wordsOf(thrown))], exc_module: 'celeriac.errors' }
    if (isError(thrown)) return encodeError(thrown)
    return { exc_type: 'Exception', exc_message: [describeValue(thrown)], exc_module: 'builtins' }
  } catch {
    return { exc_type: 'Exception', exc_message: ['the thrown value cannot be read'], exc_module: 'builtins' }
  }
}

/** Also recognizes errors of other realms, such as `node:vm` contexts. */
const isError = (value: unknown): value is Error => value instanceof Error || types.isNativeError(value)

const describeValue = (value: unknown): string =>
  typeof value === 'string'
    ? cut(value)
    : inspect(value, { depth: 3, breakLength: Infinity, maxStringLength: 1_000 })

const innerErrors = (error: Error): readonly unknown[] =>
  'errors' in error && Array.isArray(error.errors) ? error.errors.slice(0, mostErrorsShown) : []

function encodeError(error: Error): ExceptionInfo {
  // Most subclasses do not set `name`.
  const name = error.name === 'Error' ? error.constructor.name : error.name
  const builtin = Object.hasOwn(builtins, name) ? builtins[name] : undefined
  // Node's AggregateError for a failed connection has an empty message.
  const message =
    error.message === ''
      ? innerErrors(error)
          .map((inner) => describeValue(isError(inner) ? inner.message : inner))
          .join('; ')
      : describeValue(error.message)
  return {
    exc_type: builtin ?? identifierOf(name),
    exc_message: [message],
    exc_module: builtin === undefined ? 'javascript' : 'builtins',
  }
}

/** Appends the details of one of our errors to its message, because only text crosses the wire. */
export function wordsOf(thrown: unknown): string {
  if (!isAppError(thrown)) return messageOf(thrown)
  const details = Object.entries(thrown.details).map(
    ([name, value]) => `${name}: ${typeof value === 'string' ? value : JSON.stringify(value)}`,
  )
  return details.length === 0 ? thrown.message : `${thrown.message} (${details.join(', ')})`
}

/** An argument that cannot be sent goes as text: the failure itself must arrive. */
function sendable(arg: TaskValue): TaskValue {
  if (typeof arg === 'string') return cut(arg)
  try {
    encodeJson(arg, { nonFinite: 'write' })
    return arg
  } catch {
    return pythonRepr(arg)
  }
}

/** Python takes the type as a path of names; a name that cannot be one must not be looked up there. */
const identifierOf = (name: string): string => (/^[A-Za-z_]\w*$/.test(name) ? name : 'Error')

/**
 * Gives the stack and code of an error, its inner errors and its causes, as traceback text. A remote error keeps the
 * traceback it came with. Never throws.
 * @internal
 */
export function tracebackOf(thrown: unknown): string | null {
  try {
    return isError(thrown) ? cut(formatError(thrown, new Set())) : null
  } catch {
    return null
  }
}

function formatError(error: unknown, seen: Set<unknown>): string {
  if (!isError(error)) return describeValue(error)
  if (error instanceof TaskError && error.traceback !== null) return error.traceback
  seen.add(error)
  const lines = [cut(error.stack ?? `${error.name}: ${error.message}`)]
  if ('code' in error && error.code !== undefined) lines.push(`    code: ${describeValue(error.code)}`)
  const append = (label: string, other: unknown): void => {
    if (other !== undefined && other !== null && !seen.has(other) && seen.size < mostErrorsShown)
      lines.push(`${label}: ${formatError(other, seen)}`)
  }
  for (const inner of innerErrors(error)) append('Inner error', inner)
  append('Caused by', error.cause)
  return lines.join('\n')
}

/**
 * Makes an error of what was received. One that is not Celery's own becomes a TaskError that keeps the names.
 * @internal
 */
export function toTaskError(info: ExceptionInfo, traceback: string | null): TaskError {
  const { exc_type: excType, exc_module: excModule } = info
  const args = typeof info.exc_message === 'string' ? [info.exc_message] : info.exc_message
  const key = `${excModule ?? ''}.${excType}`
  if (key === 'celery.exceptions.Reject') return new Reject(args[0] ?? null, args[1] === true, { traceback })
  const Class = knownErrors.find(({ python }) => `${python.excModule}.${python.excType}` === key) ?? TaskError
  return new Class(args, { excType, excModule, traceback })
}
