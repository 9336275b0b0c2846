import { isRedisUrl } from '@celeriac/broker'
import { printResult, type AddCommands } from '../../cli.ts'
import { usageFault } from '../../cli-fault.ts'
import { requireBrokerUrl, taskClientConfigSchema } from '../../broker-config.ts'
import { readSettings } from '../../config.ts'
import { defineCommand } from '../../define-command.ts'
import { renderTable, type Column } from '../../output/table.ts'
import { withTaskApp } from '../../tasks/task-app.ts'

interface PurgeFlags {
  readonly force?: boolean
  readonly json?: boolean
}

const columns: readonly Column<{ queue: string; messages: number }>[] = [
  { title: 'queue', value: ({ queue }) => queue },
  { title: 'dropped', align: 'right', value: ({ messages }) => String(messages) },
]

export const purgeCommand: AddCommands = (program, { io }) => {
  defineCommand(program, 'purge', { group: 'Tasks', json: 'purged' })
    .description(
      'delete the messages waiting in queues; messages already delivered to workers, and delayed calls on RabbitMQ, are not affected',
    )
    .examples('celeriac purge celery --force')
    .settings(taskClientConfigSchema)
    .argument('<queues...>', 'queue names, including the prefix')
    .option('-f, --force', 'confirm the deletion, which cannot be undone')
    .action(async (queues: readonly string[], flags: PurgeFlags) => {
      if (flags.force !== true)
        throw usageFault(
          `this permanently deletes the messages in ${queues.join(', ')}; pass --force to confirm`,
        )
      let hasWorkers = true
      const purged = await withTaskApp({ ...flags }, (app) =>
        Promise.all(
          [...new Set(queues)].map(async (queue) => {
            const [messages, limited] = [await app.purge([queue]), await app.queue(queue).purgeLimited()]
            hasWorkers &&= limited !== null
            return { queue, messages: messages + (limited ?? 0) }
          }),
        ),
      )
      printResult(io, flags, { queues: purged }, () => renderTable(columns, purged, io))
      const url = requireBrokerUrl(await readSettings(taskClientConfigSchema, { ...flags }))
      if (flags.json !== true && !isRedisUrl(url))
        io.err('delayed and rate-limited calls remain in RabbitMQ and will run; revoke them to prevent that')
      if (flags.json !== true && !hasWorkers)
        io.err(
          "no worker answered, so calls that wait in the application's limit store may remain; call app.purge() to delete those",
        )
    })
}
