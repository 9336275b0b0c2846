import type { AddCommands } from '../cli.ts'
import { defineCommand } from '../define-command.ts'
import type { TaskCli } from '../tasks/call-source.ts'
import { taskRetryCommand } from './task-changes.ts'
import { taskListCommand } from './task-history.ts'

/** The `task` command of the tasks-only package. */
export const taskAloneCommand: AddCommands = (program, given) => {
  const cli: TaskCli = { ...given, isAlone: true }
  const task = defineCommand(program, 'task', { group: 'Tasks' })
    .description('list and retry failed calls')
    .examples('celeriac task list --import ./tasks.mjs')
  for (const add of [taskListCommand, taskRetryCommand]) add(task, cli)
}
