import { lowerRole, type Role } from './access.ts'
import { AppError } from '../errors/app-error.ts'
import type { DagPlan, PlanOperator } from '../plans/plan.ts'

/** Owns everything that no other team does. A user's own role is their role in this team. */
export const defaultTeam = 'default'

export const teamNamePattern = /^[a-z][a-z0-9_-]{0,62}$/
export const teamNameRule =
  'up to 63 lowercase letters, digits, dashes and underscores, starting with a letter'

export const ownedKinds = ['dag', 'model', 'dataset', 'schedule', 'pool', 'queue'] as const
export type OwnedKind = (typeof ownedKinds)[number]

/** The name of a data set is its id. */
export type Owned = { readonly kind: OwnedKind; readonly name: string }

export type TeamRole = { readonly team: string; readonly role: Role }

/** An admin of the installation is an admin of every team. Everyone else is at least a viewer, which opens no private team. */
export const roleInTeam = (ownRole: Role, memberships: readonly TeamRole[], team: string): Role =>
  ownRole === 'admin' || team === defaultTeam
    ? ownRole
    : (memberships.find((each) => each.team === team)?.role ?? 'viewer')

/** The role for the route table. The admin of one team is only an editor of the installation. */
export const roleInInstallation = (ownRole: Role, memberships: readonly TeamRole[]): Role =>
  ownRole === 'viewer'
    ? lowerRole(memberships.find(({ role }) => role !== 'viewer')?.role ?? 'viewer', 'editor')
    : ownRole

const nouns = {
  dag: 'the DAG',
  model: 'the model',
  dataset: 'data set',
  schedule: 'the schedule',
  pool: 'the pool',
  queue: 'the task queue',
} as const

export const describeOwner = ({ kind, name }: Owned, owner: string): string =>
  `${nouns[kind]} ${name} belongs to the team ${owner}`

/** Refuses `team` a write to, or the use of, something that `owner` has. */
export const foreignObjectError = ({ kind, name }: Owned, owner: string, team: string): AppError =>
  new AppError(
    'AUTH_FORBIDDEN',
    `${describeOwner({ kind, name }, owner)}, not to ${team}; choose another, or ask an admin to move it with celeriac teams move`,
    { details: { kind, name, owner, team } },
  )

/** Refuses a read of something that a private team has. `team` is given if the reader is a run or a schedule. */
export const privateObjectError = ({ kind, name }: Owned, owner: string, team?: string): AppError =>
  new AppError(
    'AUTH_FORBIDDEN',
    `${describeOwner({ kind, name }, owner)}, which is private, so ${team === undefined ? 'only its members may read it; ask an admin to add you, or use a token of that team' : `the team ${team} cannot use it; choose another, or act for ${owner} if you are a member`}`,
    { details: { kind, name, owner, ...(team === undefined ? { private_team: owner } : { team }) } },
  )

export const listAdminApprovals = ({ operators }: Pick<DagPlan, 'operators'>): PlanOperator[] =>
  operators.filter(({ wait }) => wait?.kind === 'approval' && wait.role === 'admin')

/** `action` completes "only an admin may". */
export const protectedDagError = (name: string, owner: string, action = 'change it'): AppError =>
  new AppError(
    'AUTH_FORBIDDEN',
    `the DAG ${name} has an admin's approval, so only an admin of the team ${owner} may ${action}; ask one, whose token needs the scope admin`,
    { details: { kind: 'dag', name, owner, needs: 'admin' } },
  )
