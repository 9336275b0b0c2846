/**
 * The rules of `unique` and `debounce`. `peers` are all calls of the key, in the order in which they were made. Each rule
 * yields what is wrong. A call's time is known only as an interval, so a rule objects only if no time in it would do.
 */
import { ids, type Call, type Run } from './facts.ts'

/** Clocks are read in whole milliseconds. */
const slackMs = 2

export function* checkUniqueStart(call: Call, peers: readonly Call[]): Generator<string> {
  if (call.runs.length > 0) return
  const forMs = call.limits.unique.for * 1_000
  for (const other of peers) {
    const run = other.runs.at(-1)
    if (run === undefined || other.doubts > 0 || other.revocation !== undefined) continue
    if (run.outcome === 'retry') yield `unique: ${other.id} holds the key while it waits for its retry`
    if (run.outcome !== 'succeed' && run.outcome !== 'fail') continue
    if (call.parent !== undefined) continue
    // A call's time is rounded down, so one from the millisecond of the end is known to be earlier only if it was in its line.
    const isKnownEarlier = call.madeTo < run.endedAt || call.filedTurn < run.endTurn
    if (call.madeTurn < run.endTurn && isKnownEarlier)
      yield `unique: it was made before ${run.token} ended, and must share it`
    // The next holder starts a new period, which its failure ends.
    const isLatest = peers.every(({ runs }) => runs.every(({ startTurn }) => startTurn <= run.startTurn))
    if (isLatest && run.outcome === 'succeed' && call.madeTo + slackMs < other.madeFrom + forMs)
      yield `unique: it was made within \`for\` of ${other.id}, and must share its result`
  }
}

export function* checkUniqueAnswer(call: Call, run: Run): Generator<string> {
  const { answer, madeTo, limits } = run.call
  if (call.parent === run.call || (call.parent !== undefined && run.startTurn < call.madeTurn))
    yield `unique: the key's holder made it, so it must run after the holder`
  const isKept = limits.unique.for > 0 && call.madeFrom <= madeTo + limits.unique.for * 1_000 + slackMs
  if (answer?.run === run && answer.turn < call.madeTurn && !(isKept && run.outcome === 'succeed'))
    yield `unique: it was made after ${run.token} had ended`
}

/** The calls that may be in one burst with this one, if there were no longest wait. */
function chainOf(call: Call, peers: readonly Call[]): readonly Call[] {
  const waitMs = call.limits.debounce.wait * 1_000
  const isLinked = (index: number): boolean =>
    index > 0 && index < peers.length && peers[index].madeFrom - peers[index - 1].madeTo <= waitMs + slackMs
  let [first, last] = [peers.indexOf(call), peers.indexOf(call)]
  while (isLinked(first)) first--
  while (isLinked(last + 1)) last++
  return peers.slice(first, last + 1)
}

const maxWaitMsOf = ({ limits }: Call): number => (limits.debounce.maxWait ?? Infinity) * 1_000

/** No burst that ends with this call can be over before this time. */
export const earliestDue = (call: Call, peers: readonly Call[]): number =>
  Math.min(
    call.madeFrom + call.limits.debounce.wait * 1_000,
    chainOf(call, peers)[0].madeFrom + maxWaitMsOf(call),
  ) - slackMs

/** The call's burst is over by this time. */
export const latestDue = (call: Call, peers: readonly Call[]): number =>
  Math.min(
    chainOf(call, peers).at(-1).madeTo + call.limits.debounce.wait * 1_000,
    call.madeTo + maxWaitMsOf(call),
  )

export const hasSuccessor = (call: Call, peers: readonly Call[]): boolean =>
  peers.some(
    (next) => next.madeTurn > call.madeTurn && next.isFiled && next.madeTo < earliestDue(call, peers),
  )

export function* checkDebouncedStart(call: Call, peers: readonly Call[], at: number): Generator<string> {
  const earlyMs = earliestDue(call, peers) - at
  if (earlyMs > 0) yield `debounce: it started ${earlyMs} ms before its burst was over`
  const later = peers.filter(({ madeTurn }) => madeTurn > call.madeTurn)
  if (call.isSuperseded && later.every(({ revocation }) => revocation === undefined))
    yield 'debounce: it is not the last call of its burst'
  const newer = later.filter(({ answer, runs }) => runs.some((run) => run === answer?.run))
  if (newer.length > 0 && call.runs.length === 0 && call.doubts === 0)
    yield `debounce: old arguments run after those of ${ids(newer)}`
}

export function* checkDebouncedAnswer(call: Call, run: Run): Generator<string> {
  if (run.call.madeTurn < call.madeTurn) yield `debounce: ${run.token} is the run of an earlier call`
}

/**
 * Applies once every call has ended. A burst that is held up may be answered by a later one instead, so this needs a clock
 * on which only the model's own reasons hold a call up.
 */
export function* checkBurstRan(call: Call, peers: readonly Call[]): Generator<string> {
  const rest = chainOf(call, peers).filter(
    ({ madeTurn, madeFrom }) =>
      madeTurn >= call.madeTurn && madeFrom <= call.madeTo + maxWaitMsOf(call) + slackMs,
  )
  if (call.limits.rate || rest.some(({ blockedUntil, madeFrom }) => blockedUntil > madeFrom)) return
  if (
    rest.every(
      ({ runs, revocation, doubts }) => runs.length === 0 && revocation === undefined && doubts === 0,
    )
  )
    yield `debounce: a burst ended with one of ${ids(rest)}, but none of them ran`
}
