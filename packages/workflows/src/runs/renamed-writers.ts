/** Receipts are named after operators, so a renamed operator would not find its own and would append again. */
import {
  AppError,
  listCalledDags,
  withoutItems,
  type DagPlan,
  type PlanOperator,
  type RunHead,
  type Store,
} from '@celeriac/core'
import { findPinnedDag } from '../inputs/dag-pins.ts'

/** What the operator adds to, or null if repeating it does no harm. */
function targetOf({ algoName, params, wait }: PlanOperator): string | null {
  if (wait?.kind === 'run') return `run ${wait.dag}`
  const { connection, table, path, sql, file, mode, idempotent } = params
  const isAdding =
    (algoName === 'algo_local_write_sql' && (mode ?? 'append') === 'append') ||
    (algoName === 'algo_dc_write' && mode === 'append') ||
    (algoName === 'algo_local_execute_sql' && idempotent !== true)
  return isAdding ? JSON.stringify([connection, table, path, sql, file]) : null
}

function refuseRenames(
  sourceId: string,
  was: DagPlan,
  is: DagPlan,
  hasRun: (operator: PlanOperator) => boolean,
): void {
  const [oldIds, newIds] = [was, is].map(({ operators }) => new Set(operators.map(({ id }) => id)))
  const added = is.operators.filter(({ id }) => !oldIds?.has(id))
  for (const gone of was.operators) {
    const target = newIds?.has(gone.id) || !hasRun(gone) ? null : targetOf(gone)
    const renamed = target === null ? undefined : added.find((operator) => targetOf(operator) === target)
    if (renamed === undefined) continue
    throw new AppError(
      'VALIDATION_BODY_INVALID',
      `run ${sourceId} may have written with the operator ${gone.id}, which is now called ${renamed.id} and would write the same rows again; call it ${gone.id} until this run is redone`,
    )
  }
}

/** Checks the DAG and those that it calls directly. Throws VALIDATION_BODY_INVALID. */
export async function refuseRenamedWriters(
  source: RunHead,
  plan: DagPlan,
  store: Pick<Store, 'findRunOutline' | 'findDagVersion'>,
): Promise<void> {
  const run = await store.findRunOutline(source.id)
  if (run === null) return
  // An earlier run of the same work may have come further than this one.
  const hasRun = ({ ordinal }: PlanOperator): boolean =>
    source.work !== undefined || run.tasks[ordinal]?.attempt !== 0
  const was = withoutItems(run.plan)
  refuseRenames(source.id, was, plan, hasRun)
  for (const name of listCalledDags({ operators: was.operators.filter(hasRun) })) {
    const [pinned, newest] = [
      await findPinnedDag(source, name, store),
      await store.findDagVersion({ idOrName: name }),
    ]
    if (pinned && newest) refuseRenames(source.id, pinned.plan, newest.plan, () => true)
  }
}
