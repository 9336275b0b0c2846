/** The arguments that a request gives for a new call, as values or as JSON text. */
import { pythonRepr, type TaskObject, type TaskValue } from '@celeriac/celery'
import type { GivenArguments } from '@celeriac/contracts'
import { parseExactJson, restoreNumbers, toPlainNumbers } from './exact-json.ts'

const maxReprLength = 1_024

export const hasNewArguments = (given: GivenArguments): boolean =>
  (given.args ?? given.kwargs ?? given.args_json ?? given.kwargs_json) !== undefined

/** Returns the values for `encodeBody`, and the headers that monitors show. */
export function readArguments(given: GivenArguments, serializer = 'json') {
  const read = (text: string | undefined, value: unknown): TaskValue => {
    if (text === undefined) return value as TaskValue
    return serializer === 'json' ? parseExactJson(text) : toPlainNumbers(parseExactJson(text))
  }
  const values = {
    args: read(given.args_json, given.args ?? []),
    kwargs: read(given.kwargs_json, given.kwargs ?? {}) as TaskObject,
  }
  return { values, reprs: { argsrepr: toRepr(values.args, true), kwargsrepr: toRepr(values.kwargs, false) } }
}

/** Cuts the text last, because a cut through a marked number would leave the mark in it. */
function toRepr(value: TaskValue, isTuple: boolean): string {
  const text = restoreNumbers(pythonRepr(value, { isTuple, maxLength: Infinity }))
  return text.length > maxReprLength
    ? `${text.slice(0, maxReprLength).replace(/\p{Surrogate}$/u, '')}...`
    : text
}
