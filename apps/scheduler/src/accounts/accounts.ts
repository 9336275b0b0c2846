import { usernameSchema, type SsoResponse } from '@celeriac/contracts'
import {
  AppError,
  isAppError,
  tokenScopes,
  type AccountStore,
  type Clock,
  type Role,
  type UserRecord,
  type UserSecret,
  type TeamStore,
} from '@celeriac/core'
import type { Logger } from '@celeriac/runtime'
import { AuditTrail, type AuditFact } from './audit-trail.ts'
import { Authenticator } from './authenticator.ts'
import { ownerOf, type Caller, type Origin } from '../http/caller.ts'
import { LoginThrottle } from './login-throttle.ts'
import type { AccountMetrics } from './metrics.ts'
import { PasswordHasher } from './password-hasher.ts'
import { TokenCache } from './token-cache.ts'
import { Sessions } from './sessions.ts'
import type { IdentityProvider } from './sso/oidc-provider.ts'
import { SsoUsers } from './sso/sso-users.ts'
import { newToken } from './token-text.ts'
import { Tokens } from './tokens.ts'
import { Users } from './users.ts'
import { Teams } from './teams.ts'

export interface AccountsDeps {
  readonly store: AccountStore & TeamStore
  readonly clock: Clock
  readonly newId: () => string
  readonly logger: Logger
  /** The configured admin token. */
  readonly token: string
  /** Whether anybody may make an account. */
  readonly isRegistrationOpen: boolean
  /** Role of those who register themselves. Default: viewer. */
  readonly registeredRole?: Role
  /** Default: true. */
  readonly isPasswordLoginOn?: boolean
  /** Without it, single sign-on is off. */
  readonly identityProvider?: IdentityProvider | undefined
  /** How long an SSO user's tokens work after that user's last sign-in. */
  readonly ssoTokenMs?: number
  /** For tests: a hasher that costs less. */
  readonly hasher?: PasswordHasher
  /** Left out: nothing is counted. */
  readonly metrics?: AccountMetrics
}

export interface Credentials {
  readonly username: string
  readonly password: string
}

export interface Login {
  /** The token; nobody can be told it again. */
  readonly token: string
  readonly expiresAt: number
  readonly user: UserRecord
}

type Checked =
  | ({ readonly isRight: true } & UserSecret)
  | { readonly isRight: false; readonly user: UserRecord | null }

/** A login ends after this time. */
export const sessionMs = 12 * 3_600_000

/** Users, their logins and tokens, and the audit log. Every interface of the platform stands on this one service. */
export class Accounts {
  readonly #deps: AccountsDeps
  readonly #hasher: PasswordHasher
  readonly #throttle: LoginThrottle
  readonly #cache: TokenCache
  readonly #ssoUsers: SsoUsers
  readonly audit: AuditTrail
  readonly authenticator: Authenticator
  readonly tokens: Tokens
  readonly sessions: Sessions
  readonly users: Users
  readonly teams: Teams

  constructor(deps: AccountsDeps) {
    this.#deps = deps
    this.#hasher = deps.hasher ?? new PasswordHasher()
    this.#throttle = new LoginThrottle(deps.clock)
    this.#cache = new TokenCache(deps.clock)
    this.audit = new AuditTrail(deps)
    this.authenticator = new Authenticator({ ...deps, cache: this.#cache })
    this.tokens = new Tokens({ ...deps, cache: this.#cache, audit: this.audit })
    const userDeps = { ...deps, hasher: this.#hasher, cache: this.#cache, audit: this.audit }
    this.users = new Users(userDeps)
    this.teams = new Teams(userDeps)
    this.#ssoUsers = new SsoUsers(userDeps)
    this.sessions = new Sessions({
      ...deps,
      authenticator: this.authenticator,
      audit: this.audit,
      lifetimeMs: sessionMs,
    })
  }

  get isRegistrationOpen(): boolean {
    return this.#deps.isRegistrationOpen
  }

  get isPasswordLoginOn(): boolean {
    return this.#deps.isPasswordLoginOn ?? true
  }

  get isSsoOn(): boolean {
    return this.#deps.identityProvider !== undefined
  }

  /** Throws AUTH_FORBIDDEN where registration is closed, AUTH_THROTTLED, CONFLICT_USER_EXISTS. */
  async register(
    given: Credentials & { readonly email: string | null },
    origin: Origin,
  ): Promise<UserRecord> {
    if (!this.#deps.isRegistrationOpen)
      throw new AppError('AUTH_FORBIDDEN', 'registration is closed; ask an admin for an account')
    // Each costs a hash, and tells whether a name is taken: an address makes a few, then slowly more.
    this.#throttle.begin(null, origin.address)
    const user = await this.users.add({ ...given, role: this.#deps.registeredRole ?? 'viewer' })
    await this.#record({ caller: null, ...origin, action: 'auth.register', target: user.username })
    return user
  }

  /**
   * Throws AUTH_CREDENTIALS, the same and after the same time for an unknown name, a wrong password and a disabled user;
   * AUTH_THROTTLED; AUTH_FORBIDDEN if password login is off.
   */
  async login({ username, password }: Credentials, origin: Origin): Promise<Login> {
    if (!this.isPasswordLoginOn)
      throw new AppError(
        'AUTH_FORBIDDEN',
        `password login is turned off; use ${this.isSsoOn ? 'single sign-on (celeriac login --sso)' : 'a token'}`,
      )
    const found = await this.#check({ username, password }, origin)
    if (!found.isRight) return this.#refuse(found.user, origin)
    const { user, credentialVersion, passwordHash } = found
    if (this.#hasher.isOutdated(passwordHash)) await this.#rehash(user.id, passwordHash, password)
    const login = await this.#newSession(user, credentialVersion)
    if (login === null) return this.#refuse(user, origin)
    this.#succeeded(username, origin)
    await this.#record({ caller: null, ...origin, action: 'auth.login', target: user.username })
    return login
  }

  /** Throws AUTH_FORBIDDEN if single sign-on is off, and the errors of the identity provider. */
  startSso(loopbackPort?: number): ReturnType<IdentityProvider['start']> {
    return this.#requireProvider().start(loopbackPort)
  }

  /** Throws like `startSso`; also AUTH_THROTTLED, and AUTH_FORBIDDEN for a user who has no role or is disabled. */
  async loginWithSso(response: SsoResponse, origin: Origin): Promise<Login> {
    const provider = this.#requireProvider()
    // Each attempt can cost a request to the provider.
    this.#throttle.begin(null, origin.address)
    try {
      const { user, credentialVersion } = await this.#ssoUsers.admit(await provider.finish(response), origin)
      const login = await this.#newSession(user, credentialVersion)
      if (login === null) throw new AppError('AUTH_FORBIDDEN', 'your account has just changed; sign in again')
      this.#succeeded(user.username, origin)
      const details = { method: 'sso', role: user.role }
      await this.#record({ caller: null, ...origin, action: 'auth.login', target: user.username, details })
      return login
    } catch (err) {
      if (isAppError(err) && err.retryable) this.#throttle.abandoned(null, origin.address)
      else this.#deps.logger.warn({ err, remote_address: origin.address }, 'single sign-on failed')
      this.#deps.metrics?.logins.inc({ outcome: 'failed' })
      throw err
    }
  }

  /**
   * Changes the password of the caller; gives how many other logins that has ended. The login of the caller and API tokens
   * stay. Throws AUTH_CREDENTIALS when `current` is not the password, and what `login` throws for too many tries: who has
   * found an open window could guess here else. AUTH_FORBIDDEN unless the caller has logged in.
   */
  async changePassword(
    given: { readonly current: string; readonly next: string },
    caller: Caller,
    origin: Origin,
  ): Promise<number> {
    const { kind, user, token } = caller
    if (kind !== 'session' || user === null || token === null)
      throw new AppError(
        'AUTH_FORBIDDEN',
        'changing a password requires a login; log in with the current password',
      )
    if (user.isSso) throw new AppError('AUTH_FORBIDDEN', 'change your password at your identity provider')
    const { username } = user
    const found = await this.#check({ username, password: given.current }, origin)
    const fact = { caller, ...origin, action: 'auth.password', target: username } as const
    if (!found.isRight) {
      this.#deps.metrics?.logins.inc({ outcome: 'failed' })
      await this.#record({ ...fact, outcome: 'failed' })
      throw new AppError('AUTH_CREDENTIALS', 'the current password is incorrect')
    }
    this.#succeeded(username, origin)
    const ended = await this.#deps.store.changePassword({
      id: user.id,
      credentialVersion: found.credentialVersion,
      passwordHash: await this.#hasher.hash(given.next),
      keptTokenId: token.id,
    })
    this.#cache.forgetUser(user.id)
    // Disabled, or another password, while this request was under way.
    if (ended === null) throw new AppError('AUTH_TOKEN_INVALID', 'the bearer token is no longer valid')
    await this.#record({ ...fact, details: { ended } })
    return ended
  }

  /** Registers somebody and logs in at once. Throws what `register` throws. */
  async registerAndLogin(
    given: Credentials & { readonly email: string | null },
    origin: Origin,
  ): Promise<Login> {
    const { id } = await this.register(given, origin)
    const made = await this.#deps.store.findUser(id)
    const login = made === null ? null : await this.#newSession(made.user, made.credentialVersion)
    return login ?? this.#refuse(made?.user ?? null, origin)
  }

  /** Another login of the same user. Throws AUTH_FORBIDDEN unless the caller has logged in: API tokens make no tokens. */
  async loginAgain(caller: Caller, origin: Origin): Promise<Login> {
    const { kind, user, credentialVersion } = caller
    if (kind !== 'session' || user === null || credentialVersion === null)
      throw new AppError('AUTH_FORBIDDEN', 'only a login can be renewed; log in with a password')
    const login = await this.#newSession(user, credentialVersion)
    // Disabled, or another password, while this request was under way.
    if (login === null) throw new AppError('AUTH_TOKEN_INVALID', 'the bearer token is no longer valid')
    await this.#record({ caller, ...origin, action: 'auth.login', target: user.username })
    return login
  }

  /** Ends the token of the caller; gives how many that were. The configured token is ended by the configuration alone. */
  async logout(caller: Caller, origin: Origin): Promise<number> {
    if (caller.token === null) return 0
    await this.#deps.store.revokeToken({ id: caller.token.id, ownedBy: ownerOf(caller) })
    this.#cache.forgetToken(caller.token.id)
    await this.#record({ caller, ...origin, action: 'auth.logout', target: caller.user?.username ?? null })
    return 1
  }

  /** Ends all logins of the caller's user; API tokens stay. */
  async logoutAll(caller: Caller, origin: Origin): Promise<number> {
    if (caller.user === null) return 0
    const ended = await this.#deps.store.revokeSessions(caller.user.id)
    this.#cache.forgetUser(caller.user.id)
    const { username } = caller.user
    await this.#record({
      caller,
      ...origin,
      action: 'auth.logout_all',
      target: username,
      details: { ended },
    })
    return ended
  }

  #requireProvider(): IdentityProvider {
    const { identityProvider } = this.#deps
    if (identityProvider !== undefined) return identityProvider
    throw new AppError(
      'AUTH_FORBIDDEN',
      'single sign-on is not set up on this server; log in with a password',
    )
  }

  /** Null: the user was disabled, or has another password, since the credentials were looked at. */
  async #newSession(user: UserRecord, credentialVersion: number): Promise<Login | null> {
    const { text, digest, prefix } = newToken('session')
    const token = await this.#deps.store.createToken({
      id: this.#deps.newId(),
      owner: { userId: user.id, credentialVersion },
      kind: 'session',
      name: 'login',
      prefix,
      digest,
      // The role of the user is what counts, as it is at each request.
      role: 'admin',
      scopes: tokenScopes,
      lifetimeMs: sessionMs,
    })
    if (token === null || token.expiresAt === null) return null
    return { token: text, expiresAt: token.expiresAt, user }
  }

  /** Takes as long for an unknown name as for a known one. Counts as a failed try until `#succeeded` is told. */
  async #check({ username, password }: Credentials, origin: Origin): Promise<Checked> {
    try {
      this.#throttle.begin(username, origin.address)
    } catch (error) {
      this.#deps.metrics?.logins.inc({ outcome: 'throttled' })
      throw error
    }
    try {
      // Ids find users too, and the database knows other capitals than JavaScript: each would be one more name to guess at,
      // with failures of its own.
      const secret = isUsername(username) ? await this.#deps.store.findUser(username) : null
      const isRight = await this.#hasher.verify(password, secret?.passwordHash ?? null)
      if (secret === null || !isRight || secret.user.isDisabled || secret.user.isSso)
        return { isRight: false, user: secret?.user ?? null }
      return { isRight: true, ...secret }
    } catch (error) {
      // Nothing was found out about the password: that is no failed try.
      this.#throttle.abandoned(username, origin.address)
      if (isAppError(error) && error.code === 'AUTH_THROTTLED')
        this.#deps.metrics?.logins.inc({ outcome: 'throttled' })
      throw error
    }
  }

  #succeeded(username: string, { address }: Origin): void {
    this.#throttle.succeeded(username, address)
    this.#deps.metrics?.logins.inc({ outcome: 'succeeded' })
  }

  /** An unknown name is not recorded: people type their password there. */
  async #refuse(known: UserRecord | null, origin: Origin): Promise<never> {
    const target = known?.username ?? null
    this.#deps.metrics?.logins.inc({ outcome: 'failed' })
    await this.#record({ caller: null, ...origin, action: 'auth.login', outcome: 'failed', target })
    throw new AppError('AUTH_CREDENTIALS', 'the name or password is incorrect')
  }

  /** The login goes on whatever becomes of it. */
  async #rehash(id: string, from: string, password: string): Promise<void> {
    try {
      await this.#deps.store.rehashPassword({ id, from, to: await this.#hasher.hash(password) })
    } catch (err) {
      this.#deps.logger.warn({ err }, 'a password could not be stored under its new hash')
    }
  }

  #record(fact: AuditFact): Promise<void> {
    return this.audit.record(fact)
  }
}

const isUsername = (text: string): boolean => usernameSchema.safeParse(text).success
