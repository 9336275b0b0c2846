/** RabbitMQ 4.2 with a `consumer_timeout` that is longer than any task, but shorter than a full prefetch. */
import { execFile } from 'node:child_process'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout } from 'node:timers/promises'
import { promisify } from 'node:util'
import amqp from 'amqplib'
import { createLogger } from '@celeriac/runtime'
import { Celeriac } from '@celeriac/tasks'
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest'
import { z } from 'zod'
import { ensureCondaPackages } from '../../scripts/conda-packages.mjs'
import { OwnRabbit } from '../support/own-rabbit.ts'
import { root } from '../support/processes.ts'

const consumerTimeoutMs = 6_000
const calls = [0, 1, 2, 3, 4, 5, 6, 7]
let rabbit: OwnRabbit
beforeAll(async () => {
  const programs = ensureCondaPackages('rabbitmq')
  rabbit = await OwnRabbit.start({ programs, consumerTimeoutMs, channelTickMs: 200 })
}, 600_000)
afterAll(() => rabbit.destroy())

async function startWorkers(queue) {
  const [timeouts, ended] = [[], []]
  const write = (line) => void (line.includes('timed out') && timeouts.push(JSON.parse(line)))
  const app = new Celeriac({
    broker: rabbit.url,
    defaultQueue: queue.name,
    queues: [queue],
    delayQueueType: 'classic',
    logger: createLogger({ service: 'worker', level: 'warn', destination: { write } }),
  })
  onTestFinished(() => app.stop())
  const work = app.task('work', z.tuple([z.int()]), async ([n]) => ended.push(await setTimeout(2_500, n)))
  for (const name of ['one@test', 'two@test']) await app.worker({ name, concurrency: 1 })
  const runBacklog = async (numbers) => {
    const results = await Promise.all(numbers.map((n) => work.delay(n)))
    await Promise.all(results.map((result) => result.get({ timeout: 60 })))
    return ended.filter((n) => numbers.includes(n)).toSorted((a, b) => a - b)
  }
  return { timeouts, runBacklog }
}

test.each(['classic', 'quorum'])('no call of a %s queue times out in the prefetch', async (type) => {
  const queue = { name: type, type, arguments: { 'x-consumer-timeout': consumerTimeoutMs } }
  const { timeouts, runBacklog } = await startWorkers(queue)
  expect(await runBacklog(calls)).toEqual(calls)
  expect(timeouts).toEqual([])
})

test('workers log a timeout that they did not know, and then stay below it', async () => {
  const { timeouts, runBacklog } = await startWorkers({ name: 'unknown' })
  await runBacklog(calls.map((n) => n + 100))
  expect(await runBacklog(calls)).toEqual(calls)
  expect(timeouts).toMatchObject([{ queue: 'unknown' }, { queue: 'unknown' }])
})

test("the Compose file's health check lifts the default delivery limit, and keeps a queue's own", async () => {
  const folder = await mkdtemp(join(tmpdir(), 'celeriac-ready-'))
  onTestFinished(() => rm(folder, { recursive: true }))
  const command = [...rabbit.ctlCommand.slice(1, -1), `TMPDIR=${folder}`, 'sh', 'deploy/rabbitmq/ready.sh']
  for (let run = 0; run < 2; run++) await promisify(execFile)('env', command, { cwd: root })
  const connection = await amqp.connect(rabbit.url)
  onTestFinished(() => connection.close())
  const channel = await connection.createConfirmChannel()
  const countDeliveries = async (queue, limit) => {
    await channel.assertQueue(queue, { arguments: { 'x-queue-type': 'quorum', ...limit } })
    channel.sendToQueue(queue, Buffer.alloc(0))
    await channel.waitForConfirms()
    let count = 0
    for (let message; count < 30 && (message = await channel.get(queue)); count++) channel.reject(message)
    return count
  }
  expect(await countDeliveries('unlimited', {})).toBe(30)
  expect(await countDeliveries('limited', { 'x-delivery-limit': 5 })).toBe(6)
})
