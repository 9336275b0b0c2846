import {
  AppError,
  defaultTeam,
  roleInInstallation,
  type AccountStore,
  type Clock,
  type Instant,
  type UsableToken,
} from '@celeriac/core'
import { Loop, type Logger, type Service } from '@celeriac/runtime'
import { timingSafeEqual } from 'node:crypto'
import { configuredAdmin, roleOf, type Caller } from '../http/caller.ts'
import type { AccountMetrics } from './metrics.ts'
import { defaultSsoTokenDays } from './sso/settings.ts'
import { mostTokens, type CachedToken, type TokenCache } from './token-cache.ts'
import { digestOf, isTokenText } from './token-text.ts'

export interface AuthenticatorDeps {
  readonly store: Pick<AccountStore, 'findToken' | 'touchToken' | 'listUsableTokens'>
  readonly clock: Clock
  readonly cache: TokenCache
  readonly logger: Logger
  /** The configured admin token; only its digest is kept. */
  readonly token: string
  /** How long an SSO user's tokens work after that user's last sign-in. */
  readonly ssoTokenMs?: number
  readonly metrics?: AccountMetrics
}

/** It is well below `believedMs`, so that a revocation also stops predictions within that time. */
const listEveryMs = 2_000
/** This often, expiries are taken from the database's clock again, and uses are noted again. */
const renewMs = 60_000

const suspended = 'the token is suspended until its owner signs in again through single sign-on'

/**
 * Finds out who sends a request. The configured admin token is looked at first and needs no database: an outage locks
 * nobody out who has it. The other tokens are read ahead, so that they can predict and scrape during an outage, even on
 * a scheduler that they have never called.
 */
export class Authenticator implements Service {
  readonly name = 'tokens'
  readonly #deps: Omit<AuthenticatorDeps, 'token'>
  readonly #configured: Buffer
  /** Reused, because allocating a buffer takes as long as hashing a token. */
  readonly #given = Buffer.alloc(32)
  readonly #loop = new Loop()
  readonly #touched = new Set<string>()
  #fingerprint: string | null = null
  #renewedAt: Instant = -Infinity

  constructor({ token, ...deps }: AuthenticatorDeps) {
    this.#deps = deps
    this.#configured = Buffer.from(digestOf(token), 'hex')
  }

  async start(): Promise<void> {
    await this.#readList()
    this.#loop.start(this.#deps.clock, listEveryMs, () => this.#readList().then(() => listEveryMs))
  }

  /** Does not wait for a reading that hangs. */
  async stop(): Promise<void> {
    void this.#loop.stop()
  }

  /**
   * Throws AUTH_TOKEN_MISSING, AUTH_TOKEN_INVALID. `Token` is what the articles' clients say for `Bearer`. Digests are
   * compared, so answers do not tell how near a guess was.
   */
  async callerOf(authorization: string | undefined): Promise<Caller> {
    const given = tokenIn(authorization)
    if (given === undefined) throw this.#refusal('missing')
    const digest = digestOf(given)
    if (this.#isConfigured(digest)) return configuredAdmin
    const caller = isTokenText(given) ? await this.#find(digest) : null
    if (caller === null) throw this.#refusal('invalid')
    return caller
  }

  /**
   * Finds a recently valid token without waiting for the database. Only predictions and scrapes may rely on this.
   * Null says nothing: `callerOf` knows.
   */
  recentCaller(authorization: string | undefined): Caller | null {
    const given = tokenIn(authorization)
    if (given === undefined) return null
    const digest = digestOf(given)
    if (this.#isConfigured(digest)) return configuredAdmin
    const { cache } = this.#deps
    const caller = cache.findRecent(digest) ?? cache.find(digest)
    if (caller?.token && !this.#touched.has(caller.token.id)) this.#touch(caller.token.id)
    return caller
  }

  #isConfigured(digest: string): boolean {
    this.#given.write(digest, 'hex')
    return timingSafeEqual(this.#given, this.#configured)
  }

  #refusal(reason: 'missing' | 'invalid', message = 'the bearer token is not known'): AppError {
    this.#deps.metrics?.refusedTokens.inc({ reason })
    return reason === 'missing'
      ? new AppError('AUTH_TOKEN_MISSING', 'a bearer token is required')
      : new AppError('AUTH_TOKEN_INVALID', message)
  }

  async #find(digest: string): Promise<Caller | null> {
    const { cache, store } = this.#deps
    const known = cache.find(digest)
    if (known !== null) return known
    return cache.lookUp(digest, async (now) => {
      const usable = await store.findToken(digest)
      if (usable === null) return null
      if (this.#untilSuspendedMs(usable) <= 0) throw this.#refusal('invalid', suspended)
      if (usable.isTouchDue) this.#touch(usable.token.id)
      return this.#toCached(usable, now)
    })
  }

  async #readList(): Promise<void> {
    const { cache, store, logger } = this.#deps
    await cache
      .updateList(async (now) => {
        const isDue = now - this.#renewedAt >= renewMs
        const unless = cache.isListWhole && !isDue ? this.#fingerprint : null
        const { fingerprint, tokens } = await store.listUsableTokens({ limit: mostTokens, unless })
        this.#fingerprint = fingerprint
        if (isDue) {
          this.#renewedAt = now
          this.#touched.clear()
        }
        return tokens && new Map(tokens.map((usable) => [usable.digest, this.#toCached(usable, now)]))
      })
      .catch((err: unknown) => logger.debug({ err }, 'tokens not read'))
  }

  #toCached(usable: UsableToken, now: Instant): CachedToken {
    const leftMs = Math.min(usable.remainingMs ?? Infinity, this.#untilSuspendedMs(usable))
    return { caller: callerOfToken(usable), expiresAt: now + leftMs }
  }

  /** Only a sign-in shows that the owner still belongs to a group with access. */
  #untilSuspendedMs({ ssoAgeMs }: UsableToken): number {
    const { ssoTokenMs = defaultSsoTokenDays * 86_400_000 } = this.#deps
    return ssoAgeMs === null ? Infinity : ssoTokenMs - ssoAgeMs
  }

  /** Nobody waits for it, and it may fail. */
  #touch(id: string): void {
    const { store, logger } = this.#deps
    this.#touched.add(id)
    store
      .touchToken(id)
      .catch((err: unknown) => logger.debug({ err }, 'the last use of a token was not noted'))
  }
}

const tokenIn = (authorization = ''): string | undefined =>
  /^(?:Bearer|Token) +(\S+)$/i.exec(authorization)?.[1]

function callerOfToken({ token, user, credentialVersion, memberships = [] }: UsableToken): Caller {
  const known = { token, user, memberships }
  const teams = token.team === undefined ? memberships.map(({ team }) => team) : [token.team]
  const role = roleInInstallation(
    roleOf(known, defaultTeam),
    teams.map((team) => ({ team, role: roleOf(known, team) })),
  )
  return { ...known, kind: token.kind, credentialVersion, role, scopes: token.scopes }
}
