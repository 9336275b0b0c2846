import { isAppError } from '../errors/app-error.ts'
import type { JsonObject } from '../encoding/json.ts'
import type { PlanOperator } from '../plans/plan.ts'
import { filledOperator } from '../values/resolved-operator.ts'
import type { RunHead } from '../runs/run.ts'

export const connectionPrefix = 'CELERIAC_CONNECTION_'
export const connectionNameForm =
  'up to 63 letters, digits and underscores, starting with a letter and not ending in _file'

/** A name cannot end in `_file`, because its variable would then name the secret file of another connection. */
export const isConnectionName = (name: string): boolean => /^[a-z]\w{0,62}(?<!_file)$/i.test(name)

export const connectionVariable = (name: string): string => `${connectionPrefix}${name.toUpperCase()}`

/** The names that one of an operator's `connectionParams` holds, in lower case. */
export function readConnectionNames(params: JsonObject, param: string): string[] {
  const [, inner] = /^params\.(.*)$/s.exec(param) ?? []
  const value = inner === undefined ? params[param] : (params['params'] as JsonObject | undefined)?.[inner]
  const names: readonly unknown[] = Array.isArray(value) ? value : [value]
  return names.flatMap((name) =>
    typeof name === 'string' && isConnectionName(name) ? name.toLowerCase() : [],
  )
}

const none: readonly string[] = []

/** The connections that an operator needs in this run, in lower case and sorted. */
export function connectionsOf(
  operator: PlanOperator,
  head: Pick<RunHead, 'id' | 'context'>,
): readonly string[] {
  if (operator.connectionParams === undefined) return none
  try {
    const { params } = filledOperator(operator, head)
    const names = operator.connectionParams.flatMap((param) => readConnectionNames(params, param))
    return [...new Set(names)].toSorted()
  } catch (error) {
    // The run lacks a value. The outbox meets the same fault, and fails the task with it.
    if (isAppError(error)) return none
    throw error
  }
}
