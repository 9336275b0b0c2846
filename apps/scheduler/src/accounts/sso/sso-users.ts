import {
  AppError,
  isAppError,
  type AccountStore,
  type Role,
  type UserSecret,
  type TeamStore,
} from '@celeriac/core'
import type { Origin } from '../../http/caller.ts'
import type { AuditTrail } from '../audit-trail.ts'
import type { PasswordHasher } from '../password-hasher.ts'
import type { TokenCache } from '../token-cache.ts'
import type { Identity } from './oidc-provider.ts'

export interface SsoUsersDeps {
  readonly store: Pick<AccountStore, 'createUser' | 'recordSsoLogin' | 'revokeSessions'> &
    Pick<TeamStore, 'setSsoTeams'>
  readonly newId: () => string
  readonly hasher: Pick<PasswordHasher, 'decoy'>
  readonly cache: TokenCache
  readonly audit: AuditTrail
}

/** Keeps the accounts of SSO users in step with the identity provider. */
export class SsoUsers {
  readonly #deps: SsoUsersDeps

  constructor(deps: SsoUsersDeps) {
    this.#deps = deps
  }

  /** Creates or updates the account of a person who has just signed in. Throws AUTH_FORBIDDEN. */
  async admit(identity: Identity, origin: Origin): Promise<UserSecret> {
    const { store, cache } = this.#deps
    const known = await store.recordSsoLogin(identity, identity.role === null ? null : identity)
    if (identity.role === null && known !== null) await store.revokeSessions(known.user.id)
    if (known !== null) cache.forgetUser(known.user.id)
    if (identity.role === null)
      return this.#refuse(known?.user.username ?? identity.username, identity.refusal, origin)
    const account = known ?? (await this.#create(identity, origin))
    await store.setSsoTeams(account.user.id, identity.teams ?? [])
    cache.forgetUser(account.user.id)
    if (account.user.isDisabled)
      return this.#refuse(
        account.user.username,
        'your account is disabled; ask an admin to enable it',
        origin,
      )
    return account
  }

  /** A name that is taken belongs to someone else, so the new account gets a suffix. */
  async #create(identity: Identity & { readonly role: Role }, origin: Origin): Promise<UserSecret> {
    const { store, newId, hasher, audit } = this.#deps
    const { issuer, subject, email, role } = identity
    const id = newId()
    for (const username of [identity.username, `${identity.username}-${id.slice(-6)}`]) {
      try {
        // Schedulers of the previous release expect every user to have a readable hash.
        const sso = { issuer, subject }
        await store.createUser({ id, username, email, role, passwordHash: hasher.decoy, sso })
        const details = { role, ...sso }
        await audit.record({ caller: null, ...origin, action: 'auth.register', target: username, details })
      } catch (error) {
        if (!isAppError(error) || error.code !== 'CONFLICT_USER_EXISTS') throw error
      }
      // This also finds the account if a concurrent first sign-in created it.
      const created = await store.recordSsoLogin(identity, identity)
      if (created !== null) return created
    }
    return this.#refuse(identity.username, 'no free name was found for your account; sign in again', origin)
  }

  async #refuse(target: string, reason: string, origin: Origin): Promise<never> {
    const fact = { caller: null, ...origin, action: 'auth.login', outcome: 'failed', target } as const
    await this.#deps.audit.record({ ...fact, details: { method: 'sso', reason } })
    throw new AppError('AUTH_FORBIDDEN', reason)
  }
}
