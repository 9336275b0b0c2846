import type { QueueHandle } from '@celeriac/tasks'
import { taskClientConfigSchema } from '../broker-config.ts'
import { printResult, withJson, type AddCommands } from '../cli.ts'
import { withSettings } from '../setting-options.ts'
import { withTaskApp } from '../tasks/task-app.ts'

interface QueueFlags {
  readonly json?: boolean
}

const withQueue = <Result>(
  name: string,
  flags: QueueFlags,
  work: (queue: QueueHandle) => Promise<Result>,
): Promise<Result> => withTaskApp({ ...flags }, (app) => work(app.queue(name)))

export const queueCommands: AddCommands = (program, { io }) => {
  const group = program.command('queue').description('count, pause and resume a queue of plain tasks')
  const add = (name: string, description: string): typeof group =>
    withSettings(withJson(group.command(name)), taskClientConfigSchema)
      .description(description)
      .argument('<queue>', 'queue name, including the prefix')

  add('counts', 'count the waiting, delayed, limited and running calls').action(
    async (queue: string, flags: QueueFlags) => {
      const { isPaused, ...counts } = await withQueue(queue, flags, (each) => each.counts())
      printResult(io, flags, { queue, ...counts, is_paused: isPaused }, () => [
        ...Object.entries(counts).map(([name, count]) => `${name.padEnd(9)}${count ?? 'unknown'}`),
        `paused   ${isPaused ? 'yes' : 'no'}`,
      ])
    },
  )
  for (const [name, description] of [
    ['pause', 'start no more calls until the queue is resumed, also on workers that start later'],
    ['resume', 'let workers start the calls of a paused queue again'],
  ] as const)
    add(name, description).action(async (queue: string, flags: QueueFlags) => {
      await withQueue(queue, flags, (each) => each[name]())
      printResult(io, flags, { queue, is_paused: name === 'pause' }, () => `${queue} is ${name}d`)
    })
  add('remove', 'revoke a call that has not started')
    .argument('<id>', 'task id')
    .action(async (queue: string, id: string, flags: QueueFlags) => {
      await withQueue(queue, flags, (each) => each.remove(id))
      printResult(io, flags, { queue, task_id: id }, () => `${id} is revoked`)
    })
}
