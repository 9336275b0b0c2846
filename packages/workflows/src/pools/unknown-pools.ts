import type { ProblemView } from '@celeriac/contracts'
import { builtInPoolNames, type DagPlan, type PoolStore, AppError } from '@celeriac/core'
import { nearestName } from '@celeriac/dag/names'
import { fieldProblem } from '@celeriac/runtime/http'

/** The first place at which a document names a pool. */
export interface PoolUse {
  readonly pool: string
  readonly operatorId: string | null
}

const maxWarnings = 20

export function poolUsesOf(plan: DagPlan): PoolUse[] {
  const uses = new Map<string, PoolUse>()
  for (const { pool, id } of [{ pool: plan.pool, id: null }, ...plan.operators])
    if (pool !== undefined && !builtInPoolNames.includes(pool) && !uses.has(pool))
      uses.set(pool, { pool, operatorId: id })
  return [...uses.values()]
}

/** Warns about pools that are not defined: a misspelt name escapes the limit of the pool that was meant. */
export async function checkPools(
  uses: readonly PoolUse[],
  store: Pick<PoolStore, 'listPools'>,
): Promise<ProblemView[]> {
  if (uses.length === 0) return []
  const defined = (await store.listPools()).map(({ name }) => name)
  return uses
    .filter(({ pool }) => !defined.includes(pool))
    .slice(0, maxWarnings)
    .map((use) => unknownPool(use, nearestName(use.pool, [...defined, ...builtInPoolNames])))
}

function unknownPool({ pool, operatorId }: PoolUse, nearest: string | undefined): ProblemView {
  const advice =
    nearest === undefined ? `define it with: celeriac pools set ${pool}` : `did you mean ${nearest}?`
  const path = operatorId === null ? 'pool' : `dag.operator_details.${operatorId}.pool`
  return {
    ...fieldProblem(path, `the pool ${pool} is not defined, so it has no limit; ${advice}`),
    code: 'unknown_pool',
    severity: 'warning',
    suggestion: nearest ?? null,
    ...(operatorId !== null && { operator_id: operatorId, setting: 'pool' }),
  }
}

export const poolNotFound = (pool: string): AppError =>
  new AppError(
    'NOT_FOUND_POOL',
    'no pool of this name is defined; `celeriac pools list` shows those that are',
    { details: { pool } },
  )

/** Refuses a submission to a misspelt pool, which would escape the limit of the pool that was meant. */
export async function requirePool(
  pool: string | undefined,
  store: Pick<PoolStore, 'listPools'>,
): Promise<void> {
  if (pool === undefined || builtInPoolNames.includes(pool)) return
  if (!(await store.listPools()).some(({ name }) => name === pool)) throw poolNotFound(pool)
}
