import type { QueueHandle } from '@celeriac/tasks'
import { printResult, type AddCommands } from '../../cli.ts'
import { defineCommand, type CommandTraits } from '../../define-command.ts'
import { storeConfigSchema, withStoreApp } from '../../tasks/task-app.ts'

interface QueueFlags {
  readonly json?: boolean
}

const withQueue = <Result>(
  name: string,
  flags: QueueFlags,
  work: (queue: QueueHandle) => Promise<Result>,
): Promise<Result> => withStoreApp({ ...flags }, (app) => work(app.queue(name)))

export const queueCommands: AddCommands = (program, { io }) => {
  const group = defineCommand(program, 'queue', { group: 'Tasks' })
    .description('count, pause and resume a queue of plain tasks')
    .examples('celeriac queue counts celery')
  const add = (name: string, description: string, traits: CommandTraits): typeof group =>
    defineCommand(group, name, traits)
      .description(description)
      .settings(storeConfigSchema)
      .argument('<queue>', 'queue name, including the prefix')

  add('counts', 'count the waiting, delayed, limited, running and sleeping calls', { json: 'countedQueue' })
    .examples('celeriac queue counts celery')
    .action(async (queue: string, flags: QueueFlags) => {
      const { isPaused, ...counts } = await withQueue(queue, flags, (each) => each.counts())
      printResult(io, flags, { queue, ...counts, is_paused: isPaused }, () => [
        ...Object.entries(counts).map(([name, count]) => `${name.padEnd(9)}${count ?? 'unknown'}`),
        `paused   ${isPaused ? 'yes' : 'no'}`,
      ])
    })
  for (const [name, description] of [
    ['pause', 'start no more calls until the queue is resumed, also on workers that start later'],
    ['resume', 'let workers start the calls of a paused queue again'],
  ] as const)
    add(name, description, { json: 'pausedQueue' })
      .examples(`celeriac queue ${name} celery`)
      .action(async (queue: string, flags: QueueFlags) => {
        await withQueue(queue, flags, (each) => each[name]())
        printResult(io, flags, { queue, is_paused: name === 'pause' }, () => `${queue} is ${name}d`)
      })
  add('release', 'return delayed and limited calls to the queue, to go back to Celery', { json: 'released' })
    .examples('celeriac queue release celery')
    .action(async (queue: string, flags: QueueFlags) => {
      const { delayed, limited } = await withQueue(queue, flags, (each) =>
        each.release((notice) => io.err(notice)),
      )
      printResult(io, flags, { queue, delayed, limited }, () => [
        `${delayed} delayed and ${limited ?? 0} limited calls are back in ${queue}`,
        ...(limited ? [] : ['if the workers had another limit store, name it with --result-backend']),
      ])
    })
  add('remove', 'revoke a call that has not started, or a durable call that waits', { json: 'removedCall' })
    .examples('celeriac queue remove celery album-7')
    .argument('<id>', 'task id')
    .action(async (queue: string, id: string, flags: QueueFlags) => {
      await withQueue(queue, flags, (each) => each.remove(id))
      printResult(io, flags, { queue, task_id: id }, () => `${id} is revoked`)
    })
}
