/** The rules of `concurrency` and `rate`. `peers` are all calls that share the limit. Each rule yields what is wrong. */
import { ids, isOpen, isWaiting, laneOf, type Call, type Run } from './facts.ts'

export const countOpen = (calls: readonly Call[]): number =>
  calls.flatMap(({ runs }) => runs).filter(isOpen).length

/** The earlier calls of an ordered key that have not had their last attempt. */
export const findUnfinishedBefore = (call: Call, peers: readonly Call[]): readonly Call[] =>
  peers.filter(
    ({ madeTurn, runs, revocation }) =>
      madeTurn < call.madeTurn &&
      revocation === undefined &&
      !runs.some(({ outcome }) => outcome === 'succeed' || outcome === 'fail'),
  )

export function* checkOrdered(call: Call, peers: readonly Call[]): Generator<string> {
  const earlier = findUnfinishedBefore(call, peers)
  if (earlier.length > 0) yield `ordered: ${ids(earlier)} must end first`
  const later = peers.filter(({ madeTurn, runs }) => madeTurn > call.madeTurn && runs.length > 0)
  if (later.length > 0) yield `ordered: the later ${ids(later)} has already run`
}

/** A retry, a redelivery and a call that waits for another's result have no promised place in the line. */
export const hasPlace = (call: Call): boolean =>
  call.runs.length === 0 &&
  call.doubts === 0 &&
  call.revocation === undefined &&
  laneOf(call, 'sharing') === undefined

/**
 * The calls that wait for the same limits as this one, and come before it by priority and then age. Calls that are on their
 * way through different workers at the same time have no order, unless the task is `ordered`.
 */
export const findAhead = (call: Call, calls: readonly Call[], workers: number): readonly Call[] =>
  calls.filter(
    (other) =>
      other.isFiled &&
      isWaiting(other) &&
      hasPlace(other) &&
      laneOf(other, 'concurrency') === laneOf(call, 'concurrency') &&
      laneOf(other, 'rate') === laneOf(call, 'rate') &&
      (other.urgency - call.urgency ||
        call.madeTurn - (workers > 1 ? other.filedTurn : (other.returnedTurn ?? other.madeTurn))) > 0,
  )

/** Among the runs that could not start before some time, the nth starts at least n - 1 intervals after it, however busy the machine is. */
export function* checkRate(run: Run, peers: readonly Call[]): Generator<string> {
  const intervalMs = 1_000 / run.call.limits.rate.limit
  const runs = [...peers.flatMap((call) => call.runs), run].filter(
    ({ startedAt }) => startedAt <= run.startedAt,
  )
  for (const { notBefore: from } of runs) {
    const count = runs.filter(({ notBefore }) => notBefore >= from).length
    const tookMs = run.startedAt - from
    if (tookMs + 2 < (count - 1) * intervalMs)
      return yield `rate: ${count} runs started within ${tookMs} ms, at one per ${intervalMs} ms`
  }
}
