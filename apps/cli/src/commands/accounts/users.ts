import type { BodyOf } from '@celeriac/client'
import type { UserView } from '@celeriac/contracts/http'
import { roles } from '@celeriac/core'
import { Argument, Option } from 'commander'
import { printResult, type AddCommands, type RemoteFlags } from '../../cli.ts'
import { connect } from '../../client/connect.ts'
import { defineClientCommand, defineCommand } from '../../define-command.ts'
import { userTable, auditTable } from '../../output/account-tables.ts'
import { passwordOf } from './login.ts'
import { withPage, type PageFlags } from '../options.ts'

export const userCommands: AddCommands = (program, cli) => {
  const { io } = cli
  const users = defineCommand(program, 'users', { group: 'Accounts' })
    .description('manage users (admin only)')
    .examples('celeriac users list')
  const print = (user: UserView, flags: RemoteFlags): void => {
    printResult(io, flags, user, () => `${user.username}: ${user.role}${user.disabled ? ', disabled' : ''}`)
  }
  const change = async (name: string, body: object, flags: RemoteFlags): Promise<void> =>
    print(await (await connect(flags)).patchUser(name, body), flags)

  withPage(defineClientCommand(users, 'list', { json: 'userPage' }))
    .description('list users by name')
    .examples('celeriac users list -n 200')
    .action(async (flags: PageFlags) => {
      const { limit, cursor } = flags
      const page = await (await connect(flags)).listUsers({ limit, cursor })
      printResult(
        io,
        flags,
        page,
        () => userTable(page.items, io) || 'no users; create one with celeriac users add',
      )
    })

  defineClientCommand(users, 'add', { json: 'user' })
    .description('create a user; the password is prompted for or read from standard input')
    .examples('celeriac users add ann --role editor --email ann@example.org')
    .argument('<username>', 'letters, digits and . _ @ + -')
    .addOption(new Option('--role <role>', 'role of the user').choices(roles).default('viewer'))
    .option('--email <address>', 'e-mail address of the user')
    .action(async (username: string, flags: RemoteFlags & { role: string; email?: string }) => {
      const password = await passwordOf(cli, `password for ${username}: `)
      const body = { username, password, role: flags.role, email: flags.email ?? null }
      print(await (await connect(flags)).createUser(body as BodyOf<'createUser'>), flags)
    })

  defineClientCommand(users, 'set-role', { json: 'user' })
    .description("change a user's role")
    .examples('celeriac users set-role ann admin')
    .argument('<username>', 'name or id of the user')
    .addArgument(new Argument('<role>', 'the new role').choices(roles))
    .action((username: string, role: string, flags: RemoteFlags) => change(username, { role }, flags))

  defineClientCommand(users, 'disable', { json: 'user' })
    .description('disable a user and revoke all their logins and API tokens')
    .examples('celeriac users disable ann')
    .argument('<username>', 'name or id of the user')
    .action((username: string, flags: RemoteFlags) => change(username, { disabled: true }, flags))

  defineClientCommand(users, 'enable', { json: 'user' })
    .description('enable a user; their old logins and tokens stay revoked')
    .examples('celeriac users enable ann')
    .argument('<username>', 'name or id of the user')
    .action((username: string, flags: RemoteFlags) => change(username, { disabled: false }, flags))

  defineClientCommand(users, 'reset-password', { json: 'user' })
    .description(
      'set a new password, prompted for or read from standard input; revokes all logins and API tokens',
    )
    .examples('celeriac users reset-password ann')
    .argument('<username>', 'name or id of the user')
    .action(async (username: string, flags: RemoteFlags) => {
      await change(username, { password: await passwordOf(cli, `new password for ${username}: `) }, flags)
    })
}

export const auditCommand: AddCommands = (program, { io }) => {
  withPage(defineClientCommand(program, 'audit', { group: 'Accounts', json: 'auditPage' }))
    .description('show the audit log, newest first (admin only)')
    .examples('celeriac audit -n 20', 'celeriac audit --json')
    .action(async (flags: PageFlags) => {
      const { limit, cursor } = flags
      const page = await (await connect(flags)).listAudit({ limit, cursor })
      printResult(io, flags, page, () => auditTable(page.items, io) || 'nothing yet')
    })
}
