import type { OperatorTaskView, RunView } from '@celeriac/contracts/http'
import { isFinalOperator, type OperatorState } from '../run-changes.ts'

/** Milliseconds since 1970. */
export interface Span {
  readonly from: number
  readonly to: number
}

export interface Bar extends Span {
  readonly kind: 'wait' | 'attempt'
  /** Of an attempt. */
  readonly attempt: number
  readonly outcome: OperatorState
}

export interface TimelineRow {
  readonly id: string
  readonly state: OperatorState
  readonly attempt: number
  readonly bars: readonly Bar[]
  /** From the moment it could run to its end; null: that moment has not come. */
  readonly span: Span | null
  /** Spent in attempts. */
  readonly busyMs: number
}

const timeOf = (iso: string | null): number | null => (iso === null ? null : Date.parse(iso))

/**
 * A row per operator: pale while it waited, a bar for each attempt. `since`: what a run that was run again had done before
 * is left out. `now` ends what goes on.
 */
export function timelineOf(
  operators: readonly OperatorTaskView[],
  { since, now }: { readonly since: number; readonly now: number },
): readonly TimelineRow[] {
  return operators.map((operator) => {
    const bars = barsOf(operator, now).filter(({ to }) => to >= since)
    const first = bars[0]
    const last = bars.at(-1)
    return {
      id: operator.id,
      state: operator.state,
      attempt: operator.attempt,
      bars,
      span: first === undefined || last === undefined ? null : { from: first.from, to: last.to },
      busyMs: bars.reduce((sum, { kind, from, to }) => sum + (kind === 'attempt' ? to - from : 0), 0),
    }
  })
}

function barsOf(operator: OperatorTaskView, now: number): readonly Bar[] {
  const { state, attempt } = operator
  const current = {
    attempt,
    outcome: state,
    started: timeOf(operator.started_at),
    ended: timeOf(operator.finished_at),
  }
  const attempts = operator.attempts
    .filter((earlier) => earlier.attempt !== attempt)
    .map((earlier) => ({
      attempt: earlier.attempt,
      outcome: earlier.outcome,
      started: timeOf(earlier.started_at),
      ended: timeOf(earlier.finished_at),
    }))
  // In the state `waiting`, the attempt's own bar goes on.
  const isWaiting = !isFinalOperator(state) && state !== 'running' && state !== 'waiting'
  const own = operator.attempts.find((earlier) => earlier.attempt === attempt)
  // An operator that waits to retry still names the attempt that failed.
  const latest =
    own === undefined ? current : { ...current, outcome: own.outcome, ended: timeOf(own.finished_at) }
  const bars: Bar[] = []
  const ready = timeOf(operator.ready_at)
  let waitsSince = attempts.length === 0 && own === undefined ? ready : null
  for (const { started, ended, ...each } of [...attempts, latest]) {
    if (started === null) continue
    const from = waitsSince ?? started
    const why = bars.length === 0 ? 'queued' : 'retry_wait'
    if (started > from) bars.push({ kind: 'wait', attempt: each.attempt, outcome: why, from, to: started })
    const to = Math.max(started, ended ?? now)
    bars.push({ kind: 'attempt', ...each, from: started, to })
    waitsSince = ended
  }
  const since = waitsSince ?? ready
  if (isWaiting && since !== null && now > since)
    bars.push({ kind: 'wait', attempt, outcome: state, from: since, to: now })
  return bars
}

/** When a run began, or was run again last, and until when it goes. */
export const spanOfRun = (run: RunView, now: number): Span => {
  const from = timeOf(run.started_at) ?? Date.parse(run.created_at)
  return { from, to: Math.max(from + 1, timeOf(run.finished_at) ?? now) }
}

export interface Chain {
  readonly ids: readonly string[]
  readonly ms: number
  /** Of the whole time of the run. */
  readonly share: number
}

/**
 * What the end of a run hung on: from the operator that ended last back to the one upstream that it had to wait for, and so
 * on. Making anything else faster ends no run earlier.
 */
export function longestChain(
  rows: readonly TimelineRow[],
  upstreamOf: (id: string) => readonly string[],
  run: Span,
): Chain {
  const spans = new Map(rows.flatMap(({ id, span }) => (span === null ? [] : [[id, span] as const])))
  const latest = (ids: Iterable<string>): string | undefined => {
    let found: string | undefined
    for (const id of ids)
      if (spans.has(id) && (found === undefined || (spans.get(id)?.to ?? 0) > (spans.get(found)?.to ?? 0)))
        found = id
    return found
  }
  const ids: string[] = []
  const seen = new Set<string>()
  let ms = 0
  for (let id = latest(spans.keys()); id !== undefined && !seen.has(id); id = latest(upstreamOf(id))) {
    seen.add(id)
    ids.unshift(id)
    const span = spans.get(id)
    if (span !== undefined) ms += span.to - Math.max(span.from, run.from)
  }
  return { ids, ms, share: Math.min(1, ms / (run.to - run.from)) }
}

/** Round steps for the axis: about `count` of them. */
export function ticksOf(lengthMs: number, count = 6): readonly number[] {
  const steps = [1, 2, 5, 10, 20, 50, 100, 200, 500].concat(
    [1, 2, 5, 10, 15, 30, 60, 120, 300, 600, 900, 1_800, 3_600, 7_200, 14_400, 43_200, 86_400].map(
      (s) => s * 1_000,
    ),
  )
  const step =
    steps.find((each) => lengthMs / each <= count) ?? Math.ceil(lengthMs / count / 86_400_000) * 86_400_000
  return Array.from({ length: Math.floor(lengthMs / step) + 1 }, (_, index) => index * step)
}
