import type { Client } from '@celeriac/client'
import type { CallerView, LoginView } from '@celeriac/contracts/http'
import { printResult, type AddCommands, type Cli, type RemoteFlags } from '../../cli.ts'
import { connect, findLogin } from '../../client/connect.ts'
import { createCheckedClient } from '../../client/api-client.ts'
import { removeLogin, writeLogin } from '../../client/login-file.ts'
import { placeOf } from '../../client/place.ts'
import { isTyped, readSecrets } from '../../client/read-secret.ts'
import { loginWithSso } from '../../client/sso-login.ts'
import { usageFault } from '../../cli-fault.ts'
import { InvalidArgumentError, Option } from 'commander'
import { userInfo } from 'node:os'
import { defineClientCommand } from '../../define-command.ts'

/** A password from the terminal without an echo, or from standard input. */
export const passwordOf = async (cli: Cli, prompt: string): Promise<string> =>
  (await secretsOf(cli, [prompt]))[0] ?? ''

const secretsOf = ({ io }: Cli, prompts: readonly string[]): Promise<readonly string[]> =>
  io.readSecrets?.(prompts) ?? readSecrets(prompts)

interface LoginFlags extends RemoteFlags {
  readonly username?: string
  readonly sso?: boolean
  readonly port?: number
}

function parsePort(text: string): number {
  const port = Number(text)
  if (Number.isInteger(port) && port >= 1_024 && port <= 65_535) return port
  throw new InvalidArgumentError('expected a port from 1024 to 65535')
}

function findUserName(): string {
  try {
    return userInfo().username
  } catch {
    throw usageFault('this user id has no name on this machine; pass --username')
  }
}

/** At a terminal, single sign-on is the default if the server has it. Scripts that pipe a password keep working. */
async function logIn(client: Client, flags: LoginFlags, cli: Cli): Promise<LoginView> {
  const isSso =
    flags.sso ?? (flags.username === undefined && isTyped() && (await client.getSession()).is_sso_on === true)
  if (isSso) return loginWithSso(client, cli.io, flags.port)
  const username = flags.username ?? findUserName()
  return client.login({ username, password: await passwordOf(cli, `password for ${username}: `) })
}

export const loginCommands: AddCommands = (program, cli) => {
  const { io } = cli
  defineClientCommand(program, 'login', { group: 'Accounts', json: 'loggedIn' })
    .description(
      'log in through your browser, or with a password that is prompted for or read from standard input',
    )
    .examples('celeriac login --username ann', 'celeriac login --username ci --json < password.txt')
    .option('--username <name>', 'default: your user name on this machine')
    .addOption(
      new Option('--sso', 'use single sign-on (default at a terminal, if the server has it)').conflicts(
        'username',
      ),
    )
    .addOption(
      new Option('--port <port>', 'port on 127.0.0.1 to which the browser returns (default: any free port)')
        .argParser(parsePort)
        .implies({ sso: true })
        .conflicts('username'),
    )
    .action(async (flags: LoginFlags) => {
      const place = await placeOf(flags)
      const { token, expires_at, user } = await logIn(createCheckedClient(place.server, null), flags, cli)
      const before = await findLogin(place)
      const file = await writeLogin(place.loginDir, {
        server: place.server,
        username: user.username,
        token,
        expires_at,
      })
      // One that an earlier version kept in the data directory would go before this one.
      if (before !== null && before.folder !== place.loginDir) await removeLogin(before.folder)
      printResult(
        io,
        flags,
        { username: user.username, role: user.role, expires_at, file },
        () => `logged in as ${user.username} (${user.role}) until ${expires_at}`,
      )
      if (place.token !== null)
        io.err('CELERIAC_API_TOKEN or --token is set, and takes precedence over the login')
    })

  defineClientCommand(program, 'logout', { group: 'Accounts', json: 'loggedOut' })
    .description('log out of this server')
    .examples('celeriac logout', 'celeriac logout --all')
    .option('--all', 'log out on all machines')
    .action(async (flags: RemoteFlags & { readonly all?: boolean }) => {
      const place = await placeOf(flags)
      const found = await findLogin(place)
      if (found === null) throw usageFault('you are not logged in to this server')
      const { login, folder } = found
      const client = createCheckedClient(place.server, login.token)
      try {
        const ended = await (flags.all === true ? client.logoutAll() : client.logout())
        printResult(io, flags, ended, () => `logged out ${login.username}`)
      } finally {
        // A token that the server does not know any more is of no use either.
        await removeLogin(folder)
      }
    })

  defineClientCommand(program, 'password', { group: 'Accounts', json: 'loggedOut' })
    .description(
      'change your password and end your other logins; prompts for the old and new password, or reads two lines of input',
    )
    .examples('celeriac password', 'celeriac password --json < two-lines.txt')
    .action(async (flags: RemoteFlags) => {
      const client = await connect(flags)
      const prompts = ['current password: ', 'new password: ', ...(isTyped() ? ['new password again: '] : [])]
      const [current = '', next = '', again = next] = await secretsOf(cli, prompts)
      if (again !== next) throw usageFault('the new passwords do not match')
      const ended = await client.changePassword({ current, new: next })
      printResult(io, flags, ended, () => `password changed; other logins ended: ${ended.revoked}`)
    })

  defineClientCommand(program, 'whoami', { group: 'Accounts', json: 'caller' })
    .description('show the current user and permissions')
    .examples('celeriac whoami')
    .action(async (flags: RemoteFlags) => {
      const caller = await (await connect(flags)).me()
      printResult(io, flags, caller, () => callerLine(caller))
    })
}

const callerLine = ({ kind, user, role, scopes, token }: CallerView): string => {
  const who = user?.username ?? (kind === 'configured' ? 'the configured admin token' : (token?.name ?? ''))
  const until = token?.expires_at == null ? '' : ` until ${token.expires_at}`
  const rights = token?.models
    ? `may only predict with ${token.models.join(', ')}`
    : `${role}, scopes ${scopes.join(', ') || 'none'}`
  return `${who}: ${rights} (${kind}${until})`
}
