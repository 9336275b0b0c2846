import type { TaskLimitStore } from './task-limit-store.ts'

/** Where a stored call waits. */
export interface CallPlace {
  /**
   * The limits that the call needs, as `rule=key` pairs separated by spaces. A key that begins with `rate:` has turns, and
   * any other has leases. Calls of one queue with the same text form a line. A call with '' waits for `delayMs` instead,
   * and is then claimed for review. In a store with `holdKey`, a rule such as `#5` is its own value.
   */
  readonly line: string
  readonly delayMs: number
  /** Only the leader of a group waits in its place. The others follow, by `rank` and then age. '' is no group. */
  readonly group: string
  /** A lower rank displaces a leader that has never been claimed to run. */
  readonly rank: number
  /** The worker's own data about the call. */
  readonly note: string
}

export interface LineEntry extends CallPlace {
  /** Printable ASCII without spaces. */
  readonly id: string
  /** An entry replaces a stored call of its id that has a lower generation, and is ignored otherwise. */
  readonly generation: number
  /** 0 to 255; the lowest goes first. */
  readonly priority: number
  readonly message: string
  /** The broker keeps a copy, so the call's end must be remembered for `checkCopies`. */
  readonly hasCopy: boolean
  /** The call would lose its place at the broker, so even a full store takes it. */
  readonly isOrdered?: boolean
}

/** Ends a claim. It is ignored unless the holder still has the call. */
export interface ClaimEnd {
  readonly id: string
  readonly holder: string
  /**
   * - `ended`: the call is deleted, and the next of its group leads;
   * - `answered`: as `ended`, but its followers are claimed for review at once;
   * - `returned`: the call waits again, and keeps its age;
   * - `interrupted`: as `returned`, and it counts as a return.
   */
  readonly outcome: 'ended' | 'answered' | 'returned' | 'interrupted'
  /** The new place of a returned call. */
  readonly place?: CallPlace
}

/** One step of a worker on one queue. The parts are applied atomically: releases, ends, entries, and then claims. */
export interface LineExchange {
  readonly queue: string
  /** Unique. The holders of the new claims are derived from it. */
  readonly token: string
  /** The `max` or the interval in milliseconds of each rule. Other rules are not enforced. */
  readonly rules: Readonly<Record<string, number>>
  readonly leaseMs: number
  /** Frees leases, and gives back a turn that was not used unless a later one has been taken. */
  readonly releases: readonly { readonly key: string; readonly holder: string }[]
  readonly ends: readonly ClaimEnd[]
  readonly entries: readonly LineEntry[]
  /** The most calls to claim to run. */
  readonly slots: number
  /** The most calls to claim for review. */
  readonly reviews: number
}

/**
 * A call in the hands of one worker. It returns to its place after `leaseMs`, unless the holder has a lease on the key
 * `claim:HOLDER` by then.
 */
export interface LineClaim {
  readonly id: string
  /** Also holds the leases and the turn of the line. */
  readonly holder: string
  /** The line that the call may run under; '' for a review. */
  readonly line: string
  readonly group: string
  readonly note: string
  readonly generation: number
  readonly returns: number
  /** Null for an entry of this exchange that has no group and starts at once. It was not stored, and needs no end. */
  readonly message: string | null
  /** The time until its turn. */
  readonly startInMs: number
}

export interface LineAnswer {
  /** The store's clock, in epoch milliseconds. */
  readonly now: number
  readonly claims: readonly LineClaim[]
  /** The positions of the entries that the store has no room for. Only new entries with `hasCopy` can be refused. */
  readonly refused?: readonly number[]
  /** The number of the queue's calls that are stored and not claimed. */
  readonly waiting: number
  /** When a call may be able to start, if nothing else happens. */
  readonly readyInMs: number | null
  /** When a review is due, or a claim may expire. */
  readonly reviewInMs: number | null
}

export interface LinedCall extends Pick<LineEntry, 'line' | 'note' | 'message'> {
  readonly queue: string
  /** A worker has claimed it to run it. A claim for review does not count. */
  readonly isClaimed: boolean
}

export interface CopyCheck {
  readonly id: string
  /** `now` of the exchange that stored the call. */
  readonly storedAt: number
}

export type CopyState = 'stored' | 'ended' | 'lost'

/** The numbers that all stores of lines share. */
export const lineTiming = {
  /** A turn this near is granted, so that the time of asking does not lower the rate. */
  nearTurnMs: 5,
  /** A queue leaves a shared limit to another queue that has waited this long… */
  sliceMs: 1_000,
  /** …and gives that queue's workers this long to take it. */
  yieldMs: 300,
  /** A change of the rules wakes all lines of a queue, at most this often. */
  rulesMs: 500,
  /** A server looks at a full key again after this time, because a lease can be freed outside of an exchange. */
  recheckMs: 1_000,
  /** The most lines that one exchange looks at, and the most followers that it releases for each answer. */
  steps: 1_000,
  /** When a function gives a call another value at its turn, this many calls behind it are reviewed, to follow it. */
  revalued: 100,
  /** One answer's messages stay near this size. */
  bytes: 4_194_304,
} as const

/**
 * The calls that wait for limits. A line's calls start by priority and then age, and lines take turns. A line that cannot
 * start waits at the gate of the key that stops it, and costs nothing until that key has room.
 */
export interface TaskLineStore extends TaskLimitStore {
  exchangeCalls(exchange: LineExchange): Promise<LineAnswer>
  /** Has the waiting calls whose ids begin with these prefixes claimed for review at once. Resolves with their number. */
  wakeCalls(prefixes: readonly string[]): Promise<number>
  /** Reads up to 20 of the calls whose ids begin with the prefix. */
  readCalls?(prefix: string): Promise<readonly LinedCall[]>
  /** Deletes the queue's calls that are not claimed, and resolves with their number. */
  purgeCalls(queue: string): Promise<number>
  countCalls(queue: string): Promise<number>
  /** Starts no call that needs this key for a while. It never shortens an earlier hold. */
  holdKey?(hold: { readonly key: string; readonly holdMs: number }): Promise<void>
  /** Absent in a store that never loses a confirmed write. Repairs what an eviction has left of a stored call. */
  checkCopies?(checks: readonly CopyCheck[]): Promise<readonly CopyState[]>
  /** Reports every change, and resolves with the removal of the listener. Without it, workers poll. */
  watchCalls?(listener: () => void): Promise<() => void>
}
