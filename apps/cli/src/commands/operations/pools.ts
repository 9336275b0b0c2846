import type { BodyOf } from '@celeriac/client'
import type { PoolView } from '@celeriac/contracts/http'
import { poolModes, sumOf } from '@celeriac/core'
import { InvalidArgumentError, Option } from 'commander'
import { aboutFile } from '../../cli-fault.ts'
import { printResult, type AddCommands, type RemoteFlags } from '../../cli.ts'
import { connect } from '../../client/connect.ts'
import { defineClientCommand, defineCommand } from '../../define-command.ts'
import { renderTable, type Column } from '../../output/table.ts'
import { readInput } from '../read-input.ts'
import { teamColumn } from '../../output/team-column.ts'

const notInUse = 'pools are not in use yet; to begin: celeriac pools set default'

interface SetFlags extends RemoteFlags {
  readonly weight?: number
  readonly minShare?: number
  readonly mode?: string
  readonly maxRunning?: number | 'none'
}

/** `Number` alone would read an empty shell variable as 0, which pauses a pool. */
function amount(text: string): number {
  if (/^\d{1,9}(\.\d+)?$/.test(text)) return Number(text)
  throw new InvalidArgumentError('expected a number that is 0 or greater')
}

const total = (title: 'running' | 'waiting' | 'share'): Column<PoolView> => ({
  title,
  align: 'right',
  value: ({ executors }) => String(Number(sumOf(executors, (one) => one[title]).toFixed(1))),
})

const columns: readonly Column<PoolView>[] = [
  { title: 'pool', value: (pool) => pool.name, shrinksTo: 12 },
  { title: 'mode', value: (pool) => pool.mode },
  { title: 'weight', align: 'right', value: (pool) => String(pool.weight) },
  { title: 'min share', align: 'right', value: (pool) => String(pool.min_share) },
  { title: 'limit', align: 'right', value: (pool) => String(pool.max_running ?? 'none') },
  total('share'),
  total('running'),
  total('waiting'),
]

export const poolCommands: AddCommands = (program, { io }) => {
  const pools = defineCommand(program, 'pools', { group: 'Fleet' })
    .description('manage the pools through which runs share worker slots')
    .examples('celeriac pools list')
  const table = (items: readonly PoolView[]): string =>
    renderTable<PoolView>([...columns, ...teamColumn(items)], items, io)

  defineClientCommand(pools, 'list', { json: 'poolList' })
    .description('list pools with their running and waiting operators')
    .examples('celeriac pools list --json')
    .action(async (flags: RemoteFlags) => {
      const list = await (await connect(flags)).listPools()
      printResult(io, flags, list, () => `${table(list.items)}${list.in_use ? '' : `\n${notInUse}`}`)
    })

  defineClientCommand(pools, 'set', { json: 'pool' })
    .description('create a pool or change its settings (admin only)')
    .examples(
      'celeriac pools set production --weight 3 --min-share 2',
      'celeriac pools set warehouse --max-running 4',
    )
    .argument('<pool>', 'name of the pool')
    .option('--weight <number>', 'busy pools share slots in proportion to their weights', amount)
    .option('--min-share <slots>', 'slots that the pool gets before weights apply', amount)
    .addOption(
      new Option('--mode <mode>', 'oldest run first, or equal shares for all runs').choices(poolModes),
    )
    .option(
      '--max-running <count>',
      'maximum number of running operators; 0 pauses the pool, none removes the limit',
      (text) => (text === 'none' ? text : amount(text)),
    )
    .action(async (name: string, flags: SetFlags) => {
      const { weight, minShare, mode, maxRunning } = flags
      const body = {
        weight,
        min_share: minShare,
        mode,
        max_running: maxRunning === 'none' ? null : maxRunning,
      }
      const pool = await (await connect(flags)).setPool(name, body as BodyOf<'setPool'>)
      printResult(io, flags, pool, () => table([pool]))
    })

  defineClientCommand(pools, 'remove', { json: 'pool' })
    .description('remove a pool; its runs continue with default settings (admin only)')
    .examples('celeriac pools remove warehouse')
    .jsonNote('The pool with its default settings.')
    .argument('<pool>', 'name of the pool')
    .action(async (name: string, flags: RemoteFlags) => {
      const pool = await (await connect(flags)).removePool(name)
      printResult(io, flags, pool, () => `removed the pool ${pool.name}`)
    })

  defineClientCommand(pools, 'import', { json: 'importedPools' })
    .description("import pools from Spark's fairscheduler.xml (admin only)")
    .examples('celeriac pools import fairscheduler.xml')
    .argument('<file>', 'the XML file; - reads standard input')
    .action(async (file: string, flags: RemoteFlags) => {
      const client = await connect(flags)
      const body = { xml: await readInput(file) }
      const imported = await aboutFile(file, client.importPools(body))
      if (flags.json !== true) for (const warning of imported.warnings) io.err(`warning: ${warning}`)
      printResult(io, flags, imported, () => table(imported.items))
    })
}
