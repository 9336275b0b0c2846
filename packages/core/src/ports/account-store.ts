import type { Grant, Role } from '../access/access.ts'
import type { Instant, JsonObject } from '../encoding/json.ts'
import type { Page } from './page.ts'
import type { TeamRole } from '../access/teams.ts'

export interface UserRecord {
  readonly id: string
  readonly username: string
  readonly email: string | null
  readonly role: Role
  readonly isDisabled: boolean
  /** The user signs in through an identity provider, which decides the role. */
  readonly isSso: boolean
  readonly createdAt: Instant
}

/** What a login needs. Never leaves the service that checks passwords. */
export interface UserSecret {
  readonly user: UserRecord
  readonly passwordHash: string
  /** Counts what ends the tokens of the user: a new password, being disabled. */
  readonly credentialVersion: number
}

/** A person at an identity provider. Unlike names and e-mail addresses, this pair is never reassigned. */
export interface SsoSubject {
  readonly issuer: string
  readonly subject: string
}

export interface NewUser {
  readonly id: string
  readonly username: string
  readonly email: string | null
  readonly role: Role
  readonly passwordHash: string
  readonly sso?: SsoSubject
}

export interface UserChange {
  readonly id: string
  readonly email?: string | null
  readonly role?: Role
  /** True ends all tokens of the user. */
  readonly isDisabled?: boolean
  /** A new password ends all tokens of the user. */
  readonly passwordHash?: string
}

/** `session`: a login; `api`: made to be kept. */
export const tokenKinds = ['session', 'api'] as const
export type TokenKind = (typeof tokenKinds)[number]

export interface TokenRecord extends Grant {
  readonly id: string
  /** Null: made by the configured admin token; it belongs to nobody. */
  readonly userId: string | null
  readonly kind: TokenKind
  readonly name: string
  /** The beginning of the token, to tell it by. */
  readonly prefix: string
  /**
   * Present for a prediction token: the models that it may predict with. Such a token has no scopes, so code that does
   * not know this field allows it nothing.
   */
  readonly models?: readonly string[]
  /** The team of an API token, unless that is the default team. */
  readonly team?: string
  readonly createdAt: Instant
  readonly expiresAt: Instant | null
  /** To the minute, about. */
  readonly lastUsedAt: Instant | null
  readonly revokedAt: Instant | null
}

export interface NewToken extends Grant, Pick<TokenRecord, 'models' | 'team'> {
  readonly id: string
  /** With the credential version that was checked: nothing is made for a user whose password has changed since. */
  readonly owner: { readonly userId: string; readonly credentialVersion: number } | null
  readonly kind: TokenKind
  readonly name: string
  readonly prefix: string
  /** SHA-256 of the token, hexadecimal. */
  readonly digest: string
  /** Null: it does not expire. An SSO user's session counts from the last sign-in, so renewing it gains no time. */
  readonly lifetimeMs: number | null
}

/** A token that may be used now, and whose it is. */
export interface UsableToken {
  readonly token: TokenRecord
  readonly user: UserRecord | null
  readonly credentialVersion: number | null
  /** Present if the user is in other teams than the default one. */
  readonly memberships?: readonly TeamRole[]
  /** Until it expires. */
  readonly remainingMs: number | null
  /** Time since the identity provider last granted the owner a role. Null unless the owner is an SSO user. */
  readonly ssoAgeMs: number | null
  /** Its last use was noted long enough ago to be noted again. */
  readonly isTouchDue: boolean
}

/** `configured`: the admin token of the installation. */
export const actorKinds = ['configured', ...tokenKinds, 'anonymous'] as const
export type ActorKind = (typeof actorKinds)[number]

export interface NewAuditEntry {
  readonly id: string
  readonly actor: {
    readonly kind: ActorKind
    readonly userId: string | null
    readonly tokenId: string | null
    readonly name: string
  }
  readonly action: string
  readonly outcome: 'ok' | 'failed'
  readonly target: string | null
  readonly address: string | null
  readonly details: JsonObject
  /** The team whose object was changed, once there are several teams. */
  readonly team?: string | undefined
}

export interface AuditEntry extends NewAuditEntry {
  readonly at: Instant
}

interface PageQuery {
  readonly limit: number
  readonly cursor?: string
}

/** Users, their tokens, and who did what. The database's clock decides what has expired. */
export interface AccountStore {
  /** CONFLICT_USER_EXISTS: names are unique whatever the case of their letters, and so are SSO subjects. */
  createUser(user: NewUser): Promise<UserRecord>
  /** By id or name. */
  findUser(idOrName: string): Promise<UserSecret | null>
  /** By name. */
  listUsers(page: PageQuery): Promise<Page<UserRecord>>
  /** Null: there is no such user. */
  updateUser(change: UserChange): Promise<UserRecord | null>
  /**
   * Records a sign-in at the identity provider. A null grant records a refusal, which makes `ssoAgeMs` decades long.
   * Returns null if no user has this subject.
   */
  recordSsoLogin(
    subject: SsoSubject,
    grant: { readonly role: Role; readonly email: string | null } | null,
  ): Promise<UserSecret | null>
  /** The same password under another hash: only while the stored hash is still `from`. Ends no tokens. */
  rehashPassword(change: { readonly id: string; readonly from: string; readonly to: string }): Promise<void>
  /**
   * A new password of a user's own choice, which ends the other logins of the user: all but `keptTokenId`. API tokens stay.
   * Gives how many it ended; null where the credentials are not those that were checked, or the user is disabled.
   */
  changePassword(change: {
    readonly id: string
    readonly credentialVersion: number
    readonly passwordHash: string
    readonly keptTokenId: string
  }): Promise<number | null>

  /** Null: the owner is disabled, gone, or has other credentials by now; or there was a token of this id. */
  createToken(token: NewToken): Promise<TokenRecord | null>
  /** Null: not known, expired, revoked, or its owner is disabled. */
  findToken(digest: string): Promise<UsableToken | null>
  /** The usable tokens that were used or created last. `tokens` is null if their fingerprint equals `unless`. */
  listUsableTokens(query: { readonly limit: number; readonly unless: string | null }): Promise<{
    readonly fingerprint: string
    readonly tokens: readonly (UsableToken & { readonly digest: string })[] | null
  }>
  /** Notes that a token is in use. */
  touchToken(id: string): Promise<void>
  /** API tokens of an owner: the id of a user, null for those of nobody, `anyone` for all. Newest first. */
  listTokens(query: PageQuery & { readonly ownedBy: string | null }): Promise<Page<TokenRecord>>
  /** Null: there is no such token of this owner. Revoking twice changes nothing. */
  revokeToken(query: { readonly id: string; readonly ownedBy: string | null }): Promise<TokenRecord | null>
  /** Ends the logins of a user; gives how many. */
  revokeSessions(userId: string): Promise<number>
  /** Deletes tokens that ended longer ago, `limit` at most; gives how many. */
  deleteOldTokens(batch: { readonly olderThanMs: number; readonly limit: number }): Promise<number>

  appendAudit(entry: NewAuditEntry): Promise<void>
  /** Newest first. */
  listAudit(page: PageQuery): Promise<Page<AuditEntry>>
}
