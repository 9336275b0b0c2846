/** Turns the claims of an identity provider into a name and a role. */
import { emailSchema, usernameSchema } from '@celeriac/contracts'
import { roles, type Role, type TeamRole } from '@celeriac/core'
import { includesName, readVerification, type Claims } from './addresses.ts'

export type TeamGroup = TeamRole & { readonly group: string }

export interface ClaimRules {
  readonly usernameClaim: string
  readonly groupsClaim: string
  readonly groups: Readonly<Record<Role, readonly string[]>>
  readonly teamGroups?: readonly TeamGroup[]
  /** Verified addresses that get a role. */
  readonly emails?: Readonly<Record<Role, readonly string[]>>
  /** If there are any, Google's claim `hd` must name one. */
  readonly hostedDomains?: readonly string[]
  /** True: an address is verified unless the provider says otherwise. */
  readonly trustsEmail?: boolean
}

export type Verdict = { readonly role: Role } | { readonly role: null; readonly refusal: string }

export type Profile = {
  readonly username: string
  readonly email: string | null
  readonly teams?: readonly TeamRole[]
} & Verdict

/** Leaves room for a suffix within the 64 characters of a name. */
const maxNameLength = 56

export function readProfile(claims: Claims, rules: ClaimRules): Profile {
  const names = [rules.usernameClaim, 'email', 'sub'].map((name) => toUsername(findClaim(claims, name)))
  return {
    username: names.find((name) => usernameSchema.safeParse(name).success) ?? 'user',
    email: emailSchema.safeParse(claims['email']).data ?? null,
    ...chooseRole(claims, rules),
    ...(rules.teamGroups && { teams: chooseTeamRoles(claims, rules) }),
  }
}

/** Some providers put only `sub` into the ID token, and everything else into userinfo. */
export const needsUserinfo = (claims: Claims, rules: ClaimRules): boolean =>
  !hasOverage(claims, rules.groupsClaim) &&
  (findClaim(claims, rules.usernameClaim) === undefined || findMissingRoleClaim(claims, rules) !== undefined)

/** Returns the name of a claim that the role depends on, if the provider has not sent it. */
export function findMissingRoleClaim(claims: Claims, rules: ClaimRules): string | undefined {
  const { groupsClaim, groups, emails = {} } = rules
  const hasGroupRule = Object.values(groups).some((names) => names.some((name) => name !== '*'))
  if (hasGroupRule && findClaim(claims, groupsClaim) === undefined) return groupsClaim
  if (Object.values(emails).flat().length > 0 && claims['email'] === undefined) return 'email'
  const lacksProof = rules.trustsEmail !== true && readVerification(claims) === null
  return lacksProof && dependsOnAddress(claims, rules) ? 'email_verified' : undefined
}

export const listRuleWarnings = (rules: ClaimRules & { readonly issuer: string }): string[] =>
  new URL(rules.issuer).hostname === 'accounts.google.com' &&
  Object.values(rules.groups).flat().includes('*') &&
  !rules.hostedDomains?.length
    ? ['the group * may admit every Google account; set CELERIAC_OIDC_HOSTED_DOMAINS to your domain']
    : []

function chooseRole(claims: Claims, rules: ClaimRules): Verdict {
  const { groupsClaim, groups, hostedDomains = [] } = rules
  const hasDomainRule = hostedDomains.length > 0
  // A personal Google account can have a verified address in any domain, but it has no `hd`.
  if (hasDomainRule && !includesName(hostedDomains, claims['hd']))
    return refuse(
      `your account does not belong to ${hostedDomains.join(' or ')}; sign in with your work account`,
    )
  const claim = findClaim(claims, groupsClaim)
  // Without the list, `*` would silently give an admin a lower role.
  if (claim === undefined && hasOverage(claims, groupsClaim))
    return refuse(
      'the identity provider left out your groups because you have too many (group overage); ask an admin to send only the groups assigned to this application, or to use app roles',
    )
  const isVerified = readVerification(claims)
  const isByAddress = dependsOnAddress(claims, rules)
  if (isVerified === false && (isByAddress || hasDomainRule))
    return refuse(
      'the identity provider has not verified your e-mail address; verify it there, and sign in again',
    )
  if (isVerified === null && isByAddress && rules.trustsEmail !== true)
    return refuse(
      'the identity provider does not say whether your e-mail address is verified; ask an admin to add the claim email_verified (xms_edov in Entra ID), or to set CELERIAC_OIDC_TRUST_EMAIL if people cannot choose their addresses',
    )
  const role = findHighestRole(rules, [claim].flat(), claims['email'])
  if (role !== undefined) return { role }
  if (Object.values(groups).flat().length === 0)
    return refuse('your e-mail address has no access to Celeriac; ask an admin to add it')
  return refuse(
    claim === undefined
      ? `the identity provider sent no "${groupsClaim}" claim; ask an admin to add you to a group, or to check CELERIAC_OIDC_GROUPS_CLAIM and CELERIAC_OIDC_SCOPES`
      : 'none of your groups has access to Celeriac; ask an admin to add you to one that has',
  )
}

/** The highest role in each team. An address in the groups claim counts only if it is verified. */
function chooseTeamRoles(claims: Claims, rules: ClaimRules): TeamRole[] {
  const isVerified = readVerification(claims) ?? rules.trustsEmail === true
  const memberships = isVerified
    ? [findClaim(claims, rules.groupsClaim)].flat()
    : listOtherGroups(claims, rules)
  const matching = roles.flatMap((role) =>
    (rules.teamGroups ?? []).filter((each) => each.role === role && memberships.includes(each.group)),
  )
  return [...new Map(matching.map(({ team, role }) => [team, { team, role }])).values()]
}

/** The groups that are not the person's address. */
function listOtherGroups(claims: Claims, { groupsClaim }: ClaimRules): unknown[] {
  const isAddress = (name: unknown): boolean =>
    groupsClaim === 'email' ||
    (readVerification(claims) === false && includesName([String(claims['email'])], name))
  return [findClaim(claims, groupsClaim)].flat().filter((name) => !isAddress(name))
}

const findHighestRole = (
  { groups, emails }: ClaimRules,
  memberships: readonly unknown[],
  email: unknown,
): Role | undefined =>
  (['admin', 'editor', 'viewer'] as const).find(
    (role) =>
      groups[role].some((group) => group === '*' || memberships.includes(group)) ||
      includesName(emails?.[role] ?? [], email),
  )

/** True if the person would get a lower role, or none, without their address. The groups claim may hold it too. */
function dependsOnAddress(claims: Claims, rules: ClaimRules): boolean {
  const { email } = claims
  const memberships: readonly unknown[] = [findClaim(claims, rules.groupsClaim)].flat()
  const others = listOtherGroups(claims, rules)
  return findHighestRole(rules, memberships, email) !== findHighestRole(rules, others, undefined)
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
