import type {
  OperatorChangeView,
  OperatorTaskView,
  RunEventView,
  RunView,
  TaskView,
} from '@celeriac/contracts/http'

export const isFinalRun = (state: RunView['state']): boolean =>
  ['succeeded', 'failed', 'cancelled'].includes(state)

export const hasTaskEnded = ({ state }: Pick<TaskView, 'state'>): boolean =>
  state === 'SUCCESS' || state === 'FAILURE' || state === 'REVOKED'

/** Applies events to a run, in order. Unchanged operators keep their identity, so that a UI need not redraw them. */
export function withEvents(run: RunView, events: readonly RunEventView[]): RunView {
  let head = run
  const changes = new Map<string, OperatorChangeView>()
  for (const { event, data } of events) {
    if (event === 'snapshot') {
      head = data
      changes.clear()
    } else if (event === 'operator') changes.set(data.id, data)
    else if (event === 'end') head = { ...head, ...data }
    else if (event === 'run') {
      const { timed_out: _replaced, ...kept } = head
      head = { ...kept, ...data }
    }
  }
  if (changes.size === 0) return head
  return {
    ...head,
    operators: head.operators.map((operator) => {
      const change = changes.get(operator.id)
      return change === undefined ? operator : withChange(operator, change)
    }),
  }
}

function withChange(operator: OperatorTaskView, change: OperatorChangeView): OperatorTaskView {
  const { error } = change
  // A rerun removes these fields, and its change then lacks them.
  const { wait: _w, waits_for_lock: _l, child_run_id: _c, skipped_by: _s, reuse: _r, ...kept } = operator
  return {
    ...kept,
    ...change,
    error:
      error === null
        ? null
        : {
            traceback: null,
            details: {},
            ...(operator.error?.code === error.code && operator.error),
            ...error,
          },
  }
}
