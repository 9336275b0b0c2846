import type { Clock, Instant } from '@celeriac/core'
import { RecentMap } from '@celeriac/runtime'
import type { Caller } from '../http/caller.ts'

/**
 * How long a token is believed without asking the database: what another scheduler has ended is refused here after this
 * time at the latest. What this one ends, at once.
 */
export const believedMs = 5_000
/** How long a token may predict and scrape after the database last confirmed it. */
export const graceMs = 3_600_000
export const mostTokens = 10_000

export interface CachedToken {
  readonly caller: Caller
  readonly expiresAt: Instant
}

/** A query in flight. Its answer may predate the changes that this scheduler makes meanwhile. */
interface Reading {
  readonly startedAt: Instant
  readonly changes: ((caller: Caller) => boolean)[]
}

/** Callers by the digest of their tokens: those that were looked up, and the latest list of all usable ones. */
export class TokenCache {
  readonly #clock: Clock
  readonly #lookedUp = new RecentMap<string, CachedToken & { readonly at: Instant }>(mostTokens)
  readonly #readings = new Set<Reading>()
  #listed = new Map<string, CachedToken>()
  #listedAt: Instant | null = null
  #isListWhole = false

  constructor(clock: Clock) {
    this.#clock = clock
  }

  /** False once a token was dropped from the list, which must then be read in full. */
  get isListWhole(): boolean {
    return this.#isListWhole
  }

  find(digest: string): Caller | null {
    const found = this.#lookedUp.get(digest)
    return found !== undefined && this.#isValid(found, found.at, believedMs) ? found.caller : null
  }

  /** Answers from the latest that the database has said about the token, for up to `graceMs`. */
  findRecent(digest: string): Caller | null {
    if (this.#listedAt === null) return null
    const single = this.#lookedUp.get(digest)
    const isNewer = single !== undefined && single.at >= this.#listedAt
    const found = isNewer ? single : this.#listed.get(digest)
    const at = isNewer ? single.at : this.#listedAt
    return found !== undefined && this.#isValid(found, at, graceMs) ? found.caller : null
  }

  /** Runs the query for one token, and keeps its answer. */
  lookUp(digest: string, query: (now: Instant) => Promise<CachedToken | null>): Promise<Caller | null> {
    return this.#read(async ({ startedAt, changes }) => {
      const found = await query(startedAt)
      if (found === null) {
        const id = (this.#lookedUp.get(digest) ?? this.#listed.get(digest))?.caller.token?.id
        if (id !== undefined) this.forgetToken(id)
        return null
      }
      if (!changes.some((isChanged) => isChanged(found.caller)))
        this.#lookedUp.set(digest, { ...found, at: startedAt })
      return found.caller
    })
  }

  /** Runs the query for all tokens, which returns null if the list is unchanged. */
  updateList(query: (now: Instant) => Promise<Map<string, CachedToken> | null>): Promise<void> {
    return this.#read(async ({ startedAt, changes }) => {
      const listed = await query(startedAt)
      this.#listedAt = startedAt
      if (listed === null) return
      for (const digest of this.#listed.keys()) if (!listed.has(digest)) this.#lookedUp.delete(digest)
      for (const isChanged of changes) deleteWhere(listed, isChanged)
      this.#listed = listed
      this.#isListWhole = changes.length === 0
    })
  }

  forgetToken(id: string): void {
    this.#forget(({ token }) => token?.id === id)
  }

  forgetUser(id: string): void {
    this.#forget(({ user }) => user?.id === id)
  }

  clear(): void {
    this.#forget(() => true)
  }

  #forget(isChanged: (caller: Caller) => boolean): void {
    deleteWhere(this.#lookedUp, isChanged)
    deleteWhere(this.#listed, isChanged)
    for (const { changes } of this.#readings) changes.push(isChanged)
    this.#isListWhole = false
  }

  #read<T>(work: (reading: Reading) => Promise<T>): Promise<T> {
    const reading = { startedAt: this.#clock.now(), changes: [] }
    this.#readings.add(reading)
    return work(reading).finally(() => this.#readings.delete(reading))
  }

  #isValid({ expiresAt }: CachedToken, confirmedAt: Instant, limitMs: number): boolean {
    const now = this.#clock.now()
    // A clock that was set back must not lengthen what was granted.
    return now >= confirmedAt && now < Math.min(confirmedAt + limitMs, expiresAt)
  }
}

function deleteWhere(tokens: Map<string, CachedToken>, matches: (caller: Caller) => boolean): void {
  for (const [digest, { caller }] of tokens) if (matches(caller)) tokens.delete(digest)
}
