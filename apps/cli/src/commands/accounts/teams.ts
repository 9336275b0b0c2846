import type { TeamView } from '@celeriac/contracts'
import { defaultTeam, ownedKinds, roles, type OwnedKind, type Role } from '@celeriac/core'
import { Argument } from 'commander'
import { printResult, type AddCommands, type RemoteFlags } from '../../cli.ts'
import { connect } from '../../client/connect.ts'
import { usageFault } from '../../cli-fault.ts'
import { defineClientCommand, defineCommand, type CommandTraits } from '../../define-command.ts'
import { oneLine } from '../../output/legible.ts'

type MoveFlags = RemoteFlags & Partial<Record<OwnedKind, readonly string[]>>

const describeTeam = ({ name, private: isPrivate, members = [] }: TeamView): string[] => [
  isPrivate ? `${name} (private)` : name,
  ...(name === defaultTeam ? ['  every user, with their own role'] : []),
  ...members.map(({ username, role, sso }) => `  ${username}: ${role}${sso ? ', from single sign-on' : ''}`),
]

export const teamCommands: AddCommands = (program, { io }) => {
  const teams = defineCommand(program, 'teams', { group: 'Accounts' })
    .description('share the installation between teams')
    .examples('celeriac teams list')
  const change = (name: string, description: string, traits: CommandTraits) =>
    defineClientCommand(teams, name, traits)
      .description(`${description} (admin only)`)
      .argument('<team>', 'name of the team')

  defineClientCommand(teams, 'list', { json: 'teamList' })
    .description('list teams; admins also see their members')
    .examples('celeriac teams list --json')
    .action(async (flags: RemoteFlags) => {
      const list = await (await connect(flags)).listTeams()
      printResult(io, flags, list, () => list.items.flatMap(describeTeam))
    })

  change('add', 'add a team, or change its privacy; from the second team on, only owners can write', {
    json: 'team',
  })
    .examples('celeriac teams add risk', 'celeriac teams add risk --private')
    .option('--private', 'let only its members read its data')
    .option('--no-private', 'let everyone read its data again')
    .action(async (name: string, flags: RemoteFlags & { readonly private?: boolean }) => {
      const team = await (await connect(flags)).addTeam(name, { private: flags.private })
      printResult(
        io,
        flags,
        team,
        () =>
          `the ${team.private ? 'private ' : ''}team ${name} is ready; add members with: celeriac teams grant ${name} USER editor`,
      )
    })

  change('remove', 'remove a team that owns nothing, and its tokens', { json: 'team' })
    .examples('celeriac teams remove risk')
    .action(async (name: string, flags: RemoteFlags) => {
      const team = await (await connect(flags)).removeTeam(name)
      printResult(io, flags, team, () => `removed the team ${name}`)
    })

  change('grant', 'give a user a role in a team', { json: 'teamMember' })
    .examples('celeriac teams grant risk risk-editor editor')
    .argument('<user>', 'name or id of the user')
    .addArgument(new Argument('<role>', 'role in this team').choices(roles))
    .action(async (team: string, user: string, role: Role, flags: RemoteFlags) => {
      const member = await (await connect(flags)).grantTeamRole(team, user, { role })
      printResult(io, flags, member, () => `${member.username} has the role ${role} in ${team}`)
    })

  change('revoke', 'remove a user from a team', { json: 'teamMember' })
    .examples('celeriac teams revoke risk risk-editor')
    .argument('<user>', 'name or id of the user')
    .action(async (team: string, user: string, flags: RemoteFlags) => {
      const member = await (await connect(flags)).revokeTeamRole(team, user)
      printResult(io, flags, member, () => `${member.username} is no longer in ${team}`)
    })

  change('move', 'give objects to a team, all or none', { json: 'teamMove' })
    .examples('celeriac teams move risk --dag nightly --model churn')
    .option('--dag <names...>', 'DAGs, with their runs and schedules')
    .option('--model <names...>', 'models')
    .option('--dataset <names...>', 'data sets, by name or id')
    .option('--schedule <names...>', 'schedules of plain tasks')
    .option('--pool <names...>', 'pools')
    .option('--queue <names...>', 'queues of plain tasks')
    .action(async (team: string, flags: MoveFlags) => {
      const objects = ownedKinds.flatMap((kind) => (flags[kind] ?? []).map((name) => ({ kind, name })))
      if (objects.length === 0) throw usageFault('name what to move, as in --dag nightly --model churn')
      const move = await (await connect(flags)).moveToTeam(team, { objects })
      if (flags.json !== true) for (const warning of move.warnings) io.err(`warning: ${oneLine(warning)}`)
      printResult(io, flags, move, () =>
        move.moved.map(({ kind, name, from }) => oneLine(`moved ${kind} ${name} from ${from} to ${team}`)),
      )
    })
}
