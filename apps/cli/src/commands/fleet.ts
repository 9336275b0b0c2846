import type { WorkerView } from '@celeriac/contracts/http'
import { printResult, withServer, type AddCommands, type RemoteFlags } from '../cli.ts'
import { connect } from '../client/connect.ts'
import { readTaskBrokerState } from '../client/task-broker-state.ts'
import { localTime } from '../output/duration.ts'
import { legible } from '../output/legible.ts'
import { offerLines } from '../output/offer-table.ts'
import { renderTable } from '../output/table.ts'

const pauseNotice = ({ name, paused }: WorkerView): readonly string[] =>
  paused === undefined ? [] : ['', `${legible(name)} is not accepting operators:`, `  ${legible(paused)}`]

export const fleetCommands: AddCommands = (program, { io }) => {
  withServer(program.command('workers'))
    .description('list live workers')
    .action(async (flags: RemoteFlags) => {
      const client = await connect(flags)
      const list = await client.listWorkers()
      const table = renderTable<WorkerView>(
        [
          { title: 'worker', value: (worker) => worker.name, shrinksTo: 12 },
          { title: 'queues', value: (worker) => worker.queues.join(' '), shrinksTo: 8 },
          {
            title: 'running',
            align: 'right',
            value: ({ active, concurrency }) => `${active ?? '?'}/${concurrency ?? '?'}`,
          },
          { title: 'done', align: 'right', value: (worker) => String(worker.processed ?? '') },
          { title: 'seen', value: (worker) => localTime(worker.last_seen_at) },
        ],
        list.items,
        io,
      )
      printResult(io, flags, list, () => [
        table || 'no workers',
        ...offerLines(list.items, io),
        ...list.items.flatMap(pauseNotice),
      ])
    })

  withServer(program.command('queues'))
    .description("show depth and consumers of the engine's queues")
    .action(async (flags: RemoteFlags) => {
      const client = await connect(flags)
      const list = await client.listQueues()
      const table = renderTable<(typeof list.items)[number]>(
        [
          { title: 'queue', value: (depth) => depth.queue },
          { title: 'messages', align: 'right', value: (depth) => String(depth.messages) },
          { title: 'consumers', align: 'right', value: (depth) => String(depth.consumers) },
        ],
        list.items,
        io,
      )
      printResult(io, flags, list, () => table)
      if (flags.json !== true && (await readTaskBrokerState(client)) !== null)
        io.err('the queues of the task broker are not listed; see waiting calls with `celeriac task list`')
    })
}
