/**
 * The rules of unique and debounced calls, without I/O. The store keeps the calls that may share a run in a group, and lets
 * one of them lead. Whether a call is answered is decided here, from the key's record, so a lost record or a race costs an
 * extra run and never a call. The key's lease keeps two runs apart.
 */
import { findBurst, findSequel, putBurst, removeBurst, type Burst, type Bursts } from './bursts.ts'
import type { CallNote, CallTimes } from './call-note.ts'
import type { MergeLimit } from './task-limits.ts'

/** Times are milliseconds by the store's clock. `order` is the caller's time if it is known, or else the arrival. */
type Position = NonNullable<CallNote['position']>

export interface Run extends Position {
  readonly id: string
  readonly startedAt: number
  /** When a debounced call was made, by its caller's clock. Unlike `order`, it is never moved. */
  readonly madeAt?: number
}

export interface Outcome {
  readonly isSuccess: boolean
  /** The encoded value or failure. */
  readonly text: string
  /** The call had secret arguments, which the text may repeat. */
  readonly isPrivate?: boolean
  /** The value is not kept, and the text holds null in its place. */
  readonly isDropped?: boolean
}

export interface EndedRun extends Run, Outcome {
  readonly endedAt: number
  /** A call whose caller's time is at most this was made before the end. */
  readonly coversSentAt?: number
  /** A call whose caller's time is before this is within the `for` of a unique call. */
  readonly holdsSentAt?: number
}

/** The newest debounced call that has arrived from one process. */
interface Newest extends Pick<Position, 'arrivedAt' | 'order'> {
  readonly origin: string
  readonly sentAt: number
}

/** Workers of 0.3 share this record, and keep the fields that they do not know. */
export interface KeyState extends Bursts {
  /** Grows with every write, so that events within one tick of the store's clock keep their order. */
  readonly writtenAt: number
  /** Holds the key from outside the store until its deadline: a retried flow, or a call that a worker of 0.3 has put off. */
  readonly owner: { readonly id: string; readonly order: number; readonly deadline: number } | null
  /** The tasks of that flow that have arrived and not ended. */
  readonly resumed?: readonly { readonly id: string; readonly queue: string; readonly at: number }[]
  /** The latest run that ended with a result. */
  readonly last: EndedRun | null
  /** The order of the latest debounced call that has started. */
  readonly startedOrder?: number
  /** The burst of the debounced call that runs or waits for its retry. It outlasts a run that ends without a result. */
  readonly running?: { readonly id: string; readonly madeAt: number } | undefined
  /** The task id of the latest unique call that has started. */
  readonly startedId?: string
  readonly newest?: readonly Newest[]
  readonly keepUntil?: number
}

export interface Visit extends CallTimes {
  readonly note: CallNote
  readonly taskId: string
  readonly parentId: string | null
  /** Names a burst that this call opens. */
  readonly entryId: string
  readonly isRedelivered: boolean
  readonly isRetry: boolean
  /** For a resent call, the newest success that its key has kept. */
  readonly keptSuccess?: EndedRun | null
  /** The call holds the key's lease and is about to run. */
  readonly isStarting: boolean
}

export type Verdict =
  | { readonly kind: 'run'; readonly run: Run }
  | { readonly kind: 'answer'; readonly outcome: Outcome }
  /** With `isAside`, it stays out of its group, which a call that is still at the broker must lead. */
  | { readonly kind: 'wait'; readonly waitMs: number; readonly isAside?: true }
  /** It may wait for its other limits. With `mayHaveRivals`, a later call of its burst may still be in the queue. */
  | { readonly kind: 'line'; readonly mayHaveRivals: boolean }

export interface Decision {
  /** The same object as before if nothing has to be written. */
  readonly state: KeyState
  readonly note: CallNote
  readonly verdict: Verdict
  /** The last call of a burst that this call has closed. */
  readonly closedTaskId?: string | undefined
  /** That burst is due but waits behind another, so the key's bursts come faster than they run. */
  readonly isPilingUp?: boolean
}

export const emptyState: KeyState = { writtenAt: 0, owner: null, last: null }

const tickMs = 0.01
const orderStepMs = 0.001
/** A key remembers this many of its latest callers. A late call of any other gets a run of its own. */
const mostOrigins = 16
export const keptMs = 300_000
/** Late calls can arrive out of order, so each waits this long for others. */
const settleMs = 1_000
/** A retry waits this long for a later burst that is due, in case that burst was revoked. */
const graceMs = 90_000

export const taskIdOf = ({ id }: Pick<Run, 'id'>): string => id.slice(0, id.lastIndexOf('/'))

export const madeAtOf = ({ madeAt, order }: Run): number => madeAt ?? order

function write(before: KeyState, changes: Partial<KeyState>, now: number, keepUntil: number): KeyState {
  const writtenAt = Math.max(now, before.writtenAt) + tickMs
  return { ...before, ...changes, writtenAt, keepUntil: Math.max(before.keepUntil ?? 0, keepUntil + keptMs) }
}

/** Decides what becomes of a call that a worker has received, reviews, or is about to start. */
export function decide(limit: MergeLimit, before: KeyState, given: Visit, now: number): Decision {
  // A late call must not overwrite a newer value, so it is treated like the retry of an old failure.
  const visit = isLate(limit, before, given) ? { ...given, isResent: true } : given
  const arrivedAt = Math.max(now, before.writtenAt)
  const position = visit.note.position ?? findPosition(limit, before, visit, arrivedAt)
  // A handler that calls its own key, for example for the next page, means another run.
  const isFollowUp = visit.note.isFollowUp === true || visit.parentId === before.startedId
  const note = { ...visit.note, position, key: limit.key, ...(isFollowUp && { isFollowUp }) }
  const { last } = before
  const outcome =
    last !== null && answers(limit, last, position, { ...visit, note })
      ? last
      : findNewer(last, position, visit)
  if (outcome !== null) return { state: before, note, verdict: { kind: 'answer', outcome } }
  const { owner } = before
  const isRival =
    owner !== null && owner.id !== note.id && (limit.kind === 'unique' || owner.order > position.order)
  if (isRival && now < owner.deadline && !visit.isStarting)
    return { state: before, note, verdict: { kind: 'wait', waitMs: settleMs, isAside: true } }
  if (visit.isStarting && owner?.id === note.id) return decide(limit, { ...before, owner: null }, visit, now)
  if (limit.kind === 'debounce') return decideDebounced(limit, before, { ...visit, note }, position, now)
  if (!visit.isStarting) return { state: before, note, verdict: { kind: 'line', mayHaveRivals: false } }
  const state = write(before, { startedId: visit.taskId }, now, now)
  return {
    state,
    note,
    verdict: { kind: 'run', run: { ...position, id: note.id, startedAt: state.writtenAt } },
  }
}

/** Tells whether a debounced call was made before one that has started, by more than the callers' clocks may differ. */
function isLate({ kind }: MergeLimit, before: KeyState, { sentAt, origin, note }: Visit): boolean {
  if (kind !== 'debounce' || sentAt === null || origin === null) return false
  const startedAt = Math.max(before.running?.madeAt ?? 0, before.last === null ? 0 : madeAtOf(before.last))
  if (note.position !== null) return note.position.order === sentAt && sentAt < startedAt
  // The delay of the caller's previous call shows how far its clock can be behind.
  const previous = before.newest?.find((each) => each.origin === origin)
  const behindMs = previous === undefined ? 0 : Math.max(0, previous.arrivedAt - previous.sentAt)
  return sentAt + behindMs < startedAt
}

function findPosition({ kind }: MergeLimit, before: KeyState, visit: Visit, arrivedAt: number): Position {
  const order = visit.sentAt ?? arrivedAt
  const isUnordered = visit.sentAt === null && (kind === 'unique' || visit.isRedelivered)
  if (kind === 'unique' || visit.isResent) return { arrivedAt, order, isUnordered }
  const newer = before.newest?.find(({ origin, sentAt }) => origin === visit.origin && sentAt > order)
  // An overtaken call goes before its caller's newer one, so that any run which answers that one answers both.
  if (newer !== undefined) {
    const wasMoved = newer.order > newer.sentAt
    return {
      arrivedAt: newer.arrivedAt,
      order: wasMoved ? newer.order - orderStepMs / 2 : order,
      isUnordered,
    }
  }
  // Clocks differ, so any other call that arrives after a run has started needs a run of its own.
  const least = Math.max(before.startedOrder ?? 0, before.last?.order ?? 0) + orderStepMs
  // A redelivered call may be older than those that arrived meanwhile, so it must not supersede them on a guess.
  return { arrivedAt, order: isUnordered ? least : Math.max(order, least), isUnordered }
}

function answers(limit: MergeLimit, last: EndedRun, position: Position, visit: Visit): boolean {
  const { arrivedAt, order, isUnordered } = position
  // A program can use an id again, so only the time tells a repeat of the call that ran from a later call.
  if (visit.isRedelivered && last.id === visit.note.id && last.order === order) return true
  if (visit.isResent) return false
  if (limit.kind === 'debounce') return !isUnordered && arrivedAt < last.startedAt && order <= last.order
  if (visit.note.isFollowUp === true) return arrivedAt < last.startedAt && taskIdOf(last) !== visit.parentId
  // The order of a delayed call is its due time.
  const madeAt = visit.isRetry ? order : (visit.madeAt ?? order)
  if (arrivedAt < last.endedAt || (!isUnordered && madeAt <= (last.coversSentAt ?? 0))) return true
  if (!last.isSuccess) return false
  if (last.holdsSentAt === undefined) return arrivedAt < last.arrivedAt + limit.periodMs
  return (
    limit.periodMs > 0 &&
    (isUnordered ? arrivedAt < last.arrivedAt + limit.periodMs : order < last.holdsSentAt)
  )
}

/** A resent call gets the success of any newer call, but only a failure that it has waited for. */
function findNewer(last: EndedRun | null, { arrivedAt, order }: Position, visit: Visit): EndedRun | null {
  if (!visit.isResent) return null
  const newer = [last, visit.keptSuccess ?? null]
    .filter((run) => run !== null)
    .filter((run) => madeAtOf(run) > order)
  return newer.find(({ isSuccess }) => isSuccess) ?? newer.find(({ endedAt }) => arrivedAt < endedAt) ?? null
}

function decideDebounced(
  limit: MergeLimit,
  before: KeyState,
  visit: Visit,
  position: Position,
  now: number,
): Decision {
  const { note } = visit
  const { burst } = note
  if (burst === undefined) return joinBurst(limit, before, visit, position, now)
  const sequel = findSequel(limit, before, burst.id)
  if (sequel !== undefined) return follow(before, note, { ...burst, id: sequel.id })
  const { open } = before
  const isOpen = open?.id === burst.id
  if (visit.isStarting) {
    const startedOrder = Math.max(before.startedOrder ?? 0, position.order)
    const madeAt = visit.madeAt ?? position.order
    const running = { id: burst.id, madeAt }
    const state = write(before, { startedOrder, running, ...removeBurst(before, burst.id) }, now, now)
    return {
      state,
      note,
      verdict: { kind: 'run', run: { ...position, id: note.id, startedAt: state.writtenAt, madeAt } },
    }
  }
  if (now < burst.dueAt) return { state: before, note, verdict: { kind: 'wait', waitMs: burst.dueAt - now } }
  if (visit.isRetry && open !== undefined && open.lastAt > position.order && now < open.dueAt + graceMs)
    return { state: before, note, verdict: { kind: 'wait', waitMs: Math.max(settleMs, open.dueAt - now) } }
  const mayHaveRivals = isOpen && visit.sentAt !== null
  // The burst must stay open for as long as its call looks ahead.
  const isFading = mayHaveRivals && (before.keepUntil ?? 0) < now + keptMs / 2
  return {
    state: isFading ? write(before, {}, now, now) : before,
    note,
    verdict: { kind: 'line', mayHaveRivals },
  }
}

/** Moves a call to the group of a later call. It leads that group only if the later call is gone. */
const follow = (state: KeyState, note: CallNote, burst: CallNote['burst']): Decision => ({
  state,
  note: { ...note, burst },
  verdict: { kind: 'wait', waitMs: 0 },
})

/** Bursts are formed by the times at which the calls were made, so a backlog neither splits nor joins them. */
function joinBurst(
  limit: MergeLimit,
  before: KeyState,
  visit: Visit,
  position: Position,
  now: number,
): Decision {
  const { periodMs, longestMs } = limit
  const { order, isUnordered } = position
  const { open, running } = before
  if (visit.isResent && running !== undefined && running.madeAt > order)
    return follow(before, visit.note, { id: running.id, dueAt: now })
  const joinsAny = visit.isResent || (limit.isCoalescing === true && open?.isBehind === true)
  const joined = isUnordered ? undefined : (findBurst(limit, before, order) ?? (joinsAny ? open : undefined))
  const firstAt = joined?.firstAt ?? order
  // The caller's clock may be ahead, which must not prolong the wait.
  const madeAt = isUnordered ? now : Math.min(order, now)
  const waitMs = isUnordered ? periodMs : Math.min(periodMs, firstAt + longestMs - order)
  const isLate = now - madeAt >= settleMs
  const dueAt = Math.max(madeAt + waitMs, isLate ? now + Math.min(settleMs, periodMs) : now)
  const latest = { lastAt: order, dueAt, lastTaskId: visit.taskId }
  const burst: Burst =
    joined === undefined
      ? { id: visit.entryId, firstAt, ...latest, isBehind: (running ?? open) !== undefined }
      : {
          ...joined,
          ...(order >= joined.lastAt && latest),
          earliestAt: Math.min(order, joined.earliestAt ?? firstAt),
        }
  const dueClosed =
    !isUnordered && joined === undefined && open !== undefined && open.dueAt <= now ? open : undefined
  const changes = {
    ...(!isUnordered && putBurst(before, burst)),
    // Calls that claim to be older than the last run keep their order of arrival.
    ...(!isUnordered &&
      order > (visit.sentAt ?? order) && { startedOrder: Math.max(order, before.startedOrder ?? 0) }),
    newest: noteNewest(before.newest ?? [], visit, position),
  }
  return {
    state: write(before, changes, now, dueAt),
    note: { ...visit.note, burst: { id: burst.id, dueAt } },
    verdict: { kind: 'wait', waitMs: dueAt - now },
    closedTaskId: dueClosed?.lastTaskId,
    isPilingUp: dueClosed?.isBehind === true,
  }
}

function noteNewest(
  known: readonly Newest[],
  { origin, sentAt, madeAt }: Visit,
  { arrivedAt, order }: Position,
): readonly Newest[] {
  // A delayed call arrives by another clock, so its caller may yet make calls before its due time.
  if (origin === null || sentAt === null || sentAt !== madeAt) return known
  if (known.some((each) => each.origin === origin && each.sentAt >= sentAt)) return known
  const others = known.filter((each) => each.origin !== origin)
  return [...others, { origin, sentAt, arrivedAt, order }].slice(-mostOrigins)
}

/**
 * Records the result of a run. `backlogMs` estimates when the calls that are now in the queue will have arrived. Without a
 * backlog, the run's own lateness is taken for an error of its caller's clock, so that an idle queue never depends on clocks.
 */
export function endRun(
  limit: MergeLimit,
  before: KeyState,
  ended: Run & Outcome,
  backlogMs: number,
  now: number,
): KeyState {
  const { arrivedAt, order, isSuccess } = ended
  const endedAt = Math.max(now, before.writtenAt) + tickMs
  if (limit.kind === 'debounce') {
    // Stop coalescing into the next burst. Each call that joins it restarts its wait, so it might otherwise never run.
    const open = before.open && { ...before.open, isBehind: false }
    return write(before, { last: { ...ended, endedAt }, running: undefined, open }, now, now)
  }
  const skewMs = backlogMs > 0 ? 0 : Math.max(0, arrivedAt - order)
  // Callers' times are rounded down to a millisecond.
  const times = {
    endedAt,
    coversSentAt: now - 1 - skewMs,
    holdsSentAt: Math.min(order, arrivedAt) + limit.periodMs,
  }
  const heldUntil = isSuccess ? arrivedAt + limit.periodMs : 0
  return write(
    before,
    { last: { ...ended, ...times }, startedId: taskIdOf(ended) },
    now,
    Math.max(now, heldUntil) + backlogMs,
  )
}

/** Keeps the record for a retry, which a later run may answer. */
export const expectRetry = (before: KeyState, delayMs: number, now: number): KeyState =>
  write(before, {}, now, now + delayMs)
