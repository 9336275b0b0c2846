import { AppError, isErrorCode, type FiringRecord } from '@celeriac/core'
import { gated } from '../runs/admission.ts'
import { announceRun } from '../runs/announce-run.ts'
import type { SubmissionDeps } from '../runs/submit-run.ts'
import { findSchedule, scheduleNotFound } from '../schedules/dag-schedules.ts'
import { findScheduledDag } from '../schedules/coverage.ts'
import { findTimesRead } from '../schedules/times-read.ts'
import { withTrace } from '../runs/run-trace.ts'
import { resolveStart } from '../schedules/resolve-start.ts'

/** Fires a schedule now, in addition to its due times. Throws NOT_FOUND_SCHEDULE, or the error that refuses its run. */
export async function triggerSchedule(
  name: string,
  deps: SubmissionDeps,
): Promise<FiringRecord & { readonly warnings?: string[] }> {
  const { store, newId } = deps
  const schedule = await findSchedule(name, store)
  const asked = { id: newId(), dueAt: await store.readClock() }
  const resolved = await resolveStart(schedule, asked, deps)
  const start = gated(withTrace(resolved, schedule.name, asked.id), deps.admission)
  if (start.kind === 'refused')
    throw new AppError(isErrorCode(start.code) ? start.code : 'INTERNAL_ERROR', start.message, {
      details: { schedule: schedule.name },
    })
  const outcome = await store.fireSchedule({
    schedule,
    cause: 'manual',
    due: [asked],
    missed: null,
    nextDueAt: null,
    start,
  })
  const [firing] = outcome.kind === 'fired' ? outcome.firings : []
  // It was removed in the meantime.
  if (firing === undefined) throw scheduleNotFound(name)
  if (firing.kind === 'run') {
    announceRun(firing.id, deps)
    deps.admission.kick()
  }
  const dag = schedule.nextDueAt === null ? null : await findScheduledDag(schedule, store)
  if (dag === null || !(await findTimesRead(dag.plan, store)).has('interval_start')) return firing
  const warning =
    'the run covers the time since the last due time, and so will the next one; a DAG that appends loads those rows twice'
  return { ...firing, warnings: [warning] }
}
