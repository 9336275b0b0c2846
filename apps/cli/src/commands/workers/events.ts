import { untilAborted, type AddCommands } from '../../cli.ts'
import { taskClientConfigSchema } from '../../broker-config.ts'
import { defineCommand } from '../../define-command.ts'
import { countOption } from '../../tasks/target-options.ts'
import { withTaskApp } from '../../tasks/task-app.ts'
import { EventLines, eventScreenOutlet } from '../../watch/event-outlet.ts'

interface EventFlags {
  readonly enable?: boolean
  readonly limit?: number
  readonly json?: boolean
}

export const eventsCommand: AddCommands = (program, cli) => {
  const { io } = cli
  defineCommand(program, 'events', { group: 'Tasks', jsonLines: 'eventLine' })
    .description('show worker and task events live: a dashboard on a terminal, otherwise one line per event')
    .examples('celeriac events --enable', 'celeriac events --json --limit 100')
    .settings(taskClientConfigSchema)
    .option('--enable', 'enable task events on the workers first; they stay enabled')
    .option('--limit <count>', 'exit after this many events', countOption)
    .action(async (flags: EventFlags) => {
      const { enable = false, limit = Number.POSITIVE_INFINITY, json = false } = flags
      const signal = cli.signal()
      const outlet = io.isTty && !json ? eventScreenOutlet(io) : new EventLines(io, { isJson: json })
      let count = 0
      let enough = (): void => undefined
      const hasEnough = new Promise<void>((resolve) => (enough = resolve))
      try {
        await withTaskApp({ ...flags }, async (app) => {
          const receiver = await app.events({
            handlers: {
              '*': (event) => {
                if (count >= limit) return
                count++
                outlet.show(event)
                if (count >= limit) enough()
              },
            },
          })
          if (enable) await app.control.enableEvents()
          await Promise.race([hasEnough, untilAborted(signal)])
          await receiver.stop()
        })
      } finally {
        await outlet.end()
      }
      if (signal.aborted) cli.end('interrupted')
    })
}
