import { printJson, withJson, type AddCommands } from '../cli.ts'
import { usageFault } from '../cli-fault.ts'
import { taskClientConfigSchema } from '../config.ts'
import { renderTable } from '../output/table.ts'
import { withSettings } from '../setting-options.ts'
import { withTaskApp } from '../tasks/task-app.ts'

interface PurgeFlags {
  readonly force?: boolean
  readonly json?: boolean
}

export const purgeCommand: AddCommands = (program, { io }) => {
  withSettings(withJson(program.command('purge')), taskClientConfigSchema)
    .description(
      'delete the messages waiting in queues; messages already delivered to workers are not affected',
    )
    .argument('<queues...>', 'queue names, including the prefix')
    .option('-f, --force', 'confirm the deletion, which cannot be undone')
    .action(async (queues: readonly string[], flags: PurgeFlags) => {
      if (flags.force !== true)
        throw usageFault(
          `this permanently deletes the messages in ${queues.join(', ')}; pass --force to confirm`,
        )
      const purged = await withTaskApp({ ...flags }, (app) =>
        Promise.all(
          [...new Set(queues)].map(async (queue) => ({ queue, messages: await app.purge([queue]) })),
        ),
      )
      if (flags.json === true) printJson(io, { queues: purged })
      else
        io.out(
          renderTable(
            [
              { title: 'queue', value: ({ queue }) => queue },
              { title: 'dropped', align: 'right', value: ({ messages }) => String(messages) },
            ],
            purged,
            io,
          ),
        )
    })
}
