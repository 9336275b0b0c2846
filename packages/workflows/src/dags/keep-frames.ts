import type { ProblemView } from '@celeriac/contracts'
import type { DagPlan, Store } from '@celeriac/core'
import { listFrameless } from '@celeriac/dag'
import { fieldProblem } from '@celeriac/runtime/http'

export interface FramedDocument {
  readonly name: string
  /** The Python operators that get pandas frames only because the document does not choose. */
  readonly withDefaultFrames: readonly string[]
}

/**
 * Refuses to change the frames of a DAG unasked. A stored plan without `frames` runs with plain ones, and the same code can
 * compute something else on pandas frames. `sameSource` has the plans of earlier versions with this text, as in a rollback.
 */
export async function checkFrames(
  { name, withDefaultFrames }: FramedDocument,
  store: Store,
  sameSource: readonly DagPlan[] = [],
): Promise<ProblemView[]> {
  const [first] = withDefaultFrames
  if (first === undefined) return []
  const live = await store.findDagVersion({ idOrName: name })
  const plans = live === null ? sameSource : [live.plan, ...sameSource]
  if (plans.every((plan) => listFrameless(plan).length === 0)) return []
  const message =
    `the Python operators of ${name} have run on plain frames, and ${first} would now get pandas frames, which can change its results; ` +
    'write frames: plain at the top of the document to keep them, or frames: pandas to switch (in Python, @dag(frames="plain"))'
  return [{ ...fieldProblem('frames', message), code: 'missing_key', suggestion: 'plain' }]
}
