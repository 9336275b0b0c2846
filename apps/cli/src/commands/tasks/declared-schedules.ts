import type { DeclaredScheduleView } from '@celeriac/contracts/http'
import { printResult, type AddCommands, type Cli, type RemoteFlags } from '../../cli.ts'
import { defineCommand } from '../../define-command.ts'
import type { Io } from '../../io.ts'
import { renderTable } from '../../output/table.ts'

export const importOption = [
  '--import <module>',
  'list what the tasks of this application declare, without a scheduler',
] as const

export const declaredTable = (declared: readonly DeclaredScheduleView[], io: Io): string =>
  renderTable<DeclaredScheduleView>(
    [
      { title: 'declared by task', value: ({ task }) => task },
      { title: 'when', value: ({ when }) => when },
    ],
    declared,
    io,
  )

export async function printDeclared(modules: string, flags: RemoteFlags, { io }: Cli): Promise<void> {
  const { importApp } = await import('../../tasks/import-app.ts')
  const { tasks } = (
    await importApp(
      modules
        .split(',')
        .map((name) => name.trim())
        .filter(Boolean),
    )
  ).app
  const declared = tasks.names().flatMap((task) => {
    const schedule = tasks.find(task)?.options.schedule
    if (schedule === undefined) return []
    const { cron, timezone = 'UTC', every } = schedule
    return { task, when: cron === undefined ? `every ${every}s` : `${cron} ${timezone}` }
  })
  const page = { items: [], next_cursor: null, declared }
  printResult(io, flags, page, () => declaredTable(declared, io) || 'no task declares a schedule')
}

/** The `schedules` command of the tasks-only package. */
export const schedulesAloneCommand: AddCommands = (program, cli) => {
  const [description, example] = [
    'list the schedules that tasks declare',
    'celeriac schedules list --import ./tasks.mjs',
  ]
  const schedules = defineCommand(program, 'schedules', { group: 'Tasks' })
    .description(description)
    .examples(example)
  defineCommand(schedules, 'list', { json: 'schedulePage' })
    .description(description)
    .examples(example)
    .requiredOption(...importOption)
    .action((flags: RemoteFlags & { readonly import: string }) => printDeclared(flags.import, flags, cli))
}
