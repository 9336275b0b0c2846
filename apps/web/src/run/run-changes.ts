import type { OperatorTaskView, RunEventView } from '@celeriac/contracts/http'

export type OperatorState = OperatorTaskView['state']

export { isFinalRun } from '@celeriac/client'

const openStates: readonly OperatorState[] = ['pending', 'ready', 'queued', 'running', 'retry_wait']
export const isFinalOperator = (state: OperatorState): boolean => !openStates.includes(state)

/** When its last attempt ended: before a retry only the list of attempts knows. */
export const endOf = ({ attempt, attempts, finished_at: end }: OperatorTaskView): string | null =>
  end ?? attempts.find((each) => each.attempt === attempt)?.finished_at ?? null

/** Whether the run itself holds more by now than was told: outputs, tracebacks and attempts are only there. */
export const saysMoreNow = (events: readonly RunEventView[]): boolean =>
  events.some(
    ({ event, data }) =>
      event === 'operator' &&
      (isFinalOperator(data.state) || data.state === 'retry_wait' || data.attempt > 1),
  )

export type StateCounts = Partial<Readonly<Record<OperatorState, number>>>

export function countStates(operators: readonly Pick<OperatorTaskView, 'state'>[]): StateCounts {
  const counts: Partial<Record<OperatorState, number>> = {}
  for (const { state } of operators) counts[state] = (counts[state] ?? 0) + 1
  return counts
}
