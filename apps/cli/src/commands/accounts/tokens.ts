import type { BodyOf } from '@celeriac/client'
import { roles, tokenScopes, type TokenScope } from '@celeriac/core'
import { Option } from 'commander'
import { printResult, type AddCommands, type RemoteFlags } from '../../cli.ts'
import { connect } from '../../client/connect.ts'
import { defineClientCommand, defineCommand, exampleId } from '../../define-command.ts'
import { tokenTable } from '../../output/account-tables.ts'
import { withPage, type PageFlags, wholeNumber } from '../options.ts'

interface CreateFlags extends RemoteFlags {
  readonly scope?: readonly TokenScope[]
  readonly model?: readonly string[]
  readonly role?: string
  readonly days: number
  readonly neverExpires?: boolean
}

export const tokenCommands: AddCommands = (program, { io }) => {
  const tokens = defineCommand(program, 'tokens', { group: 'Accounts' })
    .description('API tokens for programs')
    .examples('celeriac tokens list')

  withPage(defineClientCommand(tokens, 'list', { json: 'tokenPage' }))
    .description('list your API tokens, newest first')
    .examples('celeriac tokens list --all')
    .option('--all', 'list the tokens of all users (admin only)')
    .action(async (flags: PageFlags & { readonly all?: boolean }) => {
      const { limit, cursor, all } = flags
      const page = await (await connect(flags)).listTokens({ limit, cursor, all })
      printResult(
        io,
        flags,
        page,
        () => tokenTable(page.items, io) || 'no tokens; create one with celeriac tokens create',
      )
    })

  defineClientCommand(tokens, 'create', { json: 'createdToken' })
    .description('create an API token; it is shown only once')
    .examples(
      'celeriac tokens create nightly --days 30',
      'celeriac tokens create checkout --model fraud churn',
      'celeriac tokens create dashboard --role viewer --scope read',
    )
    .jsonNote('The token itself, shown only once.')
    .argument('<name>', "name that describes the token's purpose")
    .addOption(
      new Option('--scope <scopes...>', 'scopes of the token (default: read run)').choices(tokenScopes),
    )
    .addOption(
      new Option('--role <role>', 'limit the token to this role (default: your role)').choices(roles),
    )
    .option('--model <names...>', 'allow nothing but predictions with these models')
    .option('--days <count>', 'expire the token after this many days', wholeNumber, 90)
    .option('--never-expires', 'keep the token valid until it is revoked')
    .action(async (name: string, flags: CreateFlags) => {
      const body = {
        name,
        scopes: flags.scope,
        models: flags.model,
        role: flags.role,
        expires_in_days: flags.neverExpires === true ? null : flags.days,
      }
      const created = await (await connect(flags)).createToken(body as BodyOf<'createToken'>)
      printResult(io, flags, created, () => created.secret)
    })

  defineClientCommand(tokens, 'revoke', { json: 'token' })
    .description('revoke a token')
    .examples(`celeriac tokens revoke ${exampleId}`)
    .argument('<id>', 'id of the token')
    .action(async (id: string, flags: RemoteFlags) => {
      const token = await (await connect(flags)).revokeToken(id)
      printResult(io, flags, token, () => `revoked ${token.name} (${token.prefix}…)`)
    })
}
