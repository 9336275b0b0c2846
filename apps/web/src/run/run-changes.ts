import type { OperatorTaskView, RunEventView, RunView } from '@celeriac/contracts/http'
import { engineExecutor, listResultTables } from '@celeriac/core'

export type OperatorState = OperatorTaskView['state']

export { isFinalRun } from '@celeriac/client'

const openStates: readonly OperatorState[] = [
  'pending',
  'ready',
  'queued',
  'running',
  'waiting',
  'retry_wait',
]
export const isFinalOperator = (state: OperatorState): boolean => !openStates.includes(state)

/** When its last attempt ended. Before a retry, and after a failed operator was skipped, only the list of attempts knows. */
export function endOf(
  operator: Pick<OperatorTaskView, 'attempt' | 'attempts' | 'finished_at' | 'skipped_by'>,
): string | null {
  const { attempt, attempts, finished_at: end, skipped_by: skippedBy } = operator
  const recorded = attempts.find((each) => each.attempt === attempt)?.finished_at ?? null
  return skippedBy === undefined ? (end ?? recorded) : (recorded ?? end)
}

/** Whether the run itself holds more by now than was told: outputs, tracebacks and attempts are only there. */
export const saysMoreNow = (events: readonly RunEventView[]): boolean =>
  events.some(
    ({ event, data }) =>
      event === 'operator' &&
      (isFinalOperator(data.state) || data.state === 'retry_wait' || data.attempt > 1),
  )

/** The failure that came first. Later ones are often its consequences. */
export const findFirstFailure = ({ operators }: RunView): OperatorTaskView | undefined =>
  operators
    .filter(({ state, allow_failure: isAllowed }) => state === 'failed' && isAllowed !== true)
    .toSorted((a, b) => (a.finished_at ?? '').localeCompare(b.finished_at ?? ''))[0]

export type StateCounts = Partial<Readonly<Record<OperatorState, number>>>

/** A `for_each` itself needs a worker only if it collects tables, which shows once it has one. */
export const needsWorker = ({ executor, items, worker }: OperatorTaskView): boolean =>
  items === undefined ? executor !== engineExecutor : worker !== null

/** How many of these operators, or items, have ended. */
export const countFinal = (counts: StateCounts): number =>
  Object.entries(counts).reduce(
    (sum, [state, count]) => sum + (isFinalOperator(state as OperatorState) ? count : 0),
    0,
  )

/** The attempts that can be looked at. A poll that answered "not yet" uses up a number, but leaves no history. */
export const listAttempts = ({ attempt, attempts, wait }: OperatorTaskView): readonly number[] =>
  wait === undefined || wait.polls === 0
    ? Array.from({ length: attempt }, (_, index) => index + 1)
    : [...new Set([...attempts.map((each) => each.attempt), attempt])]

export function countStates(operators: readonly Pick<OperatorTaskView, 'state'>[]): StateCounts {
  const counts: Partial<Record<OperatorState, number>> = {}
  for (const { state } of operators) counts[state] = (counts[state] ?? 0) + 1
  return counts
}

/** Only admins may read the outputs of a sensitive operator. */
export const hasOpenOutputs = ({ state, outputs, sensitive }: OperatorTaskView): boolean =>
  state === 'succeeded' && sensitive !== 'all' && Object.keys(outputs).length > 0

/** Finds the operator that a finished run opens on: its first failure, its last result table, or its last report or model. */
export function findOutcome(run: RunView): OperatorTaskView | undefined {
  if (run.state !== 'succeeded') return run.state === 'failed' ? findFirstFailure(run) : undefined
  const described = run.operators.filter(({ outputs }) =>
    Object.values(outputs).some(({ type }) => ['Report', 'Model', 'Files'].includes(type)),
  )
  const tables = listResultTables(run.operators).map(({ operator }) => operator)
  return [...described, ...tables].findLast(hasOpenOutputs)
}

/** Finds the upstream warning that best explains a failure: the nearest whose quoted names occur in the error, or else the nearest. */
export function findUpstreamWarning({ operators }: RunView, failedId: string) {
  const byId = new Map(operators.map((operator) => [operator.id, operator]))
  const failed = byId.get(failedId)
  // A set also visits the members that are added during the loop.
  const upstream = new Set(failed?.upstream)
  for (const id of upstream) for (const next of byId.get(id)?.upstream ?? []) upstream.add(next)
  const found = [...upstream].flatMap((id) =>
    (byId.get(id)?.warnings ?? []).map((warning) => ({ id, warning })),
  )
  const isInError = (name: string): boolean =>
    name.length > 1 && failed?.error?.message.includes(name) === true
  const isRelated = (text: string): boolean =>
    text.split('"').some((part, at) => at % 2 === 1 && isInError(part))
  return found.find(({ warning }) => isRelated(warning.message)) ?? found[0]
}
