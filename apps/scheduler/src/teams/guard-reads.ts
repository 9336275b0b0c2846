import { privateObjectError } from '@celeriac/core'
import type { Teams } from '../accounts/teams.ts'
import type { Caller } from '../http/caller.ts'
import type { BoundRoute, GivenUrl } from '../http/route.ts'
import { filterStores, type Hidden } from './filtered-stores.ts'
import { nameIn, ownershipChecks, type RuleInput } from './ownership-rules.ts'
import { readChecks, type ReadRuleDeps } from './read-rules.ts'

type Handler = BoundRoute['handle']

interface PrivacyDeps extends Pick<ReadRuleDeps, 'store' | 'history'> {
  readonly accounts: { readonly teams: Teams }
}

/** Puts a route under its rule for reading. Throws if it needs one and has none. */
export function guardReads(route: BoundRoute, shared: PrivacyDeps): Handler {
  const { access, predictionTokens, ownership, handle, operationId } = route
  if (typeof predictionTokens === 'function') return guardPrediction(handle, predictionTokens, shared)
  if (access === 'admin' || access === 'public' || predictionTokens === 'any') return handle
  const rule = route.reads ?? (ownership && ownershipChecks[ownership] ? 'in_handler' : undefined)
  if (rule === undefined || !(rule in readChecks))
    throw new TypeError(`the route ${operationId} must declare a known rule for what it reads`)
  if (rule === 'shared') return handle
  return async (input, deps) => {
    const { store, history, accounts } = shared
    const check = async (caller: Caller | null): Promise<Hidden | null> => {
      const hiddenTeams = accounts.teams.listHidden(caller)
      if (hiddenTeams.length === 0) return null
      const hidden = { hiddenTeams, hiddenQueues: accounts.teams.listQueues(hiddenTeams) }
      await readChecks[rule]?.(nameIn(input as RuleInput), { ...deps, store, history, ...hidden })
      return hidden
    }
    const hidden = await check(input.caller)
    // A call is shown with its relatives, which may be in other queues.
    const stores = hidden && (rule === 'filtered' || rule === 'task') ? filterStores(deps, hidden) : null
    const answer = await handle(input, hidden === null ? deps : { ...deps, ...hidden, ...stores })
    return answer.stream === undefined ? answer : { ...answer, recheck: check }
  }
}

/** Predictions are checked from memory, because they must outlive the database. */
function guardPrediction(
  handle: Handler,
  modelOf: (given: GivenUrl, deps: object) => unknown,
  { accounts }: PrivacyDeps,
): Handler {
  const handleChecked: Handler = async (input, deps) => {
    const hiddenTeams = accounts.teams.listHidden(input.caller)
    const name = modelOf(input as GivenUrl, deps)
    if (hiddenTeams.length > 0 && typeof name === 'string') {
      const owner = await accounts.teams.findModelOwner(name)
      if (owner !== undefined && hiddenTeams.includes(owner))
        throw privateObjectError({ kind: 'model', name }, owner)
    }
    return handle(input, deps)
  }
  return (input, deps) => (accounts.teams.privateNames.length === 0 ? handle : handleChecked)(input, deps)
}
