import {
  AppError,
  defaultTeam,
  describeOwner,
  isAtLeast,
  mayUse,
  type Grant,
  type Ownership,
  type TeamRole,
  type TokenScope,
} from '@celeriac/core'

/** The rights of one request in each team. It also notes whose objects the request changes, for the audit log. */
export class TeamGuard {
  readonly #roles: readonly TeamRole[]
  readonly #scopes: readonly TokenScope[]
  readonly #chosen: string | undefined
  readonly #touched = new Set<string>()

  /** `roles` has every team of the installation. `chosen` is the team that the request is limited to. */
  constructor(roles: readonly TeamRole[], scopes: readonly TokenScope[], chosen?: string) {
    this.#roles = roles
    this.#scopes = scopes
    this.#chosen = chosen
  }

  /** Ownership is enforced only once a second team exists. */
  get isOn(): boolean {
    return this.#roles.length > 1
  }

  get chosenTeam(): string | undefined {
    return this.#chosen
  }

  /** True with one team, and for an admin of the installation who has chosen none. */
  get isUnlimited(): boolean {
    return !this.isOn || (this.#chosen === undefined && this.isAdminOf(defaultTeam))
  }

  /** The teams for which the request may write. */
  get teams(): string[] {
    return this.#roles.flatMap(({ team, role }) =>
      isAtLeast(role, 'editor') && team === (this.#chosen ?? team) ? team : [],
    )
  }

  /** The teams that may own what the request creates. */
  get homeTeams(): string[] {
    if (this.isUnlimited) return [defaultTeam]
    const { teams } = this
    // Editors from before there were teams are still editors of the default team, but their new work is not meant for it.
    return teams.length === 1 ? teams : teams.filter((each) => each !== defaultTeam)
  }

  /** The team whose objects were changed, if that was exactly one. */
  get touchedTeam(): string | undefined {
    return this.isOn && this.#touched.size === 1 ? [...this.#touched][0] : undefined
  }

  grantIn(team: string): Grant {
    return { role: this.#roles.find((each) => each.team === team)?.role ?? 'viewer', scopes: this.#scopes }
  }

  isAdminOf(team: string): boolean {
    return mayUse(this.grantIn(team), 'admin')
  }

  /** The team that owns what the request creates. Throws AUTH_FORBIDDEN if that is not clear. */
  chooseTeam(): string {
    const { teams, homeTeams } = this
    const team = homeTeams.length === 1 ? homeTeams[0] : undefined
    if (team === undefined)
      throw new AppError(
        'AUTH_FORBIDDEN',
        teams.length === 0
          ? `you are not an editor of the team ${this.#chosen ?? defaultTeam}; choose another team, or ask an admin for that role`
          : `you are in the teams ${teams.join(' and ')}; choose one with --team, CELERIAC_TEAM or the console's team menu`,
        { details: { teams } },
      )
    this.#touched.add(team)
    return team
  }

  /** Throws AUTH_FORBIDDEN, which names the owner. */
  requireEditor({ kind, name, team }: Ownership): void {
    if (!this.teams.includes(team)) {
      const reason = isAtLeast(this.grantIn(team).role, 'editor')
        ? `but you are acting for ${this.#chosen}; choose another name, or switch to that team`
        : 'and only its editors may do this; ask an admin for that role, or give your own another name'
      throw new AppError('AUTH_FORBIDDEN', `${describeOwner({ kind, name }, team)}, ${reason}`, {
        details: { kind, name, owner: team },
      })
    }
    this.#touched.add(team)
  }
}

/** A name that Celeriac makes up is the same for every team, so the first to use it would lock the others out. */
export function addTeamSuffix(name: string, guard: TeamGuard | undefined): string {
  const team = guard?.chooseTeam() ?? defaultTeam
  return team === defaultTeam ? name : `${name}@${team}`
}
