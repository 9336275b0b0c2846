import { ApiError, type Client } from '@celeriac/client'
import type { TaskCallView } from '@celeriac/contracts/http'
import { printResult, withServer, type AddCommands, type RemoteFlags } from '../cli.ts'
import { connect } from '../client/connect.ts'
import { callTable, statsTable } from '../output/call-lines.ts'
import { localTime } from '../output/duration.ts'
import { withPage, type PageFlags } from './options.ts'
import { toFilter, withFilters, withScope, type FilterFlags } from './task-filters.ts'

const emptyHistory = [
  'the task history is empty',
  '  Calls are recorded while a scheduler is running on the broker of the workers.',
  '  If that is not its own broker, set CELERIAC_TASK_BROKER_URL for the scheduler.',
  '  Python workers must send events: start them with -E.',
].join('\n')

export const taskHistoryCommands: AddCommands = (task, { io }) => {
  withFilters(withPage(withServer(task.command('list'))))
    .description('list recorded calls of plain tasks, the most recently changed first')
    .action(async (flags: FilterFlags & PageFlags) => {
      const client = await connect(flags)
      const { limit, cursor, state } = flags
      const page = await client.listTaskCalls({ ...toFilter(flags), state: state?.join(','), limit, cursor })
      const text = callTable(page.items, io) || (await explainNothing(client))
      printResult(io, flags, page, () => text)
      if (page.next_cursor !== null && flags.json !== true) io.err(`more: add --cursor ${page.next_cursor}`)
    })

  withScope(withServer(task.command('stats')))
    .description('count and time the calls of each plain task, by default over the last 24 hours')
    .action(async (flags: FilterFlags & RemoteFlags) => {
      const client = await connect(flags)
      const { name, queue, worker, since, until } = flags
      const stats = await client.getTaskStats({ name, queue, worker, since, until })
      const text = statsTable(stats, io) || (await explainNothing(client))
      printResult(io, flags, stats, () => [`${localTime(stats.since)} to ${localTime(stats.until)}`, text])
    })
}

export async function explainNothing(client: Client): Promise<string> {
  const { items } = await client.listTaskCalls({ limit: 1 })
  return items.length === 0 ? emptyHistory : 'no calls match'
}

/** Null if the call is not recorded, or the scheduler has no history. */
export async function findCall(client: Client, id: string): Promise<TaskCallView | null> {
  try {
    return await client.getTaskCall(id)
  } catch (error) {
    if (error instanceof ApiError && (error.status === 404 || error.status === 409)) return null
    throw error
  }
}
