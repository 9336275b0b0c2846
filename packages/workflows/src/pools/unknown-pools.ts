import type { ProblemView } from '@celeriac/contracts'
import {
  AppError,
  builtInPoolNames,
  defaultPoolName,
  type DagPlan,
  type PlanOperator,
  type PoolStore,
} from '@celeriac/core'
import { isMisspelling, nearestName } from '@celeriac/dag/names'
import { fieldProblem } from '@celeriac/runtime/http'

/** The first place at which a document names a pool, or gives tasks a priority in it. */
export interface PoolUse {
  readonly pool: string
  readonly operatorId: string | null
  readonly key: 'pool' | 'priority'
  /** Tasks take no share of the workers' slots, so only a limit lets the setting take effect. */
  readonly isOnlyForTasks: boolean
}

const maxProblems = 20

const isTask = ({ task }: PlanOperator): boolean => task !== undefined
const needsNoWorker = ({ wait }: PlanOperator): boolean => wait?.kind === 'time' || wait?.kind === 'approval'

export function poolUsesOf(plan: DagPlan): PoolUse[] {
  const work = plan.operators.filter((operator) => !needsNoWorker(operator))
  const covers = (operators: readonly PlanOperator[]): boolean =>
    operators.length > 0 && operators.every(isTask)
  const uses: PoolUse[] = []
  const ofDag = plan.pool ?? defaultPoolName
  const inheriting = work.filter(({ pool }) => pool === undefined)
  if (plan.pool !== undefined)
    uses.push({ pool: ofDag, operatorId: null, key: 'pool', isOnlyForTasks: covers(inheriting) })
  else if (plan.priority !== undefined && inheriting.length === work.length && covers(work))
    uses.push({ pool: ofDag, operatorId: null, key: 'priority', isOnlyForTasks: true })
  for (const operator of work) {
    const { id: operatorId, pool, priority } = operator
    if (pool !== undefined) uses.push({ pool, operatorId, key: 'pool', isOnlyForTasks: isTask(operator) })
    else if (priority !== undefined && isTask(operator))
      uses.push({ pool: ofDag, operatorId, key: 'priority', isOnlyForTasks: true })
  }
  const first = new Map(uses.toReversed().map((use) => [`${use.isOnlyForTasks} ${use.pool}`, use]))
  return uses.filter((use) => first.get(`${use.isOnlyForTasks} ${use.pool}`) === use)
}

/**
 * Refuses a misspelt pool, which would escape the limit of the one that was meant, and a pool that cannot hold its tasks back.
 * Any other undefined pool only gets a warning, because the document must also run where no pools are set up.
 */
export async function checkPools(
  uses: readonly PoolUse[],
  store: Pick<PoolStore, 'listPools'>,
): Promise<ProblemView[]> {
  if (uses.length === 0) return []
  const limits = new Map((await store.listPools()).map(({ name, maxRunning }) => [name, maxRunning]))
  const known = [...limits.keys(), ...builtInPoolNames]
  const problems = uses.flatMap((use): ProblemView[] => {
    const { pool, key } = use
    const nearest = known.includes(pool) ? undefined : nearestName(pool, known)
    const define = `celeriac pools set ${pool}`
    if (nearest !== undefined && isMisspelling(pool, nearest)) {
      const message = `the pool ${pool} is not defined; did you mean ${nearest}? Otherwise define it with: ${define}`
      return [{ ...toProblem(use, message), suggestion: nearest }]
    }
    if (use.isOnlyForTasks && (limits.get(pool) ?? null) === null) {
      const message = `${key} has no effect on tasks unless their pool has a limit; remove it, or run: ${define} --max-running N`
      return [toProblem(use, message)]
    }
    if (known.includes(pool)) return []
    const message = `the pool ${pool} is not defined, so it has no limit; define it with: ${define}`
    return [
      { ...toProblem(use, message), code: 'unknown_pool', severity: 'warning', suggestion: nearest ?? null },
    ]
  })
  // Errors sort before warnings, so that the cut keeps them.
  return problems.toSorted((a, b) => a.severity.localeCompare(b.severity)).slice(0, maxProblems)
}

const toProblem = ({ operatorId, key }: PoolUse, message: string): ProblemView => ({
  ...fieldProblem(operatorId === null ? key : `dag.operator_details.${operatorId}.${key}`, message),
  code: 'invalid_value',
  ...(operatorId !== null && { operator_id: operatorId, setting: key }),
})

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
