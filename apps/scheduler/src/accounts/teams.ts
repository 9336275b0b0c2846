import { teamHeader } from '@celeriac/contracts'
import {
  AppError,
  defaultTeam,
  type Clock,
  type TeamRole,
  type TeamStore,
  type Privacy,
} from '@celeriac/core'
import { Loop, type Logger, type Service } from '@celeriac/runtime'
import { TeamGuard } from '@celeriac/workflows'
import type { IncomingHttpHeaders } from 'node:http'
import { roleOf, type Caller, mayReadPrivateTeam } from '../http/caller.ts'
import { believedMs, type TokenCache } from './token-cache.ts'

const noPrivacy: Privacy = { privateTeams: [], owners: [] }

interface TeamsDeps {
  readonly store: Pick<TeamStore, 'listTeams' | 'readPrivacy' | 'findOwners'>
  readonly clock: Clock
  readonly logger: Logger
  readonly cache: TokenCache
}

/** Keeps the teams and their privacy in memory, so that neither predictions nor installations with one team pay a query for them. */
export class Teams implements Service {
  readonly name = 'teams'
  readonly #deps: TeamsDeps
  readonly #loop = new Loop()
  #names: readonly string[] = [defaultTeam]
  #privacy = noPrivacy
  #modelOwners = new Map<string, string>()
  #lastBegun = 0
  #lastTaken = 0

  constructor(deps: TeamsDeps) {
    this.#deps = deps
  }

  get names(): readonly string[] {
    return this.#names
  }

  get privateNames(): readonly string[] {
    return this.#privacy.privateTeams
  }

  get areSeveral(): boolean {
    return this.#names.length > 1
  }

  /** The first reading must succeed, because a scheduler that knew no teams would enforce nothing. */
  async start(): Promise<void> {
    const { clock, logger } = this.#deps
    await this.#read()
    this.#loop.start(clock, believedMs, async () => {
      await this.#read().catch((err: unknown) => logger.debug({ err }, 'teams not read'))
      return believedMs
    })
  }

  /** Does not wait for a reading that hangs. */
  async stop(): Promise<void> {
    void this.#loop.stop()
  }

  /** Applies a change of teams or members on this scheduler at once. */
  async reload(): Promise<void> {
    this.#deps.cache.clear()
    await this.#read()
  }

  /** Throws NOT_FOUND_TEAM. Another scheduler may just have added the team, so an unknown one is looked up. */
  async require(team: string): Promise<void> {
    if (!this.#names.includes(team)) await this.#read()
    if (!this.#names.includes(team))
      throw new AppError(
        'NOT_FOUND_TEAM',
        `there is no team ${team.slice(0, 80)}; the teams are ${this.#names.join(', ')}`,
      )
  }

  rolesOf(caller: Caller): TeamRole[] {
    return this.#names.map((team) => ({ team, role: roleOf(caller, team) }))
  }

  listHidden(caller: Caller | null): string[] {
    return this.privateNames.filter((team) => caller === null || !mayReadPrivateTeam(caller, team))
  }

  listReadable(caller: Caller): (TeamRole & { readonly private?: true })[] {
    return this.rolesOf(caller).flatMap((each) =>
      !this.privateNames.includes(each.team)
        ? [each]
        : mayReadPrivateTeam(caller, each.team)
          ? [{ ...each, private: true as const }]
          : [],
    )
  }

  listQueues(privateTeams: readonly string[]): string[] {
    return this.#privacy.owners.flatMap(({ kind, name, team }) =>
      kind === 'queue' && privateTeams.includes(team) ? name : [],
    )
  }

  /** Only a model that is newer than the last reading costs a query. It must not count as open until the next one. */
  async findModelOwner(name: string): Promise<string | undefined> {
    const owners = this.#modelOwners
    if (!owners.has(name))
      for (const { team } of await this.#deps.store.findOwners([{ kind: 'model', name }]))
        owners.set(name, team)
    return owners.get(name)
  }

  /** Throws NOT_FOUND_TEAM. */
  async openGuard(caller: Caller, headers: IncomingHttpHeaders): Promise<TeamGuard> {
    const chosen = headers[teamHeader]?.toString()
    for (const team of [chosen, caller.token?.team, ...(caller.memberships ?? []).map((each) => each.team)])
      if (team !== undefined) await this.require(team)
    return new TeamGuard(this.rolesOf(caller), caller.scopes, chosen)
  }

  async #read(): Promise<void> {
    const reading = ++this.#lastBegun
    const names = await this.#deps.store.listTeams()
    const privacy = names.length > 1 ? await this.#deps.store.readPrivacy() : noPrivacy
    if (reading < this.#lastTaken) return
    this.#lastTaken = reading
    this.#names = names
    this.#privacy = privacy
    this.#modelOwners = new Map(
      privacy.owners.filter(({ kind }) => kind === 'model').map(({ name, team }) => [name, team]),
    )
  }
}
