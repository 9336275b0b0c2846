/** Roles, from least to most: each may do what those before it may. */
export const roles = ['viewer', 'editor', 'admin'] as const
export type Role = (typeof roles)[number]

/** What an API token may be narrowed to: reading, changing, administration. Each stands for itself. */
export const tokenScopes = ['read', 'run', 'admin'] as const
export type TokenScope = (typeof tokenScopes)[number]

const scopeOfRole = { viewer: 'read', editor: 'run', admin: 'admin' } as const satisfies Record<
  Role,
  TokenScope
>

/** The scope that a token needs for what takes at least this role. */
export const scopeFor = (least: Role): TokenScope => scopeOfRole[least]

export const isRole = (value: string): value is Role => (roles as readonly string[]).includes(value)

export const isAtLeast = (role: Role, least: Role): boolean => roles.indexOf(role) >= roles.indexOf(least)

export const lowerRole = (one: Role, other: Role): Role => (isAtLeast(one, other) ? other : one)

/** What somebody may do. */
export interface Grant {
  readonly role: Role
  readonly scopes: readonly TokenScope[]
}

export const mayUse = ({ role, scopes }: Grant, least: Role): boolean =>
  isAtLeast(role, least) && scopes.includes(scopeFor(least))

/** The scopes that the role lets its holder use. A login carries every scope, whatever its role. */
export const usableScopes = (grant: Grant): TokenScope[] =>
  roles.filter((least) => mayUse(grant, least)).map(scopeFor)

/** True when `inner` allows nothing that `outer` does not. */
export const isWithin = (inner: Grant, outer: Grant): boolean =>
  isAtLeast(outer.role, inner.role) && inner.scopes.every((scope) => outer.scopes.includes(scope))

/** The least role that may bring code to the workers: a Python step, or a model file whose loading runs code. */
export const codeRoles = ['admin', 'editor', 'none'] as const
export type CodeRole = (typeof codeRoles)[number]

export const mayRunCode = (caller: Grant | null, codeRole: CodeRole): boolean =>
  caller !== null && codeRole !== 'none' && mayUse(caller, codeRole)
