import {
  defaultTeam,
  lowerRole,
  roleInTeam,
  type Grant,
  type NewAuditEntry,
  type TokenKind,
  type TokenRecord,
  type UserRecord,
  type TeamRole,
  type Role,
  mayUse,
} from '@celeriac/core'
import { tokenScopes } from '@celeriac/core'

/** Who sent a request, and what that one may do: the least of what the user, the token and its scopes allow. */
export interface Caller extends Grant {
  /** `configured`: the admin token of the installation, which needs no user. */
  readonly kind: 'configured' | TokenKind
  readonly user: UserRecord | null
  readonly credentialVersion: number | null
  readonly token: TokenRecord | null
  /** The user's roles in the teams other than the default one. */
  readonly memberships?: readonly TeamRole[]
}

/** Where a request comes from, for the throttle and the audit log. */
export interface Origin {
  readonly address: string
}

export const configuredAdmin: Caller = {
  kind: 'configured',
  role: 'admin',
  scopes: tokenScopes,
  user: null,
  credentialVersion: null,
  token: null,
}

/** An API token writes only for its own team, unless it may administer the installation. */
export function roleOf(
  { user, token, memberships = [] }: Pick<Caller, 'user' | 'token' | 'memberships'>,
  team: string,
): Role {
  const roleIn = (each: string): Role =>
    lowerRole(roleInTeam(user?.role ?? 'admin', memberships, each), token?.role ?? 'admin')
  if (token?.kind !== 'api' || team === (token.team ?? defaultTeam)) return roleIn(team)
  const mayAdminister =
    token.team === undefined && token.scopes.includes('admin') && roleIn(defaultTeam) === 'admin'
  return mayAdminister ? 'admin' : 'viewer'
}

/** An API token reads only its own team. One without a team that cannot write reads all teams of its owner. */
export function mayReadPrivateTeam(caller: Caller, team: string): boolean {
  const { user, token, memberships = [] } = caller
  const isMember = memberships.some((each) => each.team === team)
  const mayOwnerRead = isMember || (user?.role ?? 'admin') === 'admin'
  // A prediction token names its models, so its creator has shared them on purpose.
  if (token?.kind !== 'api' || token.models !== undefined || token.team === team) return mayOwnerRead
  if (token.team !== undefined) return false
  return mayUse(caller, 'admin') || (isMember && !mayUse(token, 'editor'))
}

/** Whose tokens a caller sees and ends: those of the user, or those of nobody. */
export const ownerOf = ({ user }: Caller): string | null => user?.id ?? null

export const actorOf = (caller: Caller | null): NewAuditEntry['actor'] => ({
  kind: caller?.kind ?? 'anonymous',
  userId: caller?.user?.id ?? null,
  tokenId: caller?.token?.id ?? null,
  name: nameOf(caller),
})

/** The name of the user, else of the token. */
export const nameOf = (caller: Caller | null): string =>
  caller === null
    ? 'anonymous'
    : (caller.user?.username ?? (caller.kind === 'configured' ? 'admin token' : (caller.token?.name ?? '')))
