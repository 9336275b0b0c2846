import { Option } from 'commander'
import { printResult, type AddCommands } from '../../cli.ts'
import { usageFault } from '../../cli-fault.ts'
import { taskClientConfigSchema } from '../../broker-config.ts'
import { defineCommand } from '../../define-command.ts'
import { renderTable, type Column } from '../../output/table.ts'
import { withTaskApp } from '../../tasks/task-app.ts'

interface PurgeFlags {
  readonly force?: boolean
  readonly delayed?: boolean
  readonly json?: boolean
}

const columns: readonly Column<{ queue: string; messages: number }>[] = [
  { title: 'queue', value: ({ queue }) => queue },
  { title: 'dropped', align: 'right', value: ({ messages }) => String(messages) },
]

export const purgeCommand: AddCommands = (program, { io }) => {
  defineCommand(program, 'purge', { group: 'Tasks', json: 'purged' })
    .description(
      'delete the messages waiting in queues; messages already delivered to workers are not affected',
    )
    .examples('celeriac purge celery --force')
    .settings(taskClientConfigSchema)
    .argument('<queues...>', 'queue names, including the prefix')
    .option('-f, --force', 'confirm the deletion, which cannot be undone')
    .option(
      '--no-delayed',
      'on RabbitMQ, keep delayed and rate-limited calls; finding them reads those of all queues',
    )
    .addOption(new Option('--delayed').hideHelp())
    .action(async (queues: readonly string[], flags: PurgeFlags) => {
      if (flags.force !== true)
        throw usageFault(
          `this permanently deletes the messages in ${queues.join(', ')}; pass --force to confirm`,
        )
      let hasWorkers = true
      const delayed = flags.delayed !== false
      const purged = await withTaskApp({ ...flags }, async (app) => {
        const rows: { queue: string; messages: number }[] = []
        for (const queue of new Set(queues)) {
          const messages = await app.purge([queue], { delayed })
          const limited = await app.queue(queue).purgeLimited()
          hasWorkers &&= limited !== null
          rows.push({ queue, messages: messages + (limited ?? 0) })
        }
        return rows
      })
      printResult(io, flags, { queues: purged }, () => renderTable(columns, purged, io))
      if (flags.json !== true && !hasWorkers)
        io.err(
          "no worker answered; if the application's limit store is not this broker, its limited and durable calls remain, and app.purge() deletes them",
        )
    })
}
