import { isFinalRunState } from '@celeriac/core'
import { activeTracer } from '@celeriac/runtime'
import type { BatchDraft } from './batch-draft.ts'

/** Records a span for each run that has ended. It is made from the run's row, because no process lives as long as a run. */
export function recordRunSpans(draft: BatchDraft): void {
  const tracer = activeTracer()
  if (tracer === null) return
  for (const { head, acceptedAt } of draft.changedHeads()) {
    const { id, dagId, state, trace, finishedAt } = head
    if (trace === undefined || !isFinalRunState(state)) continue
    const attributes = { 'celeriac.run_id': id, 'celeriac.dag_id': dagId, 'celeriac.state': state }
    tracer
      .start('dag_run', { parent: trace, attributes, startedAt: acceptedAt })
      .end({ at: finishedAt ?? acceptedAt, error: state === 'failed' ? state : undefined })
  }
}
