/**
 * The rules that depend on how a run was started. Every other limit applies to all runs alike.
 *
 * | rule | decided by |
 * | --- | --- |
 * | limits of active runs | `admit_runs`, which every run passes unless `mustWaitForAdmission` says that no limit is near |
 * | pool | `backfillPoolChoice`, then `poolNameOf` |
 * | aliases and the default model version | `hold_model_version` |
 * | notifications | `queue_notifications` |
 *
 * The SQL functions decide in the transaction that writes the result.
 */
import type { DagPlan, PoolChoice } from '../plans/plan.ts'
import { backfillPoolName } from './pool.ts'
import type { AdmissionFacts, SubmissionGate } from '../ports/admission-store.ts'

/** A week, in seconds. */
const backfillHandicapS = 604_800

/** A backfill stays in the pool of its DAG, whose limit may protect a database, but lets other runs go first there. */
export const backfillPoolChoice = ({ pool, priority = 0 }: DagPlan): PoolChoice & { readonly pool: string } =>
  pool === undefined ? { pool: backfillPoolName } : { pool, priority: priority - backfillHandicapS }

/** Whether a finished run has to be admitted again before it reruns. The conditions are those for a new run. */
export const mustWaitForAdmission = (
  { maxActiveRunsOfDag, backfill }: Pick<AdmissionFacts, 'maxActiveRunsOfDag' | 'backfill'>,
  gate: SubmissionGate,
): boolean => !gate.isAdmitted || maxActiveRunsOfDag !== null || backfill !== undefined
