/** The state of a limit store as plain data, with the rules of its leases and turns. */
import type { LeaseAnswer, LeaseRequest, LineEntry, TurnRequest } from '@celeriac/core'
import { holdHolder, isRateKey } from './line-text.ts'
import { createRanking, type Ranking } from './ranking.ts'

interface Leases {
  readonly ends: Map<string, number>
  grants: number
  expiresAt: number
}

/** A turn's key expires when its next turn is due. */
interface Turn {
  readonly expiresAt: number
  /** It is null after a hold, which a new rate must not move. */
  readonly intervalMs: number | null
  readonly holder: string
}

export type StoredCall = { -readonly [Name in keyof LineEntry]: LineEntry[Name] } & {
  queue: string
  readonly age: number
  dueAt: number
  holder: string | null
  isReview: boolean
  /** It has been claimed to run, so nothing displaces it as a leader. */
  isPinned: boolean
  returns: number
}

export interface QueueLines {
  readonly ids: Set<string>
  /** The calls of each line, by priority and age. */
  readonly lines: Map<string, Ranking>
  /** The lines that may be able to start, by priority and turn. */
  readonly ready: Ranking
  /** The lines that each key has stopped. */
  readonly gates: Map<string, Ranking>
  /** The keys of the gates, by the time when they may have room. */
  readonly due: Ranking
  readonly reviews: Ranking
  /** The claimed calls, by the time when their holders are checked. */
  readonly claimed: Ranking
  rules: { readonly text: string; readonly changedAt: number }
}

export interface LimitState {
  readonly leases: Map<string, Leases>
  readonly turns: Map<string, Turn>
  readonly calls: Map<string, StoredCall>
  readonly queues: Map<string, QueueLines>
  readonly leaders: Map<string, string>
  readonly followers: Map<string, Ranking>
  /** Since when each queue has waited for each key. */
  readonly waiters: Map<string, Ranking>
  /** When calls with a copy at the broker have ended. */
  readonly ended: Map<string, { readonly at: number; expiresAt: number }>
  /** Numbers the calls and the turns of lines. */
  ticks: number
}

export const createLimitState = (): LimitState => ({
  leases: new Map(),
  turns: new Map(),
  calls: new Map(),
  queues: new Map(),
  leaders: new Map(),
  followers: new Map(),
  waiters: new Map(),
  ended: new Map(),
  ticks: 0,
})

export function openQueue({ queues }: LimitState, name: string): QueueLines {
  const queue = queues.get(name) ?? {
    ids: new Set(),
    lines: new Map(),
    ready: createRanking(),
    gates: new Map(),
    due: createRanking(),
    reviews: createRanking(),
    claimed: createRanking(),
    rules: { text: '', changedAt: -Infinity },
  }
  queues.set(name, queue)
  return queue
}

/** The ends of the key's leases that have not expired, by holder. */
export function findLeases({ leases }: LimitState, key: string, now: number): ReadonlyMap<string, number> {
  const ends = leases.get(key)?.ends ?? new Map<string, number>()
  for (const [holder, end] of ends) if (end <= now) ends.delete(holder)
  return ends
}

export function acquireLease(state: LimitState, request: LeaseRequest, now: number): LeaseAnswer {
  const { key, holder, max, leaseMs } = request
  const live = findLeases(state, key, now)
  const leases = state.leases.get(key) ?? { ends: new Map<string, number>(), grants: 0, expiresAt: 0 }
  if (!live.has(holder)) {
    if (live.size >= max) return { isGranted: false, grants: leases.grants }
    leases.grants += 1
  }
  leases.ends.set(holder, now + leaseMs)
  leases.expiresAt = Math.max(leases.expiresAt, now + leaseMs)
  state.leases.set(key, leases)
  return { isGranted: true, grants: leases.grants }
}

/** The time of the key's next turn at this interval, which may differ from that of its last turn. */
export function findNextTurn({ turns }: LimitState, key: string, intervalMs: number, now: number): number {
  const turn = turns.get(key)
  return turn === undefined
    ? now
    : Math.max(now, turn.expiresAt + (intervalMs - (turn.intervalMs ?? intervalMs)))
}

export function takeTurn(state: LimitState, request: TurnRequest, now: number): number {
  const { key, intervalMs, withinMs } = request
  const waitMs = Math.max(0, (state.turns.get(key)?.expiresAt ?? now) - now)
  if (waitMs <= withinMs)
    state.turns.set(key, { expiresAt: now + waitMs + intervalMs, intervalMs, holder: '' })
  return waitMs
}

export function holdKey(state: LimitState, key: string, holdMs: number, now: number): void {
  if (isRateKey(key)) {
    const expiresAt = Math.max(state.turns.get(key)?.expiresAt ?? 0, now + holdMs)
    state.turns.set(key, { expiresAt, intervalMs: null, holder: '' })
  } else if ((findLeases(state, key, now).get(holdHolder) ?? 0) < now + holdMs)
    acquireLease(state, { key, holder: holdHolder, max: Infinity, leaseMs: holdMs }, now)
}

/** Deletes up to `limit` expired entries of these maps, and returns their number. */
export function removeExpired(
  maps: readonly Map<string, { readonly expiresAt: number }>[],
  limit: number,
  now: number,
): number {
  let removed = 0
  for (const entries of maps)
    for (const [key, { expiresAt }] of entries)
      if (removed < limit && expiresAt <= now && entries.delete(key)) removed += 1
  return removed
}
