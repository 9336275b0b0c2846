import { sql } from 'drizzle-orm'
import {
  boolean,
  check,
  index,
  integer,
  jsonb,
  pgTable,
  text,
  uniqueIndex,
  uuid,
  primaryKey,
} from 'drizzle-orm/pg-core'
import {
  roles,
  tokenKinds,
  type JsonObject,
  type Role,
  type TokenKind,
  type TokenScope,
} from '@celeriac/core'
import { instant, literals } from './columns.ts'
import { teams } from './teams.ts'

/** People. Names are ASCII, so that `lower` means the same in every database. */
export const users = pgTable(
  'users',
  {
    id: uuid('id').primaryKey(),
    username: text('username').notNull(),
    email: text('email'),
    passwordHash: text('password_hash').notNull(),
    role: text('role').$type<Role>().notNull(),
    isDisabled: boolean('is_disabled').notNull(),
    credentialVersion: integer('credential_version').notNull(),
    createdAt: instant('created_at').notNull(),
    ssoIssuer: text('sso_issuer'),
    ssoSubject: text('sso_subject'),
    /** When the identity provider last granted a role; 1970 after a refusal. Null for local users. */
    ssoGrantedAt: instant('sso_granted_at'),
  },
  (table) => [
    uniqueIndex('users_username_key').on(sql`lower(${table.username})`),
    uniqueIndex('users_sso_key').on(table.ssoIssuer, table.ssoSubject),
    check('users_role', sql`${table.role} in ${literals(roles)}`),
    check('users_username', sql`${table.username} ~ '^[A-Za-z0-9][A-Za-z0-9._@+-]{0,63}$'`),
  ],
)

/** Roles in the teams other than the default one, where `users.role` applies. */
export const teamMembers = pgTable(
  'team_members',
  {
    userId: uuid('user_id')
      .notNull()
      .references(() => users.id, { onDelete: 'cascade' }),
    team: text('team')
      .notNull()
      .references(() => teams.name, { onDelete: 'cascade' }),
    role: text('role').$type<Role>().notNull(),
    isSso: boolean('is_sso').notNull(),
  },
  (table) => [
    primaryKey({ name: 'team_members_pkey', columns: [table.userId, table.team] }),
    check('team_members_role', sql`${table.role} in ${literals(roles)}`),
  ],
)

/** Logins and API tokens. Of the token itself only the digest is here. */
export const apiTokens = pgTable(
  'api_tokens',
  {
    id: uuid('id').primaryKey(),
    /** Null: of whoever has the configured admin token. */
    userId: uuid('user_id').references(() => users.id, { onDelete: 'cascade' }),
    kind: text('kind').$type<TokenKind>().notNull(),
    name: text('name').notNull(),
    prefix: text('prefix').notNull(),
    digest: text('digest').notNull(),
    role: text('role').$type<Role>().notNull(),
    scopes: text('scopes').array().$type<TokenScope[]>().notNull(),
    /** Null unless it is a prediction token. */
    models: text('models').array(),
    /** Null for a login, and for a token of the default team. */
    team: text('team').references(() => teams.name, { onDelete: 'cascade' }),
    createdAt: instant('created_at').notNull(),
    expiresAt: instant('expires_at'),
    lastUsedAt: instant('last_used_at'),
    revokedAt: instant('revoked_at'),
  },
  (table) => [
    uniqueIndex('api_tokens_digest_key').on(table.digest),
    index('api_tokens_list')
      .on(table.createdAt, table.id)
      .where(sql`${table.kind} = 'api'`),
    // A null is no equality: its order cannot be read from the index below.
    index('api_tokens_of_nobody')
      .on(table.createdAt, table.id)
      .where(sql`${table.kind} = 'api' and ${table.userId} is null`),
    index('api_tokens_of_user').on(table.userId, table.kind, table.createdAt, table.id),
    index('api_tokens_expired')
      .on(table.expiresAt)
      .where(sql`${table.expiresAt} is not null`),
    index('api_tokens_revoked')
      .on(table.revokedAt)
      .where(sql`${table.revokedAt} is not null`),
    check('api_tokens_role', sql`${table.role} in ${literals(roles)}`),
    check('api_tokens_kind', sql`${table.kind} in ${literals(tokenKinds)}`),
    check('api_tokens_session', sql`${table.kind} = 'api' or ${table.expiresAt} is not null`),
  ],
)

/** Who did what. Rows are never changed; a trigger refuses it. No references: what is told may be gone. */
export const auditLog = pgTable(
  'audit_log',
  {
    id: uuid('id').primaryKey(),
    at: instant('at').notNull(),
    actorKind: text('actor_kind').notNull(),
    actorUserId: uuid('actor_user_id'),
    actorTokenId: uuid('actor_token_id'),
    actorName: text('actor_name').notNull(),
    action: text('action').notNull(),
    outcome: text('outcome').$type<'ok' | 'failed'>().notNull(),
    target: text('target'),
    address: text('address'),
    team: text('team'),
    details: jsonb('details').$type<JsonObject>().notNull(),
  },
  (table) => [
    index('audit_log_list').on(table.at, table.id),
    check('audit_log_outcome', sql`${table.outcome} in ('ok', 'failed')`),
  ],
)
