import type { Client } from '@celeriac/client'
import { isEndTaskState, type TaskCallView, type TaskView } from '@celeriac/contracts/http'
import { setTimeout as delay } from 'node:timers/promises'
import { printResult, type AddCommands, type Cli, type RemoteFlags } from '../../cli.ts'
import { connect } from '../../client/connect.ts'
import { taskArgument, taskIdOf } from '../../client/run-reference.ts'
import { defineClientCommand, defineCommand, exampleId } from '../../define-command.ts'
import { callLines } from '../../output/call-lines.ts'
import { taskLines } from '../../output/task-lines.ts'
import { defineCallCommand, findScheduler } from '../../tasks/call-source.ts'
import { printCallLog, printLog } from '../runs/logs.ts'
import { wholeNumber } from '../options.ts'
import { taskRetryCommand, taskRevokeCommand } from './task-changes.ts'
import {
  findCall,
  hasOutcome,
  taskListCommand,
  taskStatsCommand,
  withRecordedOutcome,
} from './task-history.ts'
import { showFromJournal, taskEmitCommand } from './task-journal.ts'
import { followTask } from '../models/train.ts'

/** How often a plain task is asked for; its worker tells nobody but the database. */
const pollMs = 1_000

interface LogFlags extends RemoteFlags {
  readonly stage?: string
  readonly follow?: boolean
  readonly attempt?: number
}

export const taskCommand: AddCommands = (program, cli) => {
  const { io } = cli
  const task = defineCommand(program, 'task', { group: 'Tasks' })
    .description('search, retry and revoke plain tasks; follow and cancel training tasks and other runs')
    .examples('celeriac task list --state failed', `celeriac task show ${exampleId}`)

  for (const add of [taskListCommand, taskStatsCommand, taskRetryCommand, taskRevokeCommand, taskEmitCommand])
    add(task, cli)

  defineCallCommand(task, 'show', { json: 'task' }, cli)
    .description(
      'show a task: state, progress, stages and result, or the arguments and attempts of a plain task',
    )
    .examples(`celeriac task show ${exampleId} --json`)
    .jsonWith('--history', 'taskCall')
    .jsonWith('--import', 'journalCall', 'Printed whenever the command works without a scheduler.')
    .argument(...taskArgument)
    .option('--history', 'show only the record in the task history, also with --json')
    .action(async (given: string, flags: RemoteFlags & { readonly history?: boolean }) => {
      const client = await findScheduler(flags, cli)
      if (client === null) return showFromJournal(given, flags, cli)
      if (flags.history === true) {
        const call = await client.getTaskCall(given)
        return printResult(io, flags, call, () => callLines(call, io))
      }
      const shown = await client.getTask(await taskIdOf(client, given))
      const call = await printTask(shown, client, cli, flags)
      if (call !== null) for (const line of ['', ...callLines(call, io)]) io.out(line)
    })

  defineClientCommand(task, 'watch', { json: 'task' })
    .description('follow a task until it finishes; exit code 1 unless it succeeds')
    .examples(`celeriac task watch ${exampleId}`)
    .jsonNote('The finished task.')
    .argument(...taskArgument)
    .action(async (given: string, flags: RemoteFlags) => {
      const client = await connect(flags)
      const id = await taskIdOf(client, given)
      let known = await client.getTask(id)
      if (known.run_id !== null) {
        await followTask(client, known.run_id, cli, flags)
        return
      }
      while (!isEndTaskState(known.state)) {
        await delay(pollMs, undefined, { signal: cli.signal() })
        known = await client.getTask(id)
      }
      if (known.state !== 'SUCCESS') cli.end('runFailed')
      await printTask(known, client, cli, flags)
    })

  defineClientCommand(task, 'cancel', { json: 'task' })
    .description('cancel a task: stop its running stages and start no new ones, or revoke a plain task')
    .examples(`celeriac task cancel ${exampleId}`)
    .argument(...taskArgument)
    .action(async (given: string, flags: RemoteFlags) => {
      const client = await connect(flags)
      const id = await taskIdOf(client, given)
      await printTask(await client.cancelTask(id), client, cli, flags)
    })

  defineClientCommand(task, 'logs', { jsonLines: 'logLine' })
    .description('print the log of a plain task, or of one stage of a run')
    .examples(`celeriac task logs ${exampleId} -f --stage train`)
    .argument(...taskArgument)
    .option('--stage <operator>', 'operator id (default: the training operator, otherwise the last one)')
    .option('--attempt <number>', 'an earlier attempt', wholeNumber)
    .option('-f, --follow', 'keep printing until the stage finishes, including its retries')
    .action(async (given: string, { stage, ...flags }: LogFlags) => {
      const client = await connect(flags)
      const id = await taskIdOf(client, given)
      const page = await client.getTaskLogs(id, { stage, limit: 1 })
      if (page.stage === '') return printCallLog(client, id, flags.attempt ?? page.attempt, flags, cli)
      await printLog(client, { runId: id, operatorId: page.stage }, flags, cli)
      await io.drained()
    })
}

/** Returns the record of a plain task. `--json` is for programs, so it prints the answer of the API unchanged. */
async function printTask(
  task: TaskView,
  client: Client,
  { io }: Cli,
  flags: RemoteFlags,
): Promise<TaskCallView | null> {
  const call = task.run_id === null && flags.json !== true ? await findCall(client, task) : null
  printResult(io, flags, task, () => taskLines(call === null ? task : withRecordedOutcome(task, call), io))
  if (call !== null && (task.result ?? task.error) !== null && !hasOutcome(call) && call.error === null)
    io.out('its result or error is not in the history; --json prints the stored one, without redaction')
  return call
}
