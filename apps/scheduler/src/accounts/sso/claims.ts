/** Turns the claims of an identity provider into a name and a role. */
import { emailSchema, usernameSchema } from '@celeriac/contracts'
import type { Role } from '@celeriac/core'

export type Claims = Readonly<Record<string, unknown>>

export interface ClaimRules {
  readonly usernameClaim: string
  readonly groupsClaim: string
  readonly groups: Readonly<Record<Role, readonly string[]>>
}

export type Verdict = { readonly role: Role } | { readonly role: null; readonly refusal: string }

export type Profile = { readonly username: string; readonly email: string | null } & Verdict

/** Leaves room for a suffix within the 64 characters of a name. */
const maxNameLength = 56

export function readProfile(claims: Claims, rules: ClaimRules): Profile {
  const names = [rules.usernameClaim, 'email', 'sub'].map((name) => toUsername(findClaim(claims, name)))
  return {
    username: names.find((name) => usernameSchema.safeParse(name).success) ?? 'user',
    email: emailSchema.safeParse(claims['email']).data ?? null,
    ...chooseRole(claims, rules),
  }
}

/** Some providers put only `sub` into the ID token, and everything else into userinfo. */
export const needsUserinfo = (claims: Claims, { usernameClaim, groupsClaim }: ClaimRules): boolean =>
  !hasOverage(claims, groupsClaim) &&
  [usernameClaim, groupsClaim].some((name) => findClaim(claims, name) === undefined)

function chooseRole(claims: Claims, { groupsClaim, groups }: ClaimRules): Verdict {
  const claim = findClaim(claims, groupsClaim)
  const memberships: readonly unknown[] = [claim].flat()
  const role = (['admin', 'editor', 'viewer'] as const).find((each) =>
    groups[each].some((group) => group === '*' || memberships.includes(group)),
  )
  // Without the list, `*` would silently give an admin a lower role.
  if (claim === undefined && hasOverage(claims, groupsClaim))
    return refuse(
      'the identity provider left out your groups because you have too many (group overage); ask an admin to send only the groups assigned to this application, or to use app roles',
    )
  if (role !== undefined) return { role }
  return refuse(
    claim === undefined
      ? `the identity provider sent no "${groupsClaim}" claim; ask an admin to add you to a group, or to check CELERIAC_OIDC_GROUPS_CLAIM and CELERIAC_OIDC_SCOPES`
      : 'none of your groups has access to Celeriac; ask an admin to add you to one that has',
  )
}

const refuse = (refusal: string): Verdict => ({ role: null, refusal })

/** Entra ID replaces a list of more than 200 groups by a reference to its Graph API. */
const hasOverage = (claims: Claims, groupsClaim: string): boolean =>
  findClaim(claims['_claim_names'], groupsClaim) !== undefined ||
  (groupsClaim === 'groups' && claims['hasgroups'] !== undefined)

/** Follows a dotted path. Keys can contain dots too, as URLs and client ids do. */
function findClaim(value: unknown, path: string): unknown {
  if (typeof value !== 'object' || value === null) return undefined
  if (Object.hasOwn(value, path)) return (value as Claims)[path] ?? undefined
  return Object.entries(value)
    .filter(([key]) => path.startsWith(`${key}.`))
    .map(([key, inner]) => findClaim(inner, path.slice(key.length + 1)))
    .find((found) => found !== undefined)
}

const toUsername = (claim: unknown): string =>
  (typeof claim === 'string' ? claim : '')
    .normalize('NFKD')
    .replaceAll(/\p{M}/gu, '')
    .replaceAll(/[^\w.@+-]+/g, '-')
    .replace(/^[^A-Za-z0-9]+/, '')
    .slice(0, maxNameLength)
