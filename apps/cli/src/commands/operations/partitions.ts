import { buildTopology, createAmqpBroker, withoutCeleryQueue } from '@celeriac/broker'
import { maxPartitionCount } from '@celeriac/core'
import { silentLogger, systemClock } from '@celeriac/runtime'
import { schedulerConfigSchema } from '@celeriac/scheduler/config'
import type { z } from 'zod'
import { usageFault } from '../../cli-fault.ts'
import { printResult, type AddCommands } from '../../cli.ts'
import { amqpClientConfigSchema } from '../../broker-config.ts'
import { readSettings } from '../../config.ts'
import { defineCommand } from '../../define-command.ts'
import type { Io } from '../../io.ts'
import type { partitionsSchema } from '../../json-schemas.ts'
import { renderTable } from '../../output/table.ts'

type Flags = Readonly<Record<string, unknown>> & { readonly set?: string; readonly json?: boolean }
type Report = z.output<typeof partitionsSchema>

const settings = {
  ...amqpClientConfigSchema,
  databaseUrl: { ...schedulerConfigSchema.databaseUrl, description: 'PostgreSQL that the schedulers use.' },
} as const

export const partitionsCommand: AddCommands = (program, { io }) => {
  defineCommand(program, 'partitions', { group: 'Maintenance', json: 'partitions' })
    .description("show the engine's partitions, or change their number without stopping runs")
    .examples('celeriac partitions', 'celeriac partitions --set 16')
    .settings(settings)
    .option(
      '--set <count>',
      `spread new runs over 1 to ${maxPartitionCount} partitions; releases without this command cannot use the database afterwards`,
    )
    .action(async (flags: Flags) => {
      const report = await carryOut(flags.set === undefined ? null : countOf(flags.set), flags)
      printResult(io, flags, report, () => reportText(report, io))
    })
}

function countOf(text: string): number {
  if (/^[1-9]\d*$/.test(text) && Number(text) <= maxPartitionCount) return Number(text)
  throw usageFault(`--set takes a whole number from 1 to ${maxPartitionCount}`)
}

async function carryOut(count: number | null, flags: Flags): Promise<Report> {
  const { config } = await readSettings(settings, flags)
  // These take long to load, and the other commands of the broker need neither.
  const { changePartitionCount, hearSchedulers, partitionStandings } = await import('@celeriac/scheduler')
  const { createPgStore } = await import('@celeriac/store')
  const topology = buildTopology({ prefix: config.queuePrefix })
  const broker = createAmqpBroker({
    url: config.amqpUrl,
    topology: withoutCeleryQueue(topology),
    name: 'celeriac partitions',
    logger: silentLogger(),
  })
  const store = createPgStore({ url: config.databaseUrl })
  const installation = { store, broker, topology, clock: systemClock }
  try {
    await store.start()
    await broker.start()
    const schedulers = await hearSchedulers(installation)
    const layout = await (count === null
      ? store.readPartitionLayout()
      : changePartitionCount(count, installation))
    const standings = await partitionStandings(layout, schedulers, installation)
    return {
      count: layout.count,
      schedulers: schedulers.length,
      items: standings.map(({ partition, owner, openRuns }) => ({ partition, owner, open_runs: openRuns })),
    }
  } finally {
    await broker.stop()
    await store.stop()
  }
}

function reportText({ count, schedulers, items }: Report, io: Io): string {
  const table = renderTable<Report['items'][number]>(
    [
      { title: 'PARTITION', value: ({ partition }) => String(partition), align: 'right' },
      { title: 'NEW RUNS', value: ({ partition }) => (partition < count ? 'yes' : 'no') },
      { title: 'OPEN RUNS', value: ({ open_runs }) => String(open_runs), align: 'right' },
      { title: 'OWNER', value: ({ owner }) => owner ?? '-', shrinksTo: 20 },
    ],
    items,
    io,
  )
  const lines = [table, `partitions for new runs: ${count}; live schedulers: ${schedulers}`]
  if (schedulers > 0 && items.some(({ owner }) => owner === null))
    lines.push('next: celeriac partitions; a new partition gets its owner within seconds')
  return lines.join('\n')
}
