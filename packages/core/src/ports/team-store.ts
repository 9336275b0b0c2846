import type { Role } from '../access/access.ts'
import type { Owned, TeamRole } from '../access/teams.ts'

export interface TeamMember extends TeamRole {
  readonly username: string
  /** A group at the identity provider gave the role, and the next sign-in may take it away. */
  readonly isSso: boolean
}

export interface HiddenTeams {
  /** The private teams that the reader is not in. */
  readonly hiddenTeams?: readonly string[] | undefined
}

export interface TeamPageQuery extends HiddenTeams {
  readonly team?: string | undefined
  readonly limit: number
  readonly cursor?: string
}

export type Ownership = Owned & { readonly team: string; readonly isPrivate?: boolean }

export interface Privacy {
  readonly privateTeams: readonly string[]
  /** The owners of all models, and of the queues that were moved. Empty unless a team is private. */
  readonly owners: readonly Ownership[]
}

export interface DagOwner {
  readonly dagId: string
  readonly name: string
  readonly team: string
  readonly isPrivate: boolean
  /** 0 and null for a DAG that has only drafts. */
  readonly newestVersion: number
  readonly contentHash: string | null
  /** Its newest version has an admin's approval. */
  readonly isProtected: boolean
}

/** On whose behalf a DAG is registered. The store checks it under the DAG's lock. */
export interface DagClaim {
  readonly team: string
  readonly isAdmin: boolean
}

/** Teams, their members, and what they own. */
export interface TeamStore {
  /** By name, including the default team. */
  listTeams(): Promise<readonly string[]>
  /** Returns false if it existed. */
  createTeam(name: string): Promise<boolean>
  /** While a team is private, releases that would ignore that refuse to start. */
  setTeamPrivate(name: string, isPrivate: boolean): Promise<void>
  readPrivacy(): Promise<Privacy>
  /** Also deletes its memberships and tokens. CONFLICT_TEAM_IN_USE. */
  deleteTeam(name: string): Promise<void>
  listTeamMembers(): Promise<readonly TeamMember[]>
  /** A null role removes the member. */
  setTeamMember(member: {
    readonly team: string
    readonly userId: string
    readonly role: Role | null
  }): Promise<void>
  /** Replaces the roles that groups gave the user. Roles that an admin granted stay, and unknown teams are ignored. */
  setSsoTeams(userId: string, roles: readonly TeamRole[]): Promise<void>
  /** Leaves out what does not exist. A pool or queue that was given to no team belongs to the default team. */
  findOwners(objects: readonly Owned[]): Promise<readonly Ownership[]>
  /** Also finds a DAG that is archived, or has only drafts. */
  findDagOwner(idOrName: string): Promise<DagOwner | null>
  /** Moves all or nothing, and returns those that do not exist. A DAG takes its schedules along. */
  moveToTeam(team: string, objects: readonly Owned[]): Promise<readonly Owned[]>
}
