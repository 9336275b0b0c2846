import type { ProblemView } from '@celeriac/contracts'
import { connectionVariable, readConnectionNames, type DagPlan } from '@celeriac/core'
import { nearestName } from '@celeriac/dag/names'
import { fieldProblem } from '@celeriac/runtime/http'

export interface ConnectionDeps {
  /** The connections of the live workers. */
  readonly connectionNames?: () => readonly string[]
  readonly hasLiveWorkers?: () => boolean
  /** Those of the Python packages that no worker has. */
  readonly findMissingImports?: (names: readonly string[]) => Promise<readonly string[]>
}

/** The first place at which a document names a connection. */
export interface ConnectionUse {
  readonly name: string
  readonly operatorId: string
  readonly param: string
}

const maxWarnings = 20

/** A name that comes from a run's parameter is left out. The explanation of the run reports that one. */
export function connectionUsesOf(plan: DagPlan): ConnectionUse[] {
  const uses = new Map<string, ConnectionUse>()
  for (const { id, params, connectionParams = [] } of plan.operators)
    for (const param of connectionParams)
      for (const name of readConnectionNames(params, param))
        if (!uses.has(name)) uses.set(name, { name, operatorId: id, param })
  return [...uses.values()]
}

/** Only warns, because the worker that has the connection may be restarting, or may start on demand. */
export function checkConnectionUses(uses: readonly ConnectionUse[], deps: ConnectionDeps): ProblemView[] {
  if (uses.length === 0 || deps.connectionNames === undefined) return []
  const known = deps.connectionNames()
  const unknown = uses.filter(({ name }) => !known.includes(name)).slice(0, maxWarnings)
  return unknown.map(({ name, operatorId, param }) => {
    const nearest = nearestName(name, known)
    const advice =
      nearest === undefined ? `set ${connectionVariable(name)} on a worker` : `did you mean ${nearest}?`
    const message =
      nearest === undefined && deps.hasLiveWorkers?.() === false
        ? `no worker is running yet, so ${operatorId} will wait for one with the connection ${name}`
        : `no worker has the connection ${name}, so ${operatorId} will wait; ${advice}`
    return {
      ...fieldProblem(`dag.operator_details.${operatorId}.params.${param}`, message),
      code: 'unknown_connection',
      severity: 'warning',
      suggestion: nearest ?? null,
      operator_id: operatorId,
      parameter: param,
    }
  })
}
