/**
 * The rules of the record that all workers of a schedule share. There is no leader: a worker marks due times as pending with
 * a compare-and-swap, publishes them, and clears the mark. Any worker resends a mark that was not cleared in time.
 */
import { planFirings, scheduleGraceMs, type DueTimes, type Instant } from '@celeriac/core'

/** One wording of the schedule. During a deploy there can be several, and the newest with a live worker rules. */
interface Version {
  readonly text: string
  readonly since: Instant
  readonly seenAt: Instant
}

export interface ScheduleState {
  readonly versions: readonly Version[]
  /** The version that `nextDueAt` belongs to, and the time of its last write. */
  readonly ruling: { readonly text: string; readonly at: Instant }
  readonly nextDueAt: Instant | null
  readonly pending: { readonly due: readonly Instant[]; readonly until: Instant } | null
}

/** A worker knows these facts when it reads the record. */
export interface Look {
  readonly text: string
  readonly times: DueTimes
  /** When its version appeared. It is null at the worker's first look. */
  readonly since: Instant | null
  readonly canPublish: boolean
  /** The store's clock. */
  readonly now: Instant
}

export interface Decision {
  /** Null if nothing needs to be written. */
  readonly state: ScheduleState | null
  readonly since: Instant
  /** The worker publishes these once the state is written. */
  readonly due: readonly Instant[]
  /** The first due time that is left out after downtime. */
  readonly skippedFrom: Instant | null
  /** Infinity if nothing is ahead. */
  readonly lookAgainAt: Instant
}

export const heartbeatMs = 10_000
export const retryMs = 1_000
/** A worker has this long to publish what it has marked. */
export const markMs = 10_000
const versionLifeMs = 3 * heartbeatMs

export function decideLook(stored: ScheduleState | null, look: Look): Decision {
  const { text, now, canPublish } = look
  const known = stored?.versions.find((version) => version.text === text)
  const live = findLive(stored?.versions ?? [], look)
  const since = live.find((version) => version.text === text)?.since ?? look.since ?? now
  const versions = live.some((version) => version.text === text)
    ? live.map((version) => (version.text === text ? { text, since, seenAt: now } : version))
    : [...live, { text, since, seenAt: now }].toSorted((left, right) => left.since - right.since)
  // Only one worker of a fleet writes each heartbeat.
  const needsHeartbeat = known === undefined || now - known.seenAt >= heartbeatMs / 2
  if (stored !== null && versions.at(-1)?.text !== text) {
    const state = needsHeartbeat ? { ...stored, versions } : null
    return { state, since, due: [], skippedFrom: null, lookAgainAt: now + heartbeatMs }
  }

  const isTakeover = stored?.ruling.text !== text
  const awaited = isTakeover ? findFirstDueTime(stored, since, look) : stored.nextDueAt
  const mark = stored?.pending ?? null
  const waiting = { due: [], skippedFrom: null, nextDueAt: awaited }
  const { due, skippedFrom, nextDueAt } =
    !canPublish || (mark !== null && mark.until > now)
      ? waiting
      : mark === null
        ? planDue(awaited, look)
        : { ...waiting, due: mark.due }
  const pending = due.length > 0 ? { due, until: now + markMs } : mark
  const isChanged = needsHeartbeat || isTakeover || due.length > 0
  const aheadAt = Math.min(nextDueAt ?? Infinity, pending?.until ?? Infinity)
  return {
    state: isChanged ? { versions, ruling: { text, at: now }, nextDueAt, pending } : null,
    since,
    due,
    skippedFrom,
    lookAgainAt: aheadAt > now ? aheadAt : now + retryMs,
  }
}

/** If a running worker finds that nobody has written, the store was unreachable, and the others get time to return. */
function findLive(versions: readonly Version[], { since, now }: Look): readonly Version[] {
  const live = versions.filter(({ seenAt }) => now - seenAt < versionLifeMs)
  return live.length > 0 || since === null ? live : versions.map((version) => ({ ...version, seenAt: now }))
}

/** A version counts from the end of the one before. An unfired due time that both have in common is kept. */
function findFirstDueTime(
  stored: ScheduleState | null,
  since: Instant,
  { times, now }: Look,
): Instant | null {
  if (stored === null) return times.next(now)
  const { nextDueAt, ruling } = stored
  const from = Math.max(since, ruling.at)
  const isShared = nextDueAt !== null && nextDueAt <= from && times.next(nextDueAt - 1) === nextDueAt
  return isShared ? nextDueAt : times.next(from)
}

/** A short gap, such as a restart, is made up in full. After a longer one, only the latest due time is fired. */
function planDue(
  awaited: Instant | null,
  { times, now }: Look,
): Pick<Decision, 'due' | 'skippedFrom'> & Pick<ScheduleState, 'nextDueAt'> {
  const isDowntime = awaited !== null && now - awaited > scheduleGraceMs
  const catchUp = { kind: 'all', limit: isDowntime ? 1 : Infinity } as const
  const { due, nextDueAt } = planFirings({ nextDueAt: awaited, endAt: null, catchUp }, now, times)
  return { due, nextDueAt, skippedFrom: isDowntime && due[0] !== awaited ? awaited : null }
}
