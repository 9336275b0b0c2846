import {
  AppError,
  type AccountStore,
  type JsonObject,
  type NewUser,
  type Page,
  type Role,
  type UserRecord,
} from '@celeriac/core'
import type { Caller, Origin } from '../http/caller.ts'
import type { AuditTrail } from './audit-trail.ts'
import type { PasswordHasher } from './password-hasher.ts'
import type { TokenCache } from './token-cache.ts'

export interface UsersDeps {
  readonly store: Pick<AccountStore, 'createUser' | 'findUser' | 'listUsers' | 'updateUser'>
  readonly newId: () => string
  readonly hasher: PasswordHasher
  readonly cache: TokenCache
  readonly audit: AuditTrail
}

type UserDraft = Pick<NewUser, 'username' | 'email' | 'role'> & { readonly password: string }

export interface UserEdit {
  readonly email?: string | null | undefined
  readonly role?: Role | undefined
  readonly disabled?: boolean | undefined
  readonly password?: string | undefined
}

/** Lists, creates and edits users. */
export class Users {
  readonly #deps: UsersDeps

  constructor(deps: UsersDeps) {
    this.#deps = deps
  }

  list(page: { readonly limit: number; readonly cursor?: string }): Promise<Page<UserRecord>> {
    return this.#deps.store.listUsers(page)
  }

  /** Throws CONFLICT_USER_EXISTS. */
  async create(given: UserDraft, caller: Caller, origin: Origin): Promise<UserRecord> {
    const user = await this.add(given)
    const details = { role: user.role }
    await this.#deps.audit.record({
      caller,
      ...origin,
      action: 'user.create',
      target: user.username,
      details,
    })
    return user
  }

  /** Throws NOT_FOUND_USER, and AUTH_FORBIDDEN for anything but disabling or enabling an SSO user. */
  async update(idOrName: string, edit: UserEdit, caller: Caller, origin: Origin): Promise<UserRecord> {
    const known = await this.#deps.store.findUser(idOrName)
    if (known === null) throw userNotFound(idOrName)
    const { email, role, disabled, password } = edit
    if (known.user.isSso && [email, role, password].some((value) => value !== undefined))
      throw new AppError(
        'AUTH_FORBIDDEN',
        `${known.user.username} uses single sign-on; change the role, e-mail or password at the identity provider, or disable the user`,
      )
    const user = await this.#deps.store.updateUser({
      id: known.user.id,
      ...(email === undefined ? {} : { email }),
      ...(role === undefined ? {} : { role }),
      ...(disabled === undefined ? {} : { isDisabled: disabled }),
      ...(password === undefined ? {} : { passwordHash: await this.#deps.hasher.hash(password) }),
    })
    this.#deps.cache.forgetUser(known.user.id)
    if (user === null) throw userNotFound(idOrName)
    const details: JsonObject = {
      ...(email === undefined ? {} : { email: 'changed' }),
      ...(role === undefined ? {} : { role_before: known.user.role, role }),
      ...(disabled === undefined ? {} : { disabled }),
      ...(password === undefined ? {} : { password: 'changed' }),
    }
    await this.#deps.audit.record({
      caller,
      ...origin,
      action: 'user.update',
      target: user.username,
      details,
    })
    return user
  }

  /** Stores a user without an audit entry. Throws CONFLICT_USER_EXISTS. */
  async add({ password, ...user }: UserDraft): Promise<UserRecord> {
    const { store, newId } = this.#deps
    return store.createUser({
      id: newId(),
      username: user.username,
      email: user.email,
      role: user.role,
      passwordHash: await this.#deps.hasher.hash(password),
    })
  }
}

const userNotFound = (idOrName: string): AppError =>
  new AppError('NOT_FOUND_USER', 'there is no such user', { details: { user: idOrName } })
