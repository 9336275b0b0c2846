import type { BackfillBody, BackfillView } from '@celeriac/contracts'
import { isFinalRunState, type DueRun, type DueSpan, type RunContext } from '@celeriac/core'
import { derivedId } from '@celeriac/runtime'
import { isSameValues } from '../inputs/run-inputs.ts'

export interface BackfillStep {
  readonly context: RunContext
  readonly action: BackfillView['items'][number]['action']
  /** The latest run of this due time with these values. */
  readonly latest: Pick<DueRun, 'id' | 'state' | 'isBackfill'> | undefined
  /** It has no run, but retention may have deleted one. */
  readonly isUnknown?: true
}

/** Decides for each due time whether it gets a run. `existing` is in the order in which the runs were made. */
export function planBackfill(
  wanted: readonly RunContext[],
  existing: readonly DueRun[],
  { reprocess, limit }: Pick<BackfillBody, 'reprocess' | 'limit'>,
  deleted: DueSpan | null = null,
): BackfillStep[] {
  const byDueTime = new Map(wanted.map((context): [string, DueRun[]] => [context.due_at, []]))
  for (const run of existing) byDueTime.get(run.dueAt)?.push(run)
  const isDone = ({ state }: DueRun): boolean =>
    reprocess === 'none' ||
    reprocess === 'unknown' ||
    !isFinalRunState(state) ||
    (reprocess === 'failed' && state === 'succeeded')
  let left = limit
  return wanted.map((context) => {
    const latest = byDueTime
      .get(context.due_at)
      ?.findLast((run) => isSameValues(run.parameters, context.parameters))
    if (latest !== undefined && isDone(latest)) return { context, action: 'keep', latest }
    const { due_at: dueAt } = context
    const isUnknown =
      latest === undefined && deleted !== null && dueAt >= deleted.firstDueAt && dueAt <= deleted.lastDueAt
    if (isUnknown && reprocess !== 'unknown' && reprocess !== 'all')
      return { context, action: 'keep', latest, isUnknown }
    left -= 1
    return { context, action: left < 0 ? 'leave' : 'run', latest }
  })
}

/** Requests that see the same state give the next run the same id, so only one of them makes it. */
export const nextRunId = (dagId: string, { context, latest }: BackfillStep): string =>
  derivedId(
    JSON.stringify([context.due_at, context.interval_start, context.parameters, latest?.id ?? null]),
    dagId,
  )
