import { join } from 'node:path'
import amqp from 'amqplib'
import { expect } from 'vitest'
import type { ApiClient } from '../support/api-client.ts'
import { until } from '../support/until.ts'
import { command, type Service, thisVersion, type Version } from './version.ts'

type Start = (version: Version, args: readonly string[]) => Promise<Service>

/** The example starts a process for each slot. */
const worker = ({ folder }: Version): string[] => [
  'worker',
  '--concurrency',
  '1',
  '--import',
  join(folder, 'examples', 'plain-tasks', 'tasks.js'),
]

/** Leaves a call in the task history. The returned function checks that another version shows it. */
export async function leaveTaskCall(
  old: Version,
  api: ApiClient,
  start: Start,
): Promise<(now: ApiClient) => Promise<void>> {
  const running = await start(old, worker(old))
  const { id } = await api.json('POST', '/api/v1/task-calls', '{"name":"tasks.add","args":[20,22]}')
  const read = (from: ApiClient) => from.json('GET', `/api/v1/task-calls/${id}`)
  await until(async () => expect(await read(api)).toMatchObject({ state: 'succeeded' }))
  await running.stop()
  const written = await read(api)
  return async (now) => expect(await read(now)).toMatchObject(written)
}

/**
 * The old version makes the queue of plain tasks and leaves a call in it. A new worker must answer that call, and an old
 * worker must still be able to declare everything afterwards.
 */
export async function takeOverWaitingTask(
  old: Version,
  env: Readonly<Record<string, string>>,
  start: Start,
): Promise<void> {
  await (await start(old, worker(old))).stop()
  const called = command(old, ['call', 'tasks.add', '--args', '[20, 22]', '--wait', '300'], env)
  const connection = await amqp.connect(env['CELERIAC_AMQP_URL'] ?? '')
  try {
    const channel = await connection.createChannel()
    await until(async () => {
      const { messageCount } = await channel.checkQueue(`${env['CELERIAC_QUEUE_PREFIX']}celery`)
      if (messageCount === 0) throw new Error('no call is waiting')
    })
  } finally {
    await connection.close()
  }
  const newWorker = await start(thisVersion, worker(thisVersion))
  const { code, output } = await called
  if (code !== 0 || !/^42$/m.test(output)) throw new Error(`the waiting call was not answered:\n${output}`)
  await (await start(old, worker(old))).stop()
  await newWorker.stop()
}
