import {
  teamListSchema,
  teamMemberBodySchema,
  teamMemberSchema,
  teamMoveBodySchema,
  teamMoveSchema,
  teamNameSchema,
  teamSchema,
  type TeamView,
  teamBodySchema,
} from '@celeriac/contracts'
import { AppError, isAppError, defaultTeam, mayUse, type Role } from '@celeriac/core'
import { jsonBody } from '@celeriac/runtime/http'
import { moveObjects, resolveDatasetId, notFoundCodes, type UseDeps } from '@celeriac/workflows'
import { z } from 'zod'
import type { Accounts } from '../accounts/accounts.ts'
import { userParams } from '../http/path-params.ts'
import { defineRoute, type Route, type RouteAnswer } from '../http/route.ts'

export interface TeamDeps extends UseDeps {
  readonly accounts: Pick<Accounts, 'teams'>
}

const teamParams = z.object({ team: teamNameSchema.describe('Name of the team.') })
const target = ({ team }: Readonly<Record<string, unknown>>): unknown => team
const membership = {
  access: 'admin',
  params: teamParams.extend(userParams.shape),
  answers: { 200: { description: "The user's role in the team", schema: teamMemberSchema } },
  errors: ['NOT_FOUND_TEAM', 'NOT_FOUND_USER'],
} as const

const teamView = (name: string, privateTeams: readonly string[]): TeamView => ({
  name,
  ...(privateTeams.includes(name) && { private: true }),
})

const exampleTeam = { name: 'risk', members: [{ username: 'risk-editor', role: 'editor', sso: false }] }
const exampleDag = { kind: 'dag', name: 'nightly' }

export const teamRoutes: readonly Route<TeamDeps>[] = [
  defineRoute('GET /api/v1/teams', {
    operationId: 'listTeams',
    reads: 'shared',
    summary: 'Lists the teams. Admins also get their members.',
    access: 'viewer',
    answers: { 200: { description: 'All teams', schema: teamListSchema } },
    examples: { TeamList: { items: [{ name: 'default' }, exampleTeam] } },
    async handle({ caller }, { store }) {
      const all = caller !== null && mayUse(caller, 'admin') ? await store.listTeamMembers() : null
      const { privateTeams } = await store.readPrivacy()
      const items = (await store.listTeams()).map((name): TeamView => {
        const team = teamView(name, privateTeams)
        if (all === null || name === defaultTeam) return team
        return {
          ...team,
          members: all.flatMap(({ team: joined, isSso, ...member }) =>
            joined === name ? { ...member, sso: isSso } : [],
          ),
        }
      })
      return { status: 200, body: { items } }
    },
  }),
  defineRoute('PUT /api/v1/teams/{team}', {
    operationId: 'addTeam',
    summary: 'Adds a team, or changes whether it is private. Safe to repeat.',
    description:
      'From the second team on, a write needs the role editor in the team that owns its object. The header `X-Celeriac-Team` limits a write to one team, which owns whatever it creates.',
    access: 'admin',
    ownership: 'admin',
    audit: {
      action: 'team.add',
      text: 'a team was added, or made private or open',
      target,
      details: (answer) => ({ private: answer['private'] === true }),
    },
    params: teamParams,
    body: jsonBody(teamBodySchema, { optional: true }),
    answers: { 200: { description: 'The team', schema: teamSchema } },
    examples: { Team: exampleTeam, TeamBody: { private: true } },
    async handle({ params: { team }, body }, { store, accounts }) {
      if (team === defaultTeam && body.private)
        throw new AppError(
          'VALIDATION_BODY_INVALID',
          'every user is in the default team, so it cannot be private; add another team, and move the objects there',
        )
      await store.createTeam(team)
      if (body.private !== undefined) await store.setTeamPrivate(team, body.private)
      await accounts.teams.reload()
      return { status: 200, body: teamView(team, accounts.teams.privateNames) }
    },
  }),
  defineRoute('PUT /api/v1/teams/{team}/members/{id}', {
    ...membership,
    operationId: 'grantTeamRole',
    summary: 'Gives a user a role in a team.',
    ownership: 'admin',
    audit: {
      action: 'team.grant',
      text: 'a user was given a role in a team',
      target,
      details: (answer) => teamMemberSchema.parse(answer),
    },
    body: jsonBody(teamMemberBodySchema),
    examples: {
      TeamMemberBody: { role: 'editor' },
      TeamMember: { team: 'risk', username: 'risk-editor', role: 'editor' },
    },
    handle: ({ params, body }, deps) => setRole(params, body.role, deps),
  }),
  defineRoute('DELETE /api/v1/teams/{team}/members/{id}', {
    ...membership,
    operationId: 'revokeTeamRole',
    summary:
      "Removes a user from a team. The user's tokens for that team can then only read what is not private.",
    ownership: 'admin',
    audit: {
      action: 'team.revoke',
      text: 'a user was removed from a team',
      target,
      details: (answer) => teamMemberSchema.parse(answer),
    },
    handle: ({ params }, deps) => setRole(params, null, deps),
  }),
  defineRoute('POST /api/v1/teams/{team}/moves', {
    operationId: 'moveToTeam',
    summary: 'Gives DAGs, models, data sets, schedules, pools and task queues to a team, all or none.',
    description: 'A DAG takes its runs and schedules along.',
    access: 'admin',
    ownership: 'admin',
    audit: {
      action: 'team.move',
      text: 'objects were moved to a team',
      target,
      details: (answer) => ({ moved: teamMoveSchema.parse(answer).moved }),
    },
    params: teamParams,
    body: jsonBody(teamMoveBodySchema),
    answers: { 200: { description: 'What was moved', schema: teamMoveSchema } },
    errors: ['NOT_FOUND_TEAM', 'VALIDATION_DATASET_AMBIGUOUS', ...Object.values(notFoundCodes)],
    examples: {
      TeamMoveBody: { objects: [exampleDag] },
      TeamMove: { team: 'risk', moved: [{ ...exampleDag, from: 'default' }], warnings: [] },
    },
    async handle({ params: { team }, body }, deps) {
      await deps.accounts.teams.require(team)
      // No team takes precedence, so a name must be unique in the installation.
      const scope = { store: deps.store, teams: [], isLasting: true }
      // The move itself reports a name that does not exist.
      const findId = (name: string): Promise<string> =>
        resolveDatasetId(name, scope).then(String, (error: unknown) => {
          if (isAppError(error) && error.code === 'NOT_FOUND_DATASET') return name
          throw error
        })
      const objects = []
      for (const { kind, name } of body.objects)
        objects.push({ kind, name: kind === 'dataset' ? await findId(name) : name })
      const move = await moveObjects(team, objects, deps)
      await deps.accounts.teams.reload()
      return { status: 200, body: move }
    },
  }),
  defineRoute('DELETE /api/v1/teams/{team}', {
    operationId: 'removeTeam',
    summary: 'Removes a team that owns nothing, and deletes its tokens.',
    access: 'admin',
    ownership: 'admin',
    audit: { action: 'team.remove', text: 'a team was removed', target },
    params: teamParams,
    answers: { 200: { description: 'The removed team', schema: teamSchema } },
    errors: ['NOT_FOUND_TEAM', 'CONFLICT_TEAM_IN_USE'],
    async handle({ params: { team } }, { store, accounts }) {
      if (team === defaultTeam)
        throw new AppError('CONFLICT_TEAM_IN_USE', 'the default team cannot be removed')
      await accounts.teams.require(team)
      await store.deleteTeam(team)
      await accounts.teams.reload()
      return { status: 200, body: { name: team } }
    },
  }),
]

async function setRole(
  { team, id }: { readonly team: string; readonly id: string },
  role: Role | null,
  { store, accounts }: TeamDeps,
): Promise<RouteAnswer> {
  if (team === defaultTeam)
    throw new AppError(
      'VALIDATION_BODY_INVALID',
      "in the default team, a user's own role applies; change it with celeriac users",
    )
  await accounts.teams.require(team)
  const user = (await store.findUser(id))?.user
  if (user === undefined)
    throw new AppError('NOT_FOUND_USER', 'there is no such user', { details: { user: id } })
  await store.setTeamMember({ team, userId: user.id, role })
  await accounts.teams.reload()
  return { status: 200, body: { team, username: user.username, role } }
}
