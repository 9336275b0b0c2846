/** The models, data sets, pools and queues that a plan needs its team to own. */
import {
  builtInPoolNames,
  filledOperator,
  foreignObjectError,
  type AppError,
  type DagPlan,
  type Owned,
  type PlanOperator,
  type RunContext,
  type Store,
} from '@celeriac/core'
import type { AlgorithmCatalog } from '@celeriac/dag'

export interface UseDeps {
  readonly store: Store
  readonly algorithms: AlgorithmCatalog
  readonly topology?: { readonly celeryQueue: string }
}

export interface PlannedRun {
  readonly id: string
  readonly context?: RunContext | undefined
  readonly pool?: string | undefined
}

export const taskQueueOf = (
  queue: string | null | undefined,
  { topology }: Pick<UseDeps, 'topology'>,
): Owned => ({
  kind: 'queue',
  name: queue ?? topology?.celeryQueue ?? 'celery',
})

/** A reference that cannot be filled in yet names nothing that exists. The store checks its target when it is written. */
function findTarget(operator: PlanOperator, run: PlannedRun | undefined, deps: UseDeps): Owned[] {
  if (operator.task !== undefined) return [taskQueueOf(operator.task.queue, deps)]
  const writesDataset = operator.algoName === 'algo_local_write_dataset'
  if (
    !writesDataset &&
    !deps.algorithms.get(operator.algoName)?.outputs.some(({ type }) => type === 'Deployment')
  )
    return []
  const { id, name } = (
    run?.context ? filledOperator(operator, { id: run.id, context: run.context }) : operator
  ).params
  if (writesDataset) return typeof id === 'number' ? [{ kind: 'dataset', name: String(id) }] : []
  return [{ kind: 'model', name: typeof name === 'string' && name !== '' ? name : operator.id }]
}

/** Returns a refusal for each object of another team. The built-in pools are shared. */
export async function findForeignUses(
  plan: DagPlan,
  team: string,
  deps: UseDeps,
  run?: PlannedRun,
): Promise<AppError[]> {
  const pools = [run?.pool ?? plan.pool, ...plan.operators.map(({ pool }) => pool)].flatMap((name): Owned[] =>
    name === undefined || builtInPoolNames.includes(name) ? [] : [{ kind: 'pool', name }],
  )
  const uses = [...plan.operators.flatMap((operator) => findTarget(operator, run, deps)), ...pools]
  const owners = await deps.store.findOwners([
    ...new Map(uses.map((use) => [`${use.kind} ${use.name}`, use])).values(),
  ])
  return owners.flatMap((owned) => (owned.team === team ? [] : foreignObjectError(owned, owned.team, team)))
}

export async function requireOwnUses(...args: Parameters<typeof findForeignUses>): Promise<void> {
  const [refusal] = await findForeignUses(...args)
  if (refusal !== undefined) throw refusal
}
