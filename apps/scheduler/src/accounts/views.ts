import type { AuditEntryView, CallerView, LoginView, TokenView, UserView } from '@celeriac/contracts'
import { usableScopes, type AuditEntry, type TokenRecord, type UserRecord } from '@celeriac/core'
import { isoOf, isoOrNull } from '@celeriac/runtime'
import type { Login } from './accounts.ts'
import type { Caller } from '../http/caller.ts'
import type { Teams } from './teams.ts'

export const userView = (user: UserRecord): UserView => ({
  id: user.id,
  username: user.username,
  email: user.email,
  role: user.role,
  disabled: user.isDisabled,
  ...(user.isSso && { sso: true }),
  created_at: isoOf(user.createdAt),
})

export const loginView = ({ token, expiresAt, user }: Login): LoginView => ({
  token,
  token_type: 'bearer',
  expires_at: isoOf(expiresAt),
  user: userView(user),
})

export const tokenView = (token: TokenRecord): TokenView => ({
  id: token.id,
  user_id: token.userId,
  kind: token.kind,
  name: token.name,
  prefix: token.prefix,
  role: token.role,
  scopes: [...token.scopes],
  ...(token.models && { models: [...token.models] }),
  ...(token.team !== undefined && { team: token.team }),
  created_at: isoOf(token.createdAt),
  expires_at: isoOrNull(token.expiresAt),
  last_used_at: isoOrNull(token.lastUsedAt),
  revoked_at: isoOrNull(token.revokedAt),
})

export const callerView = (caller: Caller, teams: Teams): CallerView => ({
  kind: caller.kind,
  user: caller.user && userView(caller.user),
  role: caller.role,
  scopes: usableScopes(caller),
  token: caller.token && tokenView(caller.token),
  ...(teams.areSeveral && { teams: teams.listReadable(caller) }),
})

export const auditView = ({ actor, ...entry }: AuditEntry): AuditEntryView => ({
  id: entry.id,
  at: isoOf(entry.at),
  actor: {
    kind: actor.kind,
    user_id: actor.userId,
    token_id: actor.tokenId,
    name: actor.name,
  },
  action: entry.action,
  outcome: entry.outcome,
  target: entry.target,
  ...(entry.team !== undefined && { team: entry.team }),
  address: entry.address,
  details: { ...entry.details },
})
