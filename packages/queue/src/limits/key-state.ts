/**
 * The rules of unique and debounced calls, without I/O. Each key has one record in the store:
 * - `owner` is the call that runs next, or now. The others follow it: they wait at the broker and look again.
 * - `last` is the latest run that ended with a result. It answers the calls that it ran on behalf of.
 * A call leaves the broker only when it has run or was answered, so a lost record or a lost owner costs an extra run and
 * never a call. The owner only decides who goes first. The key's lease keeps two runs apart, and a call decides once more
 * when it holds that lease.
 */
import type { CallNote } from './call-note.ts'
import type { MergeLimit } from './task-limits.ts'

/** Times are milliseconds by the store's clock. `order` is the caller's time if it is known, or else the arrival. */
interface Position {
  readonly id: string
  readonly arrivedAt: number
  readonly order: number
}

interface Owner extends Position {
  readonly dueAt: number
  /** An owner that is not heard of by then may be lost, for example in a purged queue. */
  readonly deadline: number
  readonly hasStarted: boolean
}

export interface Run extends Position {
  readonly startedAt: number
}

export interface Outcome {
  readonly isSuccess: boolean
  /** The encoded value or failure. */
  readonly text: string
  /** The call had secret arguments, which the text may repeat. */
  readonly isPrivate?: boolean
}

export interface KeyState {
  /** Grows with every write, so that events within one tick of the store's clock keep their order. */
  readonly writtenAt: number
  readonly owner: Owner | null
  readonly last: (Run & Outcome & { readonly endedAt: number }) | null
  /** Calls may be waiting at the broker for `last`. */
  readonly isFollowed: boolean
}

export interface Visit {
  readonly note: CallNote
  readonly sentAt: number | null
  readonly isRedelivered: boolean
  /** The call holds the key's lease and is about to run. */
  readonly isStarting: boolean
}

export type Verdict =
  | { readonly kind: 'run'; readonly run: Run }
  | { readonly kind: 'answer'; readonly outcome: Outcome }
  /** The owner waits until it is due. A follower waits at least that long. */
  | { readonly kind: 'wait' | 'follow'; readonly waitMs: number }

export interface Decision {
  /** The same object as before if nothing has to be written. */
  readonly state: KeyState
  readonly note: CallNote
  readonly verdict: Verdict
}

export const emptyState: KeyState = { writtenAt: 0, owner: null, last: null, isFollowed: false }

const tickMs = 0.01
/** This exceeds the longest time that a task waits in a worker. */
const graceMs = 90_000
const keptMs = { alone: 300_000, followed: 3_600_000 }

const isAfter = (left: Position, right: Position): boolean =>
  left.order === right.order ? left.arrivedAt > right.arrivedAt : left.order > right.order

const isSameCall = (left: Position | null, right: Position): boolean =>
  left?.id === right.id && left.arrivedAt === right.arrivedAt

/** Decides what becomes of a call that a worker has received, or is about to start. */
export function decide(limit: MergeLimit, before: KeyState, visit: Visit, storeNow: number): Decision {
  const now = Math.max(storeNow, before.writtenAt)
  const isFirstVisit = visit.note.position === null
  const position = visit.note.position ?? findPosition(limit, before, visit, now)
  const call = { id: visit.note.id, arrivedAt: position.arrivedAt, order: position.order }
  const note = { ...visit.note, position, missed: null }
  const write = (changes: Partial<KeyState>): KeyState => ({ ...before, ...changes, writtenAt: now + tickMs })
  const { owner, last } = before
  const isOwner = isSameCall(owner, call)

  if (last !== null && answers(limit, last, call, visit))
    return {
      state: isOwner ? write({ owner: null }) : before,
      note,
      verdict: { kind: 'answer', outcome: last },
    }

  const isDebounced = limit.kind === 'debounce'
  const supersedes =
    isDebounced && owner !== null && isAfter(call, owner) && (!position.isUnordered || owner.hasStarted)
  // A missed deadline may only mean a long queue. The owner is lost if this call has been through that queue since.
  const takesOver = owner === null || visit.note.missed === owner.deadline
  if (owner !== null && !isOwner && !supersedes && !takesOver)
    return {
      state: before.isFollowed && !(isDebounced && isFirstVisit) ? before : write({ isFollowed: true }),
      note: { ...note, missed: owner.deadline <= now ? owner.deadline : null },
      verdict: { kind: 'follow', waitMs: Math.max(0, owner.dueAt - now) },
    }

  const keepsDueTime = owner !== null && (isOwner || (supersedes && !isFirstVisit))
  const dueAt = keepsDueTime ? owner.dueAt : storeNow + (isDebounced ? limit.periodMs : 0)
  const waitMs = isDebounced ? dueAt - storeNow : 0
  const hasStarted = visit.isStarting && waitMs <= 0
  const state = write({
    owner: { ...call, dueAt, deadline: Math.max(dueAt, now) + graceMs, hasStarted },
    isFollowed: before.isFollowed || (owner !== null && !isOwner),
  })
  const run = { ...call, startedAt: state.writtenAt }
  return { state, note, verdict: waitMs > 0 ? { kind: 'wait', waitMs } : { kind: 'run', run } }
}

function findPosition(
  { kind }: MergeLimit,
  { owner, last }: KeyState,
  { note, sentAt, isRedelivered }: Visit,
  now: number,
): NonNullable<CallNote['position']> {
  if (owner?.id === note.id && (isRedelivered || kind === 'unique'))
    return { arrivedAt: owner.arrivedAt, order: owner.order, isUnordered: false }
  // A call that arrives after a run has started needs a run of its own, however early its caller says it was made.
  const order = Math.max(sentAt ?? now, last?.order ?? 0, owner?.hasStarted === true ? owner.order : 0)
  // A redelivered call may be older than those that arrived meanwhile, so it must not supersede them on a guess.
  return { arrivedAt: now, order, isUnordered: isRedelivered && sentAt === null }
}

function answers(
  limit: MergeLimit,
  last: NonNullable<KeyState['last']>,
  call: Position,
  visit: Visit,
): boolean {
  if (visit.isRedelivered && last.id === call.id) return true
  if (limit.kind === 'debounce') return call.arrivedAt < last.startedAt && !isAfter(call, last)
  return call.arrivedAt < last.endedAt || (last.isSuccess && call.arrivedAt < last.arrivedAt + limit.periodMs)
}

/** Records the result of a run. */
export function endRun(before: KeyState, run: Run, outcome: Outcome, storeNow: number): KeyState {
  const endedAt = Math.max(storeNow, before.writtenAt) + tickMs
  const owner = isSameCall(before.owner, run) ? null : before.owner
  return { ...before, writtenAt: endedAt, owner, last: { ...run, ...outcome, endedAt } }
}

/** Keeps the key for a call that comes back after a delay, unless a later debounced call has superseded it. */
export function expectReturn(
  { kind }: MergeLimit,
  before: KeyState,
  { id, arrivedAt, order }: Position,
  delayMs: number,
  storeNow: number,
): KeyState {
  const call = { id, arrivedAt, order }
  if (kind === 'debounce' && before.owner !== null && isAfter(before.owner, call)) return before
  const now = Math.max(storeNow, before.writtenAt)
  const dueAt = Math.min(storeNow, before.owner?.dueAt ?? storeNow)
  const owner = { ...call, dueAt, deadline: now + delayMs + graceMs, hasStarted: false }
  return { ...before, writtenAt: now + tickMs, owner }
}

/** Frees the key of a call that ends without a result. One of its followers then runs in its place. */
export const giveUp = (before: KeyState, id: string): KeyState =>
  before.owner?.id === id ? { ...before, owner: null } : before

/** How long the store has to keep the record. */
export function keepMsOf(
  { kind, periodMs }: MergeLimit,
  { owner, last, isFollowed }: KeyState,
  now: number,
): number {
  const heldUntil = kind === 'unique' && last?.isSuccess === true ? last.arrivedAt + periodMs : 0
  return Math.max(now, heldUntil, owner?.deadline ?? 0) - now + (isFollowed ? keptMs.followed : keptMs.alone)
}
