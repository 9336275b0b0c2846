import {
  AppError,
  defaultTeam,
  roleInInstallation,
  type AccountStore,
  type UsableToken,
} from '@celeriac/core'
import type { Logger } from '@celeriac/runtime'
import { timingSafeEqual } from 'node:crypto'
import { configuredAdmin, roleOf, type Caller } from '../http/caller.ts'
import type { AccountMetrics } from './metrics.ts'
import { defaultSsoTokenDays } from './sso/settings.ts'
import type { TokenCache } from './token-cache.ts'
import { digestOf, isTokenText } from './token-text.ts'

export interface AuthenticatorDeps {
  readonly store: Pick<AccountStore, 'findToken' | 'touchToken'>
  readonly cache: TokenCache
  readonly logger: Logger
  /** The configured admin token; only its digest is kept. */
  readonly token: string
  /** How long an SSO user's tokens work after that user's last sign-in. */
  readonly ssoTokenMs?: number
  readonly metrics?: AccountMetrics
}

const suspended = 'the token is suspended until its owner signs in again through single sign-on'

/**
 * Finds out who sends a request. The configured admin token is looked at first and needs no database: an outage locks
 * nobody out who has it, and lets nobody else in but for the few seconds that tokens are believed.
 */
export class Authenticator {
  readonly #deps: Omit<AuthenticatorDeps, 'token'>
  readonly #configured: Buffer
  /** Reused, because allocating a buffer takes as long as hashing a token. */
  readonly #given = Buffer.alloc(32)

  constructor({ token, ...deps }: AuthenticatorDeps) {
    this.#deps = deps
    this.#configured = Buffer.from(digestOf(token), 'hex')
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

  /** Who that is, as far as it is known without the database; null says nothing: `callerOf` knows. */
  knownCaller(authorization: string | undefined): Caller | null {
    const given = tokenIn(authorization)
    if (given === undefined) return null
    const digest = digestOf(given)
    if (this.#isConfigured(digest)) return configuredAdmin
    return isTokenText(given) ? this.#deps.cache.find(digest) : null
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
    const { cache, store, ssoTokenMs = defaultSsoTokenDays * 86_400_000 } = this.#deps
    const known = cache.find(digest)
    if (known !== null) return known
    const { generation } = cache
    const usable = await store.findToken(digest)
    if (usable === null) return null
    // Only a sign-in shows that the owner still belongs to a group with access.
    if (usable.ssoAgeMs !== null && usable.ssoAgeMs >= ssoTokenMs) throw this.#refusal('invalid', suspended)
    const caller = callerOfToken(usable)
    cache.keep(digest, caller, usable.remainingMs, generation)
    if (usable.isTouchDue) this.#touch(usable.token.id)
    return caller
  }

  /** Nobody waits for it, and it may fail. */
  #touch(id: string): void {
    const { store, logger } = this.#deps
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
