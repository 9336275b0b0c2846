/** A replacement is a new run that stands in for a finished one, usually with a fixed version or other values. */
import {
  AppError,
  backfillPoolChoice,
  inheritOrigin,
  isFinalRunState,
  type DagPlan,
  type GridRun,
  type Store,
} from '@celeriac/core'
import { refuseAbsorbedRun } from './absorbed-runs.ts'
import { runNotFound } from './change-run.ts'
import type { Submission } from './submit-run.ts'

interface ReplacementDeps {
  readonly store: Pick<Store, 'findGridRuns' | 'findRunHead'>
  readonly newId: () => string
}

interface ReplacementRequest {
  readonly dag: { readonly dagId: string | null }
  readonly isDraft?: true
}

/** Throws NOT_FOUND_RUN, and VALIDATION_BODY_INVALID if the new run cannot stand in for this one. */
export async function findReplacedRun(
  id: string,
  { dag, isDraft }: ReplacementRequest,
  { store }: ReplacementDeps,
): Promise<GridRun> {
  const [run] = await store.findGridRuns([id])
  if (run === undefined) throw runNotFound(id)
  const refusal = (reason: string): AppError =>
    new AppError('VALIDATION_BODY_INVALID', `run ${id} cannot be replaced: ${reason}`)
  if (run.dagId !== dag.dagId) throw refusal('it belongs to another DAG')
  if (run.isChild) throw refusal('it is a child run; replace the run that started it')
  if (run.isDraft || isDraft) throw refusal('a trial run neither replaces a run nor is replaced')
  if (!isFinalRunState(run.state)) throw refusal('it has not finished')
  await refuseAbsorbedRun(id, store)
  return run
}

/** The fields that make a submission behave as `run` would have. */
export async function standInFor(
  { id, originalId, trigger, eventDepth, backfillLimit }: GridRun,
  plan: DagPlan,
  deps: ReplacementDeps,
): Promise<Partial<Submission>> {
  const source = await deps.store.findRunHead(id)
  if (source === null) throw runNotFound(id)
  const original = (await deps.store.findRunHead(originalId)) ?? undefined
  const { pool, priority } = source
  return {
    ...inheritOrigin({ kind: 'replacement', source, original }),
    redoes: source,
    replacement: { originalId, trigger, eventDepth },
    // Failures are notified once per backfill id, so the original's id would hide a new failure.
    ...(backfillLimit === null
      ? { pool, priority }
      : { ...backfillPoolChoice(plan), backfillLimit, backfillId: deps.newId() }),
  }
}
