import { historyMarkerQueue, historyQueue } from '@celeriac/broker'
import amqp from 'amqplib'
import { rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { Watch } from '../../outage/watch.ts'
import { Platform } from '../../support/platform.ts'
import { runCommand } from '../../support/processes.ts'

const entry = new URL('../../../apps/cli/dist/bundles/chunks/index.js', import.meta.url).href
const zod = import.meta.resolve('zod')
const patience = { timeout: 200_000, interval: 1_000 }

test(
  'a restore with a new broker keeps a durable call, and lists a queued one as lost',
  { timeout: 600_000 },
  async () => {
    const platform = await Platform.create('distributed')
    onTestFinished(() => platform.destroy())
    const { amqpUrl: broker, databaseUrl: backend, topology } = platform
    const tasks = join(platform.scratchDir, 'tasks.mjs')
    await writeFile(
      tasks,
      `import { Celeriac } from '${entry}'
    import { z } from '${zod}'
    export const app = new Celeriac(${JSON.stringify({ broker, backend, prefix: topology.prefix })})
    export const double = app.task('double', z.object({ n: z.number() }), ({ n }) => 2 * n)
    export const order = app.task('order', z.tuple([]), (_, ctx) => ctx.waitFor('paid'), { durable: true })`,
    )
    const { app, double, order } = await import(tasks)
    onTestFinished(() => app.stop())
    const startWorker = () => platform.startWorker(1, ['--import', tasks, '-Q', topology.celeryQueue])
    const read = (id) => platform.api.json('GET', `/api/v1/task-calls/${id}`).catch(() => null)
    const [scheduler, worker] = [await platform.startScheduler(), await startWorker()]
    const durable = (await order.delay()).id
    await expect.poll(() => read(durable), patience).toMatchObject({ waits_for: ['waitFor'] })
    await worker.stop()
    const queued = (await double.delay({ n: 21 })).id
    await expect.poll(() => read(queued), patience).toMatchObject({ state: 'waiting' })
    const copy = join(platform.scratchDir, 'copy')
    expect(await runCommand(['backup', copy], platform.env)).toMatchObject({ code: 0 })
    await Promise.all([scheduler.stop(), app.stop()])

    await rm(platform.dataDir, { recursive: true })
    await platform.withDatabase((client) => client.query('drop schema celeriac cascade'))
    const connection = await amqp.connect(broker)
    const channel = await connection.createChannel()
    for (const { name } of [...topology.queues, historyQueue(topology), historyMarkerQueue(topology)])
      await channel.deleteQueue(name)
    await connection.close()
    expect((await runCommand(['restore', copy], platform.env)).stdout).toContain(
      'calls that were waiting: 1;',
    )
    await platform.startScheduler()
    const watch = new Watch()
    onTestFinished(() => watch.stop())
    await watch.start(platform)
    await startWorker()

    await expect.poll(() => read(queued), patience).toMatchObject({ state: 'failed', reason: 'lost' })
    await watch.expectOnly({ 'task: Its calls lost their messages': [{}] })
    expect((await platform.cli('attention')).stdout).toContain('CallLost')
    expect(await read(durable)).toMatchObject({ state: 'waiting' })
    const retry = await platform.cli('task', 'retry', '--error-type', 'CallLost', '--from-repr', '--yes')
    expect(retry.code, retry.stderr).toBe(0)
    const { retried_as: again } = await read(queued)
    await expect.poll(() => read(again), patience).toMatchObject({ state: 'succeeded', result: '42' })
    await app.emit('paid', 7)
    await expect.poll(() => read(durable), patience).toMatchObject({ state: 'succeeded', result: '7' })
  },
)
