import { describeAllowList } from '@celeriac/core'
import type { ConnectionCheckView, ConnectionView } from '@celeriac/contracts/http'
import { printResult, type AddCommands, type RemoteFlags } from '../../cli.ts'
import { connect } from '../../client/connect.ts'
import { defineClientCommand, defineCommand } from '../../define-command.ts'
import { oneLine } from '../../output/legible.ts'
import { renderTable } from '../../output/table.ts'
import { wholeNumber } from '../options.ts'

const none = 'no live worker has a connection; set CELERIAC_CONNECTION_<NAME> on a worker and restart it'
/** The server waits longer than the timeout, because each worker has to start Python first. */
const marginS = 30

/** A line instead of a table row, so that a long cause is never cut off. */
const resultLine = ({ name, worker, ok, message }: ConnectionCheckView): string =>
  oneLine(`${ok ? 'ok    ' : 'failed'}  ${name} on ${worker}: ${message}`)

export const connectionCommands: AddCommands = (program, cli) => {
  const { io } = cli
  const connections = defineCommand(program, 'connections', { group: 'Fleet' })
    .description('list and check the connections of the workers')
    .examples('celeriac connections list')

  defineClientCommand(connections, 'list', { json: 'connectionList' })
    .description('list connections, and the workers that have them')
    .examples('celeriac connections list --json')
    .action(async (flags: RemoteFlags) => {
      const client = await connect(flags)
      const list = await client.listConnections()
      const table = renderTable<ConnectionView>(
        [
          { title: 'connection', value: ({ name }) => name },
          { title: 'kind', value: ({ kind }) => kind },
          ...(list.items.some(({ teams, dags }) => teams ?? dags)
            ? [{ title: 'reserved for', value: describeAllowList, shrinksTo: 12 }]
            : []),
          { title: 'workers', value: ({ workers }) => workers.join(' '), shrinksTo: 12 },
        ],
        list.items,
        io,
      )
      printResult(io, flags, list, () => table || none)
    })

  defineClientCommand(connections, 'check', { json: 'connectionCheck' })
    .description('try connections from every worker that has them; a command is found, not run')
    .examples('celeriac connections check', 'celeriac connections check shop --timeout 30')
    .jsonNote('Also printed when a check fails (exit code 1).')
    .argument('[name]', 'name of the connection; default: all')
    .option('--timeout <seconds>', 'how long to wait for each server, at most 60', wholeNumber, 10)
    .action(async (name: string | undefined, flags: RemoteFlags & { readonly timeout: number }) => {
      const client = await connect(flags)
      const query = { timeout_s: flags.timeout, ...(name !== undefined && { name }) }
      const checked = await client.checkConnections(query, { timeoutMs: (flags.timeout + marginS) * 1_000 })
      const { items } = checked
      printResult(io, flags, checked, () => (items.length === 0 ? none : items.map(resultLine)))
      if (items.length === 0 || items.some(({ ok }) => !ok)) cli.end('runFailed')
    })
}
