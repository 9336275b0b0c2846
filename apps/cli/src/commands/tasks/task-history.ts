import { ApiError, type Client } from '@celeriac/client'
import type { TaskCallView, TaskView } from '@celeriac/contracts/http'
import { setTimeout as delay } from 'node:timers/promises'
import { printResult, type AddCommands, type RemoteFlags } from '../../cli.ts'
import { connect } from '../../client/connect.ts'
import { readTaskBrokerState } from '../../client/task-broker-state.ts'
import { defineClientCommand } from '../../define-command.ts'
import { callTable, statsTable } from '../../output/call-lines.ts'
import { localTime } from '../../output/duration.ts'
import { defineCallCommand, withCalls } from '../../tasks/call-source.ts'
import { withPage, type PageFlags } from '../options.ts'
import { toFilter, withFilters, withScope, type FilterFlags } from './task-filters.ts'

function adviseOnBroker(state: string | null): string {
  if (state === null) return 'If that is not its own broker, set CELERIAC_TASK_BROKER_URL for the scheduler.'
  return state === 'ok'
    ? 'The scheduler is connected to its task broker. Check that the workers use the same URL and prefix.'
    : `The scheduler's task broker is ${state}. Its log has the cause; check CELERIAC_TASK_BROKER_URL.`
}

const explainEmptyHistory = async (client: Client): Promise<string> =>
  [
    'the task history is empty',
    '  Calls are recorded while a scheduler is running on the broker of the workers.',
    `  ${adviseOnBroker(await readTaskBrokerState(client))}`,
    '  Python workers must send events: start them with -E.',
  ].join('\n')

export const taskListCommand: AddCommands = (task, cli) => {
  const { io } = cli
  withFilters(withPage(defineCallCommand(task, 'list', { json: 'taskCallPage' }, cli)))
    .description(
      'list recorded calls of plain tasks, the most recently changed first; without a scheduler, the failures or the waiting durable calls',
    )
    .commonOptions(
      '--name',
      '--queue',
      '--state',
      '--tag',
      '--since',
      '--error',
      '--search',
      '--limit',
      '--import',
    )
    .examples('celeriac task list --name shop.charge --state failed --since 2h')
    .action((flags: FilterFlags & PageFlags) =>
      withCalls(flags, cli, async (calls, client) => {
        const { limit, cursor, state } = flags
        const page = await calls.listTaskCalls({ ...toFilter(flags), state: state?.join(','), limit, cursor })
        const text =
          callTable(page.items, io) ||
          (client === null && state?.[0] === 'waiting'
            ? 'no durable calls wait'
            : await explainNothing(client))
        printResult(io, flags, page, () => text)
        if (page.is_sampled === true && flags.json !== true)
          io.err('some successes were sampled out; celeriac task stats counts them all')
        if (page.next_cursor !== null && flags.json !== true) io.err(`more: add --cursor ${page.next_cursor}`)
      }),
    )
}

export const taskStatsCommand: AddCommands = (task, { io }) => {
  withScope(defineClientCommand(task, 'stats', { json: 'taskStats' }))
    .description('count and time the calls of each plain task, by default over the last 24 hours')
    .examples('celeriac task stats --since 7d')
    .action(async (flags: FilterFlags & RemoteFlags) => {
      const client = await connect(flags)
      const { name, queue, worker, since, until } = flags
      const stats = await client.getTaskStats({ name, queue, worker, since, until })
      const text = statsTable(stats, io) || (await explainNothing(client))
      printResult(io, flags, stats, () => [`${localTime(stats.since)} to ${localTime(stats.until)}`, text])
    })
}

export async function explainNothing(client: Client | null): Promise<string> {
  if (client === null) return 'no failures match'
  const { items } = await client.listTaskCalls({ limit: 1 })
  return items.length === 0 ? explainEmptyHistory(client) : 'no calls match'
}

/** Workers send their records once a second, so a record can follow the stored result by this long. */
const recordLagMs = 3_000
const recordPollMs = 250

export const hasOutcome = ({ state, result, error }: TaskCallView): boolean =>
  state === 'succeeded' ? result !== null : error !== null && (state === 'failed' || state === 'rejected')

/** Null if the call is not recorded, or the scheduler has no history. Waits for the record of a call that has just ended. */
export async function findCall(client: Client, task: TaskView): Promise<TaskCallView | null> {
  const endedAt = (task.result ?? task.error) === null ? NaN : Date.parse(task.finished_at ?? '')
  const waitsUntil = Math.min(endedAt, Date.now()) + recordLagMs
  for (;;) {
    let call: TaskCallView | null = null
    try {
      call = await client.getTaskCall(task.id)
    } catch (error) {
      if (error instanceof ApiError && error.status === 409) return null
      if (!(error instanceof ApiError && error.status === 404)) throw error
    }
    if (!(Date.now() < waitsUntil) || (call !== null && hasOutcome(call))) return call
    await delay(recordPollMs)
  }
}

/** Replaces the result backend's value or error, which is not redacted, with the recorded one. */
export const withRecordedOutcome = (task: TaskView, call: TaskCallView): TaskView => ({
  ...task,
  result: task.result && { ...task.result, value: call.result },
  error: task.error && call.error && { ...task.error, message: `${call.error.type}: ${call.error.message}` },
})
