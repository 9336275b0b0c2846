/** A backfill of selected operators. Partial runs cover no interval, so a repeated request finds them by their derived ids. */
import type { BackfillBody } from '@celeriac/contracts'
import {
  AppError,
  chooseOperators,
  isFinalRunState,
  type DagVersionRecord,
  type DueRun,
  type RunContext,
  type Store,
} from '@celeriac/core'
import { derivedId } from '@celeriac/runtime'
import { isSameValues } from '../inputs/run-inputs.ts'
import { selectionOf } from '../runs/partial/views.ts'
import { hasFailed } from '../schedules/coverage.ts'
import { limitSteps, type BackfillStep } from './plan-backfill.ts'

/** `due` has the whole runs of the wanted intervals. Throws NOT_FOUND_OPERATOR and CONFLICT_OUTPUTS_UNAVAILABLE. */
export async function planParts(
  { dagId, plan }: DagVersionRecord,
  wanted: readonly RunContext[],
  due: readonly DueRun[],
  { operators, cache, reprocess, limit }: BackfillBody,
  store: Store,
): Promise<BackfillStep[]> {
  const chosen = selectionOf({ ...operators, cache }) ?? {}
  const [needed] = chooseOperators(plan, chosen).needed
  const names = [chosen.from, chosen.to, chosen.only].map((ids) => ids?.toSorted())
  const series = wanted.map((context): Series => ({
    context,
    nextId: derivedId(
      JSON.stringify([context.due_at, context.interval_start, context.parameters, names]),
      dagId,
    ),
  }))
  await followSeries(series, store)
  const byDueTime = new Map(wanted.map((context): [string, DueRun[]] => [context.due_at, []]))
  for (const run of due) byDueTime.get(run.dueAt)?.push(run)
  const steps = series.map(({ context, nextId: runId, last }): BackfillStep => {
    const whole = byDueTime
      .get(context.due_at)
      ?.findLast((run) => isSameValues(run.parameters, context.parameters))
    const open = [last, whole].find((run) => run !== undefined && !isFinalRunState(run.state))
    const latest = open ?? last ?? whole
    const isWanted =
      reprocess === 'failed'
        ? latest === undefined || hasFailed(latest)
        : reprocess === 'all' || last === undefined
    if (open !== undefined || !isWanted) return { context, action: 'keep', latest }
    if (whole === undefined && needed !== undefined)
      throw new AppError(
        'CONFLICT_OUTPUTS_UNAVAILABLE',
        `the due time ${context.due_at} has no run to take the outputs of ${plan.operators[needed]?.id} from; include the upstream operators with --to-operator (over HTTP: operators.to), or backfill the whole DAG first`,
      )
    const selection = { ...chosen, ...(whole && { reuse: whole.id }) }
    // If the selection completes a failed run, the interval then counts as covered.
    const repairs = whole !== undefined && hasFailed(whole) && (chosen.to ?? chosen.only) === undefined
    return {
      context,
      action: 'run',
      latest,
      part: { runId, selection, ...(repairs && { replaces: whole.id }) },
    }
  })
  return limitSteps(steps, limit)
}

/** The runs of one selection for one due time. The id of each is derived from that of the one before. */
interface Series {
  readonly context: RunContext
  nextId: string
  last?: BackfillStep['latest']
}

async function followSeries(all: readonly Series[], store: Store): Promise<void> {
  for (let open = all; open.length > 0;) {
    const byId = new Map(open.map((series) => [series.nextId, series]))
    open = (await store.findGridRuns([...byId.keys()])).flatMap(({ id, state, dagId }) => {
      const series = byId.get(id)
      return series
        ? Object.assign(series, { last: { id, state, isBackfill: true }, nextId: derivedId(id, dagId) })
        : []
    })
  }
}
