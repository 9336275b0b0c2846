import { resolve } from 'node:path'
import type { z } from 'zod'
import { printJson, printResult, type AddCommands, type RemoteFlags } from '../../cli.ts'
import { usageFault } from '../../cli-fault.ts'
import { readContexts, writeContexts, type Contexts } from '../../client/contexts-file.ts'
import { findContext } from '../../client/place.ts'
import { clientConfigSchema, readSettings } from '../../config.ts'
import { defineClientCommand, defineCommand } from '../../define-command.ts'
import type { Io } from '../../io.ts'
import { renderTable } from '../../output/table.ts'
import type { contextSchema } from '../../json-schemas.ts'
import { teamColumn } from '../../output/team-column.ts'

type ContextRow = z.output<typeof contextSchema>

export const contextCommands: AddCommands = (program, { io }) => {
  const context = defineCommand(program, 'context', { group: 'Accounts' })
    .description('manage named servers, and choose the default one')
    .examples('celeriac context list')

  defineCommand(context, 'list', { json: 'contextList' })
    .description('list the named servers')
    .examples('celeriac context list --json')
    .action(async (flags: RemoteFlags) => {
      const rows = rowsOf(await readContexts())
      const none = 'no contexts; add one with celeriac context add NAME --server URL'
      printResult(io, flags, { items: rows }, () => contextTable(rows, io) || none)
    })

  defineClientCommand(context, 'add', { json: 'context' })
    .description(
      'add a named server and make it the default; with --data-dir (or a server on this machine), use its admin token too',
    )
    .examples(
      'celeriac context add production --server https://celeriac.example.org',
      'celeriac context add here --data-dir .celeriac',
    )
    .argument('<name>', 'context name; an existing context is updated')
    .action(async (name: string, flags: RemoteFlags) => {
      if (!/^[a-z0-9][\w.@-]{0,99}$/i.test(name))
        throw usageFault(
          `a name must start with a letter or digit, and contain only letters, digits and . _ @ -: ${name}`,
        )
      if (flags.context !== undefined)
        throw usageFault('pass the name of the new context as the argument, not as --context')
      const { config, origins } = await readSettings(clientConfigSchema, { ...flags })
      const hasDataDir = origins.dataDir !== 'default' || origins.server === 'default'
      const added = {
        server: config.server,
        ...(config.team !== null && { team: config.team }),
        data_dir: hasDataDir ? resolve(config.dataDir) : null,
      }
      const { contexts } = await readContexts()
      await keep({ current: name, contexts: { ...contexts, [name]: added } }, name, flags, io)
    })

  defineCommand(context, 'use', { json: 'context' })
    .description('make this context the default')
    .examples('celeriac context use production')
    .argument('<name>', 'name of the context')
    .action(async (name: string, flags: RemoteFlags) => {
      const contexts = await readContexts()
      findContext(contexts, name)
      await keep({ ...contexts, current: name }, name, flags, io)
    })

  defineCommand(context, 'remove', { json: 'context' })
    .description('remove a context; your login to its server is kept')
    .examples('celeriac context remove production')
    .jsonNote('The removed context.')
    .argument('<name>', 'name of the context')
    .action(async (name: string, flags: RemoteFlags) => {
      const before = await readContexts()
      findContext(before, name)
      const { [name]: _removed, ...contexts } = before.contexts
      await writeContexts({ current: before.current === name ? null : before.current, contexts })
      const removed = rowsOf(before).find((row) => row.name === name)
      printResult(io, flags, removed, () => `forgot ${name}`)
    })
}

async function keep(contexts: Contexts, name: string, { json }: RemoteFlags, io: Io): Promise<void> {
  await writeContexts(contexts)
  const row = rowsOf(contexts).find((candidate) => candidate.name === name)
  if (json === true) printJson(io, row)
  else io.out(`commands go to ${name} (${row?.server ?? ''}); log in there with: celeriac login`)
}

const rowsOf = ({ contexts, current }: Contexts): readonly ContextRow[] =>
  Object.entries(contexts).map(([name, context]) => ({ name, ...context, is_current: name === current }))

const contextTable = (rows: readonly ContextRow[], io: Io): string =>
  renderTable<ContextRow>(
    [
      { title: '', value: (row) => (row.is_current ? '*' : '') },
      { title: 'name', value: (row) => row.name, shrinksTo: 8 },
      { title: 'server', value: (row) => row.server, shrinksTo: 16 },
      ...teamColumn(rows),
      { title: 'data directory', value: (row) => row.data_dir ?? '', shrinksTo: 16 },
    ],
    rows,
    io,
  )
