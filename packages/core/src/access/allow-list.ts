/** Who may use a connection or call a DAG. `celeriac/connections/allow_lists.py` is its twin; both pass the same cases. */
import { defaultTeam, teamNamePattern } from './teams.ts'

/** On whose behalf an operator runs. A preview has no DAG, because its document can claim any name. */
export type RunOwner = {
  readonly team: string
  readonly dag?: string
  /** Some team is private, so the operator gets its team's own cache, and reads no artifacts by path. */
  readonly isolated?: true
}

export const runOwnerOf = (run: { readonly team?: string; readonly dagName: string }): RunOwner => ({
  team: run.team ?? defaultTeam,
  dag: run.dagName,
})

/** A list that is left out allows all. If both are given, both must match. */
export type AllowList = { readonly teams?: readonly string[]; readonly dags?: readonly string[] }

const isListed = (names: readonly string[] | undefined, name: string | undefined): boolean =>
  names === undefined || (name !== undefined && names.includes(name))

/** An older scheduler names no owner, so its operators pass no list. */
export const isAllowed = (list: AllowList | undefined, owner: RunOwner | undefined): boolean =>
  isListed(list?.teams, owner?.team) && isListed(list?.dags, owner?.dag)

/** A connection check reads and runs nothing, so it ignores `dags`. Without `teams`, the caller may check all. */
export const isOpenToTeams = (list: AllowList | undefined, teams: readonly string[] | undefined): boolean =>
  teams?.some((team) => isListed(list?.teams, team)) ?? true

const isNames = (value: unknown, pattern: RegExp): value is readonly string[] | undefined =>
  value === undefined ||
  (Array.isArray(value) &&
    value.length > 0 &&
    value.every((name) => typeof name === 'string' && pattern.test(name)))

/** Returns null if a list is malformed. */
export const readAllowList = ({
  teams,
  dags,
}: {
  readonly teams?: unknown
  readonly dags?: unknown
}): AllowList | null =>
  isNames(teams, teamNamePattern) && isNames(dags, /\S/)
    ? { ...(teams && { teams }), ...(dags && { dags }) }
    : null

/** Reads a document's `callers`: team names, or `{ teams, dags }`. Returns null for anything else, which allows nobody. */
export function readCallers(value: unknown): AllowList | null {
  if (typeof value !== 'object' || value === null) return null
  if (Array.isArray(value)) return readAllowList({ teams: value })
  const keys = Object.keys(value)
  return keys.length > 0 && keys.every((key) => key === 'teams' || key === 'dags')
    ? readAllowList(value)
    : null
}

export const describeAllowList = ({ teams, dags }: AllowList): string =>
  [dags && `the DAG ${dags.join(' or ')}`, teams && `the team ${teams.join(' or ')}`]
    .filter(Boolean)
    .join(' of ')

export function describeReservation(
  connection: string,
  list: AllowList,
  owner: RunOwner | undefined,
): string {
  const start = `the connection ${connection} is reserved for ${describeAllowList(list)}`
  if (owner === undefined)
    return `${start}, and the scheduler is too old to say whose run this is; upgrade it`
  const user = owner.dag === undefined ? 'a preview' : `the DAG ${owner.dag}`
  return `${start}, so ${user} of the team ${owner.team} cannot use it; choose another, or ask an admin to list it on the workers`
}
