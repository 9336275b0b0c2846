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

/** Puts whatever a handler threw into the form in which errors cross the wire. */
export function encodeException(thrown: unknown): ExceptionInfo {
  if (thrown instanceof TaskError)
    return { exc_type: thrown.excType, exc_message: thrown.args.map(sendable), exc_module: thrown.excModule }
  if (thrown instanceof AppError)
    return { exc_type: thrown.code, exc_message: [wordsOf(thrown)], exc_module: 'celeriac.errors' }
  if (!(thrown instanceof Error))
    return { exc_type: 'Exception', exc_message: [String(thrown)], exc_module: 'builtins' }
  const builtin = Object.hasOwn(builtins, thrown.name) ? builtins[thrown.name] : undefined
  return {
    exc_type: builtin ?? identifierOf(thrown.name),
    exc_message: [thrown.message],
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
  try {
    encodeJson(arg, { nonFinite: 'write' })
    return arg
  } catch {
    return pythonRepr(arg)
  }
}

/** Python takes the type as a path of names; a name that cannot be one must not be looked up there. */
const identifierOf = (name: string): string => (/^[A-Za-z_]\w*$/.test(name) ? name : 'Error')

/** Gives the stack of an error and of its causes, as traceback text; a remote error keeps the traceback it came with. */
export function tracebackOf(thrown: unknown): string | null {
  if (!(thrown instanceof Error)) return null
  if (thrown instanceof TaskError && thrown.traceback !== null) return thrown.traceback
  const own = thrown.stack ?? `${thrown.name}: ${thrown.message}`
  const cause = thrown.cause === thrown ? null : tracebackOf(thrown.cause)
  return cause === null ? own : `${own}\nCaused by: ${cause}`
}

/** Makes an error of what was received. One that is not Celery's own becomes a TaskError that keeps the names. */
export function toTaskError(info: ExceptionInfo, traceback: string | null): TaskError {
  const { exc_type: excType, exc_module: excModule } = info
  const args = typeof info.exc_message === 'string' ? [info.exc_message] : info.exc_message
  const key = `${excModule ?? ''}.${excType}`
  if (key === 'celery.exceptions.Reject') return new Reject(args[0] ?? null, args[1] === true, { traceback })
  const Class = knownErrors.find(({ python }) => `${python.excModule}.${python.excType}` === key) ?? TaskError
  return new Class(args, { excType, excModule, traceback })
}
