/**
 * A backfill is nothing but its runs. Each is made by one insert and waits for its admission like any other, so no
 * process has to stay with it, and a request that was cut off is finished by sending it again.
 */
import type { BackfillBody, BackfillView } from '@celeriac/contracts'
import {
  backfillPoolChoice,
  isAppError,
  spellParameters,
  type DagVersionRecord,
  type Instant,
  type ScheduleRecord,
  type SubmissionGate,
} from '@celeriac/core'
import { findDag } from '../dags/register-document.ts'
import type { ChangeRunDeps } from '../runs/change-run.ts'
import { contextOf, inputsOfPlan } from '../inputs/run-inputs.ts'
import { submitRun, type SubmissionDeps } from '../runs/submit-run.ts'
import { valuesOf } from '../schedules/resolve-start.ts'
import { firingId } from '../schedules/schedule-times.ts'
import { cancelBackfill } from './cancel-backfill.ts'
import { chooseTimes } from './choose-times.ts'
import { dueRange } from './due-range.ts'
import { nextRunId, planBackfill, type BackfillStep } from './plan-backfill.ts'

export type BackfillDeps = SubmissionDeps & ChangeRunDeps

export interface BackfillRequest extends BackfillBody {
  readonly idOrName: string
  readonly submittedBy: string
}

export async function backfill(request: BackfillRequest, deps: BackfillDeps): Promise<BackfillView> {
  if (request.cancel === true && !request.dry_run) return cancel(request, deps)
  const { dag, steps } = await plan(request, deps)
  return backfillView(dag, request.dry_run ? steps : await carryOut(steps, dag, request, deps), request, deps)
}

async function cancel(request: BackfillRequest, deps: BackfillDeps): Promise<BackfillView> {
  const newest = await findDag({ idOrName: request.idOrName }, deps)
  const cancelled = await cancelBackfill(newest, request, deps)
  // The DAG may have changed so much that the range cannot be planned any more.
  const { dag, steps } = await plan(request, deps).catch((error: unknown) => {
    if (!isAppError(error) || error.retryable) throw error
    return { dag: newest, steps: [] }
  })
  return { ...backfillView(dag, steps, { ...request, dry_run: true }, deps), cancelled }
}

function backfillView(
  dag: DagVersionRecord,
  steps: readonly BackfillStep[],
  request: BackfillRequest,
  { algorithms }: BackfillDeps,
): BackfillView {
  const deploys = dag.plan.operators.some(({ algoName }) =>
    algorithms.get(algoName)?.outputs.some(({ type }) => type === 'Deployment'),
  )
  return {
    dag_name: dag.name,
    dag_version: dag.version,
    pool: backfillPoolChoice(dag.plan).pool,
    ...(deploys && request.move_aliases !== true && { holds_aliases: true }),
    max_active: request.max_active,
    dry_run: request.dry_run,
    items: steps.map(({ context, action, latest, isUnknown }) => ({
      due_at: context.due_at,
      interval_start: context.interval_start,
      action,
      run_id: latest?.id ?? null,
      state: latest?.state ?? null,
      is_backfill: latest?.isBackfill ?? false,
      ...(isUnknown && { is_unknown: true }),
    })),
  }
}

async function plan(
  request: BackfillRequest,
  deps: BackfillDeps,
): Promise<{ dag: DagVersionRecord; steps: BackfillStep[] }> {
  const { store } = deps
  const { idOrName } = request
  const newest = await findDag({ idOrName }, deps)
  const { timetable, schedule } = await chooseTimes(newest, request, store)
  const version = request.version ?? (schedule?.target.kind === 'dag' ? schedule.target.version : null)
  const dag = version === null ? newest : await findDag({ idOrName, version }, deps)
  const given = { ...(schedule && valuesOf(schedule, dag.plan)), ...request.parameters }
  const range = await dueRange(timetable, request, latestDueTime(schedule, await store.readClock()))
  const wanted = range.map((times) => contextOf(dag.plan, given, times))
  const due = range.map(({ due_at: dueAt, interval_start: intervalStart }) => ({
    dueAt,
    intervalStart,
    firingId: schedule && firingId(schedule.id, Date.parse(dueAt)),
  }))
  const existing = await store.listDueRuns({ dagId: dag.dagId, due })
  const steps = planBackfill(wanted, existing, request, await store.findDeletedDueSpan(dag.dagId))
  // A plan tells of a value that an algorithm refuses, or of a missing data set, as the real request would.
  const first = steps.find(({ action }) => action === 'run')
  if (first !== undefined)
    await inputsOfPlan(dag.plan, deps)(nextRunId(dag.dagId, first), given, first.context)
  return { dag, steps }
}

/** What the schedule is still going to fire is left to it. */
const latestDueTime = (schedule: ScheduleRecord | null, now: Instant): Instant =>
  schedule?.isEnabled === true && schedule.nextDueAt !== null ? Math.min(now, schedule.nextDueAt - 1) : now

const half = (limit: number | null): number | null => (limit === null ? null : Math.ceil(limit / 2))

/** A backfill fills the limits of open runs only by half, or the schedule itself would be refused while it lasts. */
const halved = ({ maxOpenRuns, maxOpenRunsPerDag }: SubmissionGate): SubmissionGate => ({
  maxOpenRuns: half(maxOpenRuns),
  maxOpenRunsPerDag: half(maxOpenRunsPerDag),
  isAdmitted: false,
})

/** At the limit of open runs the rest is left for a repeated request, and the answer tells how far this one got. */
async function carryOut(
  steps: readonly BackfillStep[],
  dag: DagVersionRecord,
  { max_active: backfillLimit, submittedBy, cache, move_aliases: movesAliases }: BackfillRequest,
  deps: BackfillDeps,
): Promise<BackfillStep[]> {
  const shared = {
    dag,
    idempotencyKey: null,
    isVersionExplicit: false,
    submittedBy,
    ...backfillPoolChoice(dag.plan),
    backfillLimit,
    backfillId: deps.newId(),
    ...(movesAliases === true && { movesAliases }),
    ...(cache === false && { part: { selection: { cache } } }),
  }
  // One look of the admission at the end serves all of them.
  const admission = { gate: () => halved(deps.admission.gate()), kick: () => undefined }
  const submit = async (step: BackfillStep): Promise<BackfillStep> => {
    const { context } = step
    const { head, isNew } = await submitRun(
      {
        runId: nextRunId(dag.dagId, step),
        parameters: spellParameters(context.parameters, context.form),
        times: context,
        ...shared,
      },
      { ...deps, admission },
    )
    return {
      context,
      action: isNew ? 'run' : 'keep',
      latest: { id: head.id, state: head.state, isBackfill: true },
    }
  }
  const done: BackfillStep[] = []
  try {
    for (const step of steps) done.push(step.action === 'run' ? await submit(step) : step)
  } catch (error) {
    const isFull = isAppError(error) && error.code === 'LIMIT_OPEN_RUNS'
    if (!isFull || done.every(({ action }) => action !== 'run')) throw error
    for (const step of steps.slice(done.length))
      done.push(step.action === 'run' ? { ...step, action: 'leave' } : step)
  }
  deps.admission.kick()
  return done
}
