import { createAmqpBroker } from '@celeriac/broker'
import type { ReplicatedQueue } from '@celeriac/broker'
import { printResult, type AddCommands } from '../../cli.ts'
import { amqpClientConfigSchema } from '../../broker-config.ts'
import { readSettings } from '../../config.ts'
import { defineCommand } from '../../define-command.ts'
import { withBroker } from '../../tasks/task-end.ts'

export const replicateCommand: AddCommands = (program, { io }) => {
  defineCommand(program, 'replicate', { group: 'Tasks', json: 'replicated' })
    .description(
      'convert classic queues of plain tasks into quorum queues and keep their messages; stop their workers and callers first',
    )
    .examples('celeriac replicate celery')
    .settings(amqpClientConfigSchema)
    .argument('<queues...>', 'queue names, including the prefix')
    .action(async (names: readonly string[], flags: { readonly json?: boolean }) => {
      const { config } = await readSettings(amqpClientConfigSchema, { ...flags })
      const results: ReplicatedQueue[] = []
      await withBroker(createAmqpBroker, config.amqpUrl, config.queuePrefix, async (broker) => {
        for (const name of new Set(names)) results.push(await broker.replicateQueue(name))
      })
      const queues = results.map(({ queue, isConverted, messages }) => ({
        queue,
        converted: isConverted,
        messages,
      }))
      printResult(io, flags, { queues }, () => results.map(describe).join('\n'))
    })
}

const describe = ({ queue, isConverted, messages }: ReplicatedQueue): string =>
  isConverted
    ? `${queue} is now a quorum queue; messages kept: ${messages}`
    : `${queue} is a quorum queue already`
