import type { Client } from '@celeriac/client'
import { printResult, type AddCommands, type RemoteFlags } from '../../cli.ts'
import { connect } from '../../client/connect.ts'
import { defineClientCommand } from '../../define-command.ts'

export const consoleCommand: AddCommands = (program, { io }) => {
  defineClientCommand(program, 'console', { group: 'Services', json: 'consoleLink' })
    .description('print a sign-in link to the console; it works once and expires in ten minutes')
    .firstScreen(8, 'print a sign-in link to the web console')
    .synonyms('ui', 'web', 'dashboard', 'flower')
    .examples('celeriac console')
    .action(async (flags: RemoteFlags) => {
      const link = await consoleLink(await connect(flags))
      printResult(io, flags, link, () => link.url)
    })
}

/** What is behind the `#` stays in the browser: no log and no other site sees it. */
export async function consoleLink(
  client: Client,
): Promise<{ readonly url: string; readonly expires_at: string }> {
  const { link, expires_at } = await client.createSessionLink()
  return { url: `${client.server}/#link=${link}`, expires_at }
}
