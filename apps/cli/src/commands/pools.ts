import { importedPoolsSchema, poolListSchema, poolSchema, type PoolView } from '@celeriac/contracts/http'
import { poolModes, sumOf } from '@celeriac/core'
import { InvalidArgumentError, Option } from 'commander'
import { aboutFile } from '../cli-fault.ts'
import { printResult, withServer, type AddCommands, type RemoteFlags } from '../cli.ts'
import { connect } from '../client/connect.ts'
import { renderTable, type Column } from '../output/table.ts'
import { readInput } from './read-input.ts'

const path = '/api/v1/pools'
const pathOf = (name: string): string => `${path}/${encodeURIComponent(name)}`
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
  throw new InvalidArgumentError('a number that is not negative is expected')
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
  const pools = program.command('pools').description("how runs share the workers' slots")
  const table = (items: readonly PoolView[]): string => renderTable(columns, items, io)

  withServer(pools.command('list'))
    .description('list the pools, with what runs and waits in each')
    .action(async (flags: RemoteFlags) => {
      const list = await (await connect(flags)).get(path, poolListSchema)
      printResult(io, flags, list, () => `${table(list.items)}${list.in_use ? '' : `\n${notInUse}`}`)
    })

  withServer(pools.command('set'))
    .description('define a pool, or change the settings that are given; for admins')
    .argument('<pool>', 'name of the pool')
    .option('--weight <number>', 'busy pools share the slots in proportion to this', amount)
    .option('--min-share <slots>', 'slots that it gets before weights count', amount)
    .addOption(new Option('--mode <mode>', 'the oldest run first, or equal shares').choices(poolModes))
    .option('--max-running <count>', 'most operators at a time; 0 pauses, none lifts the limit', (text) =>
      text === 'none' ? text : amount(text),
    )
    .action(async (name: string, flags: SetFlags) => {
      const { weight, minShare, mode, maxRunning } = flags
      const body = {
        weight,
        min_share: minShare,
        mode,
        max_running: maxRunning === 'none' ? null : maxRunning,
      }
      const pool = await (await connect(flags)).patch(pathOf(name), poolSchema, { body })
      printResult(io, flags, pool, () => table([pool]))
    })

  withServer(pools.command('remove'))
    .description('remove a pool; its runs go on with default settings; for admins')
    .argument('<pool>', 'name of the pool')
    .action(async (name: string, flags: RemoteFlags) => {
      const pool = await (await connect(flags)).delete(pathOf(name), poolSchema)
      printResult(io, flags, pool, () => `removed the pool ${pool.name}`)
    })

  withServer(pools.command('import'))
    .description("define the pools of Spark's fairscheduler.xml; for admins")
    .argument('<file>', 'the XML file; - is standard input')
    .action(async (file: string, flags: RemoteFlags) => {
      const client = await connect(flags)
      const body = { xml: await readInput(file) }
      const imported = await aboutFile(file, client.post(path, importedPoolsSchema, { body }))
      if (flags.json !== true) for (const warning of imported.warnings) io.err(`warning: ${warning}`)
      printResult(io, flags, imported, () => table(imported.items))
    })
}
