import { AppError, isErrorCode, maxWaitingFirings, type FiringRecord } from '@celeriac/core'
import { gated } from '../runs/admission.ts'
import { announceRun } from '../runs/announce-run.ts'
import type { SubmissionDeps } from '../runs/submit-run.ts'
import { findSchedule, scheduleNotFound } from '../schedules/dag-schedules.ts'
import { findScheduledDag } from '../schedules/coverage.ts'
import { findTimesRead } from '../schedules/times-read.ts'
import { withTrace } from '../runs/run-trace.ts'
import { findStarter } from '../schedules/resolve-start.ts'
import { listOwedFirings } from './failed-firings.ts'

/** Fires a schedule now, or retries its failed event firings. Throws NOT_FOUND_SCHEDULE, or the error that refuses its run. */
export async function triggerSchedule(
  name: string,
  deps: SubmissionDeps,
): Promise<FiringRecord & { readonly warnings?: string[] }> {
  const { store, newId } = deps
  const schedule = await findSchedule(name, store)
  const startOf = (await findStarter(schedule.target, deps))(schedule)
  const owed: FiringRecord[] = []
  for (const each of await listOwedFirings(schedule, store))
    if ((await startOf(each)).kind !== 'refused') owed.push(each)
  // New events need room in the queue, and the waiting firings of a disabled schedule would never start.
  const retried = owed.slice(0, schedule.isEnabled ? maxWaitingFirings / 2 : 1).map(({ id }) => id)
  const asked = owed[0] ?? { id: newId(), dueAt: await store.readClock() }
  const start = gated(withTrace(await startOf(asked), schedule.name, asked.id), deps.admission)
  if (start.kind === 'refused')
    throw new AppError(isErrorCode(start.code) ? start.code : 'INTERNAL_ERROR', start.message, {
      details: { schedule: schedule.name },
    })
  const outcome = await store.fireSchedule({
    schedule,
    cause: 'manual',
    due: [asked],
    ...(retried.length > 0 && { retried }),
    missed: null,
    nextDueAt: null,
    start,
  })
  // It was removed in the meantime.
  if (outcome.kind === 'taken') throw scheduleNotFound(name)
  const [firing] = outcome.firings
  if (firing === undefined) throw new AppError('STORE_CONFLICT', 'the firing has just been retried')
  if (firing.kind === 'run') {
    announceRun(firing.id, deps)
    deps.admission.kick()
  }
  const retries = `this retries the oldest ${retried.length} of ${owed.length} failed firings, with the times and data of their events`
  if (retried.length > 0) return { ...firing, warnings: [retries] }
  const dag = schedule.nextDueAt === null ? null : await findScheduledDag(schedule, store)
  if (dag === null || !(await findTimesRead(dag.plan, store)).has('interval_start')) return firing
  const warning =
    'the run covers the time since the last due time, and so will the next one; a DAG that appends loads those rows twice'
  return { ...firing, warnings: [warning] }
}
