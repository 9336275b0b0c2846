import { AppError } from '@celeriac/core'
import type { Accounts } from '../accounts/accounts.ts'
import { known } from '../accounts/routes/auth.ts'
import type { BoundRoute, OwnershipRule } from '../http/route.ts'
import { ownershipChecks, requireCallOwner, type RuleDeps, type RuleInput } from './ownership-rules.ts'
import { addOwners } from './shown-owners.ts'
import { guardReads } from './guard-reads.ts'

export interface OwnershipDeps extends Omit<RuleDeps, 'teamGuard'> {
  readonly accounts: Pick<Accounts, 'teams'>
}

/** Puts a route under its rules for reading and ownership, and has it show owners. */
export function withTeams(given: BoundRoute, deps: OwnershipDeps): BoundRoute {
  const guarded = { ...given, handle: guardReads(given, deps) }
  const route = given.needsTeam ? { ...given, handle: addGuard(guarded, deps) } : guarded
  const { method, operationId, ownership, audit } = route
  if (method === 'get') return { ...route, handle: showOwners(route, deps) }
  if (ownership === undefined || !(ownership in ownershipChecks) || audit === undefined)
    throw new TypeError(`the writing route ${operationId} must declare a known ownership rule and its audit`)
  return { ...route, handle: enforceRule(ownership, route, deps) }
}

function addGuard({ handle }: BoundRoute, { accounts }: OwnershipDeps): BoundRoute['handle'] {
  return async (input, deps) =>
    handle(input, { ...deps, teamGuard: await accounts.teams.openGuard(known(input.caller), input.headers) })
}

function enforceRule(
  rule: OwnershipRule,
  { handle }: BoundRoute,
  shared: OwnershipDeps,
): BoundRoute['handle'] {
  if (rule === 'unowned') return handle
  return async (input, deps) => {
    const teamGuard = await shared.accounts.teams.openGuard(known(input.caller), input.headers)
    if (!teamGuard.isOn) return handle(input, { ...deps, teamGuard })
    const ruleDeps = { ...shared, teamGuard }
    await ownershipChecks[rule]?.(input as RuleInput, ruleDeps)
    const admitCalls = (ids: readonly string[]): Promise<void> => requireCallOwner(ids, ruleDeps)
    const answer = await handle(input, { ...deps, teamGuard, admitCalls })
    return { ...answer, team: teamGuard.touchedTeam }
  }
}

function showOwners(
  { showsOwner: identify, handle }: BoundRoute,
  { accounts, store }: OwnershipDeps,
): BoundRoute['handle'] {
  if (identify === undefined) return handle
  return async (input, deps) => {
    const { team } = (input.query ?? {}) as { readonly team?: string }
    // A mistyped team must not look like one that has no failures.
    if (team !== undefined) await accounts.teams.require(team)
    const hiddenTeams = accounts.teams.listHidden(input.caller)
    if (team !== undefined && hiddenTeams.includes(team))
      throw new AppError(
        'AUTH_FORBIDDEN',
        `the team ${team} is private; ask an admin to add you, or use a token of that team`,
        { details: { private_team: team } },
      )
    const isShown = (owner: string): boolean => owner === (team ?? owner) && !hiddenTeams.includes(owner)
    const answer = await handle(input, deps)
    if (!accounts.teams.areSeveral || answer.body === undefined) return answer
    return {
      ...answer,
      body: await addOwners(answer.body as Record<string, unknown>, identify, isShown, store),
    }
  }
}
