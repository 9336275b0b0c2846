import type { TaskCallStepView } from '@celeriac/contracts'
import type { CallState, CallSteps } from '@celeriac/core'
import { unfinishedStates } from '@celeriac/queue/failures'
import { isoOf, isoOrNull } from '@celeriac/runtime'

/** The end of a call may be recorded without its steps. Unless it was revoked, its last waits have an unknown outcome and are left out. */
export const toStepViews = ({ items }: CallSteps, callState: CallState): TaskCallStepView[] =>
  items
    .filter(
      ({ state }) => state !== 'waiting' || callState === 'revoked' || unfinishedStates.includes(callState),
    )
    .map((step) => ({
      name: step.name,
      kind: step.kind,
      state: step.state === 'waiting' && callState === 'revoked' ? 'abandoned' : step.state,
      outcome: step.outcome,
      changed_at: isoOf(step.at),
      due_at: isoOrNull(step.dueAt),
      child_ids: [...step.childIds],
      child_count: step.childCount,
    }))
