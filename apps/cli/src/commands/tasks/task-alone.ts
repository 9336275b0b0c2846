import type { AddCommands, RemoteFlags } from '../../cli.ts'
import { usageFault } from '../../cli-fault.ts'
import { defineCommand, exampleId } from '../../define-command.ts'
import { defineCallCommand, type TaskCli } from '../../tasks/call-source.ts'
import { taskRetryCommand } from './task-changes.ts'
import { taskListCommand } from './task-history.ts'
import { showFromJournal, taskEmitCommand } from './task-journal.ts'

/** The `task` command of the tasks-only package. */
export const taskAloneCommand: AddCommands = (program, given) => {
  const cli: TaskCli = { ...given, isAlone: true }
  const task = defineCommand(program, 'task', { group: 'Tasks' })
    .description('list and retry failed calls, show steps and send events')
    .examples('celeriac task list --import ./tasks.mjs')
  for (const add of [taskListCommand, taskRetryCommand, taskEmitCommand]) add(task, cli)
  defineCallCommand(task, 'show', { json: 'journalCall' }, cli)
    .description("show a call's state, its failure, its steps and what it waits for")
    .examples(`celeriac task show ${exampleId} --import ./tasks.mjs`)
    .argument('<id>', 'id of the call')
    .action((id: string, flags: RemoteFlags) => showFromJournal(id, flags, cli))
  task
    .command('revoke [ids...]', { hidden: true })
    .helpOption(false)
    .allowUnknownOption()
    .action(() => {
      throw usageFault('task revoke needs a scheduler; without one, use celeriac queue remove QUEUE ID')
    })
}
