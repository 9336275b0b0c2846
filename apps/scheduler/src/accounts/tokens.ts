import {
  AppError,
  isWithin,
  mayUse,
  defaultTeam,
  type AccountStore,
  type Grant,
  type Page,
  type Role,
  type TokenRecord,
  type TokenScope,
} from '@celeriac/core'
import type { AuditTrail } from './audit-trail.ts'
import { ownerOf, roleOf, type Caller, type Origin } from '../http/caller.ts'
import type { TokenCache } from './token-cache.ts'
import { newToken } from './token-text.ts'

export interface TokenWish {
  readonly name: string
  readonly team?: string | undefined
  readonly role?: Role | undefined
  readonly scopes?: readonly TokenScope[] | undefined
  /** Makes a prediction token, which has no scopes. */
  readonly models?: readonly string[] | undefined
  /** Null: it does not expire. */
  readonly lifetimeMs: number | null
}

export interface TokensDeps {
  readonly store: Pick<AccountStore, 'createToken' | 'listTokens' | 'revokeToken'>
  readonly newId: () => string
  readonly cache: TokenCache
  readonly audit: AuditTrail
}

const defaultScopes: readonly TokenScope[] = ['read', 'run']

/** API tokens: made by people for their programs. */
export class Tokens {
  readonly #deps: TokensDeps

  constructor(deps: TokensDeps) {
    this.#deps = deps
  }

  /**
   * Throws AUTH_FORBIDDEN when it would allow more than the caller may; and for API tokens, or one that was stolen could
   * outlive its revocation.
   */
  async create(
    wish: TokenWish,
    caller: Caller,
    origin: Origin,
  ): Promise<{ readonly secret: string; readonly token: TokenRecord }> {
    if (caller.kind === 'api')
      throw new AppError('AUTH_FORBIDDEN', 'an API token cannot create tokens; use a login')
    const { team = defaultTeam } = wish
    const own = { role: roleOf(caller, team), scopes: caller.scopes }
    const grant = { ...chooseGrant(wish, own), ...(team !== defaultTeam && { team }) }
    if (!isWithin(grant, own))
      throw new AppError('AUTH_FORBIDDEN', 'a token cannot have more permissions than its creator')
    const { text, digest, prefix } = newToken('api')
    const token = await this.#deps.store.createToken({
      id: this.#deps.newId(),
      owner:
        caller.user === null || caller.credentialVersion === null
          ? null
          : { userId: caller.user.id, credentialVersion: caller.credentialVersion },
      kind: 'api',
      name: wish.name,
      prefix,
      digest,
      ...grant,
      lifetimeMs: wish.lifetimeMs,
    })
    // Disabled, or another password, while this request was under way.
    if (token === null) throw new AppError('AUTH_TOKEN_INVALID', 'the bearer token is no longer valid')
    const details = { name: token.name, ...grant }
    await this.#deps.audit.record({ caller, ...origin, action: 'token.create', target: token.id, details })
    return { secret: text, token }
  }

  /** Those of the caller, or with `all` of everybody. Throws AUTH_FORBIDDEN. */
  async list(
    query: { readonly all: boolean; readonly limit: number; readonly cursor?: string },
    caller: Caller,
  ): Promise<Page<TokenRecord>> {
    const { all, ...page } = query
    requirePerson(caller)
    if (all && !mayAdminister(caller))
      throw new AppError('AUTH_FORBIDDEN', 'only admins can list the tokens of all users')
    return this.#deps.store.listTokens({ ...page, ownedBy: all ? 'anyone' : ownerOf(caller) })
  }

  /** Throws NOT_FOUND_TOKEN, also for tokens of others unless the caller is an admin. An API token may end itself. */
  async revoke(id: string, caller: Caller, origin: Origin): Promise<TokenRecord> {
    if (id !== caller.token?.id) requirePerson(caller)
    const ownedBy = mayAdminister(caller) ? 'anyone' : ownerOf(caller)
    const token = await this.#deps.store.revokeToken({ id, ownedBy })
    if (token === null) throw new AppError('NOT_FOUND_TOKEN', 'there is no such token', { details: { id } })
    this.#deps.cache.forgetToken(token.id)
    const details = { name: token.name, kind: token.kind }
    await this.#deps.audit.record({ caller, ...origin, action: 'token.revoke', target: id, details })
    return token
  }
}

function chooseGrant(
  { role, scopes, models }: TokenWish,
  caller: Grant,
): Grant & Pick<TokenRecord, 'models'> {
  if (models !== undefined) return { role: 'viewer', scopes: [], models: [...new Set(models)] }
  const wanted = scopes ?? defaultScopes.filter((scope) => caller.scopes.includes(scope))
  return { role: role ?? caller.role, scopes: [...new Set(wanted)] }
}

/** API tokens of one owner do not manage each other, unless they may administer. */
function requirePerson(caller: Caller): void {
  if (caller.kind === 'api' && !mayAdminister(caller))
    throw new AppError('AUTH_FORBIDDEN', 'an API token cannot manage tokens; use a login')
}

const mayAdminister = (caller: Caller): boolean => mayUse(caller, 'admin')
