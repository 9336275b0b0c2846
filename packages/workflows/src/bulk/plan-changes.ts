/** Decides what a bulk request does to each run, and in which order. Nothing is written here. */
import type { ChangeRunsBody, ChangedRunView } from '@celeriac/contracts'
import { isFinalRunState, type GridRun } from '@celeriac/core'
import { isSameValues } from '../inputs/run-inputs.ts'

type Decision = Pick<ChangedRunView, 'outcome' | 'reason' | 'other_run_id'>
export type PlannedChange = Decision & { readonly run: GridRun }

const skip = (reason: ChangedRunView['reason']): Decision => ({ outcome: 'skipped', reason })

const earliestFirst = (a: GridRun, b: GridRun): number =>
  a.at - b.at || a.createdAt - b.createdAt || a.id.localeCompare(b.id)

export function planChanges(
  runs: readonly GridRun[],
  request: Pick<ChangeRunsBody, 'action' | 'newest' | 'superseded' | 'from'>,
  isOutdated: (run: GridRun) => boolean,
): PlannedChange[] {
  const ordered = runs.toSorted(earliestFirst)
  // Cancelling an active run makes room for a waiting one, so the waiting ones are cancelled first.
  if (request.action === 'cancel') return ordered.toReversed().map((run) => ({ run, ...decideCancel(run) }))
  return ordered.map((run, index) => {
    if (!isFinalRunState(run.state)) return { run, ...skip('open') }
    if (run.state === 'succeeded' && (request.from ?? 'failed') === 'failed')
      return { run, ...skip('succeeded') }
    // The store ignores a later run that was cancelled, but this request may be about to rerun it.
    const later =
      run.supersededBy ??
      ordered.findLast((each, at) => at > index && (replaces(each, run) || repeats(each, run)))?.id
    if (later !== undefined && !request.superseded) return { run, ...skip('superseded'), other_run_id: later }
    if (!request.newest || !isOutdated(run)) return { run, outcome: 'rerun' }
    return isWhole(run) ? { run, outcome: 'replaced' } : { run, ...skip('not_replaceable') }
  })
}

/** A second cancel would end the `finally` operators, which nobody should do to many runs by accident. */
function decideCancel({ state }: GridRun): Decision {
  if (isFinalRunState(state)) return skip('finished')
  return state === 'cancelling' ? skip('cancelling') : { outcome: 'cancelled' }
}

const isWhole = ({ isDraft, isPartial, isChild, coversOriginal }: GridRun): boolean =>
  coversOriginal || (!isDraft && !isPartial && !isChild)

const replaces = (later: GridRun, { originalId }: GridRun): boolean =>
  later.coversOriginal && later.originalId === originalId

const repeats = (later: GridRun, { dagId, at, context }: GridRun): boolean =>
  later.at === at &&
  later.dagId === dagId &&
  isWhole(later) &&
  context !== null &&
  later.context?.interval_start === context.interval_start &&
  isSameValues(later.context.parameters, context.parameters)
