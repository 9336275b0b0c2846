import type { JsonObject, JsonValue } from '@celeriac/core'
import { canonicalParamName, type AlgorithmManifest } from '@celeriac/dag'
import { isList, isObject, listIn, objectIn, textIn } from '../document/json.ts'

interface Failure {
  readonly code: string
  readonly message: string
  readonly details: Readonly<Record<string, unknown>>
}

/**
 * The parameter that an operator's error is about, under the name that `params` uses for it. Returns null unless the
 * error points to exactly one.
 */
export function findFailedField(
  { code, message, details: given }: Failure,
  manifest: AlgorithmManifest,
  params: JsonObject,
): string | null {
  if (code !== 'TASK_INVALID_PARAMS' && code !== 'TASK_INVALID_INPUT') return null
  const details = given as JsonObject
  const written = Object.keys(params)
  const [problem] = listIn(details['problems'])
  const path = textIn(details['parameter']) ?? textIn(details['param']) ?? textIn(objectIn(problem)['param'])
  // Many messages start with the parameter: `query: no such table`.
  const named = /^\w+/.exec(path ?? '')?.[0] ?? /^(\w+):/.exec(message)?.[1]
  if (named !== undefined && Object.hasOwn(manifest.params.properties, named))
    return written.find((name) => canonicalParamName(manifest, name) === named) ?? named
  const column =
    textIn(details['column']) ??
    textIn(listIn(details['missing'])[0]) ??
    /column "([^"]+)"/.exec(message)?.[1]
  const [only, another] = written.filter((name) => column !== undefined && mentions(params[name], column))
  if (only !== undefined) return another === undefined ? only : null
  return Object.hasOwn(params, 'query') && written.length === 1 ? 'query' : null
}

function mentions(value: JsonValue | undefined, column: string): boolean {
  if (isList(value)) return value.some((item) => mentions(item, column))
  return isObject(value) ? Object.hasOwn(value, column) || value['column'] === column : value === column
}
