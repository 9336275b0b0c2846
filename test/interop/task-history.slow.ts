/** The task history as its users meet it: a scheduler, a worker of each kind, and the `celeriac task` commands. */
import { Celeriac, chain } from '@celeriac/tasks'
import { useTestRedis } from '@celeriac/testkit'
import amqp from 'amqplib'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest'
import { inProcessCli } from '../support/in-process-cli.ts'
import { Platform } from '../support/platform.ts'
import { PlatformProcess, root } from '../support/processes.ts'
import { StockCelery, testedBroker } from './stock-celery.ts'

let platform: Platform
let redis: Awaited<ReturnType<typeof useTestRedis>>
let app: Celeriac
let env: Record<string, string>
const queues = { jobs: '', bounded: '', python: '' }

beforeAll(async () => {
  ;[platform, redis] = [await Platform.create('distributed'), await useTestRedis()]
  const [{ prefix }, { url: backend, keyPrefix }] = [platform.topology, redis]
  const onRedis = testedBroker === 'redis'
  const broker = onRedis ? `${backend}?global_keyprefix=${keyPrefix}` : platform.amqpUrl
  for (const name of Object.keys(queues)) queues[name] = `${prefix}${name}`
  env = {
    CELERIAC_DATA_DIR: platform.dataDir,
    FAULTS_AMQP_URL: broker,
    FAULTS_REDIS_URL: backend,
    FAULTS_PREFIX: prefix,
    FAULTS_KEY_PREFIX: keyPrefix,
    FAULTS_JOURNAL: join(platform.scratchDir, 'journal'),
    CELERIAC_TEST_PYTHON_BROKER_URL: onRedis ? backend : broker,
    CELERIAC_TEST_TRANSPORT: JSON.stringify(onRedis ? { global_keyprefix: keyPrefix } : {}),
    CELERIAC_TEST_BACKEND: backend,
    CELERIAC_TEST_PREFIX: prefix,
    CELERIAC_TEST_KEY_PREFIX: keyPrefix,
  }
  writeFileSync(env.FAULTS_JOURNAL, '')
  await platform.startScheduler(onRedis ? { CELERIAC_TASK_BROKER_URL: broker } : {})
  const declared = [{ name: queues.bounded, deliveryLimit: 1, ...(!onRedis && { type: 'quorum' }) }]
  app = new Celeriac({ broker, backend, prefix, keyPrefix, defaultQueue: queues.jobs, queues: declared })
})

afterAll(async () => {
  await app?.stop()
  await platform.destroy()
  await redis.close()
  const connection = await amqp.connect(platform.amqpUrl)
  const channel = await connection.createChannel()
  for (const name of Object.values(queues))
    await channel.deleteQueue(name).then(() => channel.deleteExchange(name))
  await connection.close()
})

function startCeleriac(queue: string): PlatformProcess {
  const args = [
    'worker',
    '--import',
    join(root, 'test/e2e/tasks/faulty-tasks.js'),
    '-Q',
    queue,
    '-c',
    '1',
    '--http-port',
    '0',
  ]
  const worker = new PlatformProcess(args, env)
  onTestFinished(async () => void (await worker.stop()))
  return worker
}

async function startCelery(): Promise<StockCelery> {
  const worker = await StockCelery.start(
    ['-E', '-c', '1', '--without-gossip', '-n', 'python@test', '-Q', queues.python],
    env,
  )
  onTestFinished(() => worker.stop())
  return worker
}

const task = (...args: string[]) => inProcessCli(platform, 'task', ...args)
const json = async (...args: string[]) => JSON.parse((await task(...args, '--json')).stdout || 'null')
const expectCall = (id: string, fields: object) =>
  expect.poll(() => json('show', id, '--history'), { interval: 200 }).toMatchObject(fields)
const retry = async (...args: string[]): Promise<string> => {
  const { items } = await json('retry', ...args)
  expect(items).toMatchObject([{ outcome: 'retried' }])
  return items[0].retried_as
}
const journal = (): string[] => readFileSync(env.FAULTS_JOURNAL, 'utf8').split('\n')

test('calls are recorded, retried and revoked on workers of both kinds', async () => {
  expect((await task('list')).stdout).toContain('the task history is empty')

  // Revoked while no worker is up.
  const onPython = { queue: queues.python }
  const revoked = [
    await app.sendTask('note', ['revoked']),
    await app.sendTask('tasks.add', [1, 1], {}, onPython),
  ]
  expect((await task('revoke', ...revoked.map(({ id }) => id))).code).toBe(0)
  // Celery starts first, so that only the scheduler can tell it.
  const celery = await startCelery()
  await expectCall(revoked[1].id, { state: 'revoked', finished_at: expect.any(String) })
  startCeleriac(queues.jobs)
  await expectCall(revoked[0].id, { state: 'revoked', finished_at: expect.any(String) })
  for (const result of revoked) expect(await result.status()).toBe('REVOKED')

  // A failure, fixed by other arguments.
  const invalid = await app.sendTask('note', [7])
  await expectCall(invalid.id, { name: 'note', state: 'failed', args: '[7]', queue: queues.jobs })
  expect((await task('show', invalid.id)).stdout).toMatch(/FAILURE[^]*args +\[7\][^]*ValidationError/)
  await expectCall(await retry(invalid.id, '--args', '["fixed"]'), {
    state: 'succeeded',
    retry_of: invalid.id,
  })
  expect(journal()).toEqual(['fixed', ''])

  // A chain whose first task went to a worker that does not know it.
  const last = await app.apply(
    chain(
      app.signature('tasks.add', { args: [1, 2] }),
      app.signature('tasks.add', { args: [10], ...onPython }),
    ),
  )
  await expectCall(last.parent.id, { name: 'tasks.add', reason: 'unknown_task' })
  const first = await retry('--name', 'tasks.add', '--to-queue', queues.python, '--yes')
  await expectCall(first, {
    state: 'succeeded',
    result: '3',
    relatives: [{ name: 'tasks.add', state: 'succeeded' }],
  })
  const { relatives } = await json('show', first, '--history')
  expect(await json('show', relatives[0].id, '--history')).toMatchObject({
    result: '13',
    worker: 'python@test',
  })

  // A failure that is known only from Celery's events.
  const failed = await app.sendTask('tasks.fail', ["it's"], {}, onPython)
  await expectCall(failed.id, {
    state: 'failed',
    attempts: [{ error: { traceback: expect.stringContaining('client_tasks.py') } }],
  })
  expect(await task('retry', failed.id)).toMatchObject({
    code: 1,
    stdout: expect.stringContaining('--from-repr'),
  })
  const again = await retry(failed.id, '--from-repr', '--to-queue', queues.python)
  await expectCall(again, {
    state: 'failed',
    error: { type: 'ValueError', message: expect.stringContaining("it's") },
  })

  // Running calls.
  const running = [
    await app.sendTask('wait', ['waits']),
    await app.sendTask('tasks.nap', [600], {}, onPython),
  ]
  for (const { id } of running) await expectCall(id, { state: 'running' })
  expect((await json('revoke', '--state', 'running', '--terminate', '--yes')).items).toHaveLength(2)
  for (const { id } of running) await expectCall(id, { state: 'revoked', finished_at: expect.any(String) })

  expect((await json('stats', '--name', 'note')).items).toMatchObject([
    { counts: { succeeded: 1, failed: 1, revoked: 1 } },
  ])
  expect(celery.output).not.toMatch(/sync with .* failed|Control command error/)
})

test('a task that kills its workers is recorded as poison', async () => {
  const poison = await app.sendTask('poison', [], {}, { queue: queues.bounded })
  const first = startCeleriac(queues.bounded)
  await first.exited
  expect(first.child.signalCode, first.output).toBe('SIGKILL')
  startCeleriac(queues.bounded)
  // The worker, its pool and the quarantine start one after the other. Until then the call is rightly waiting.
  await expect(poison.get()).rejects.toMatchObject({ name: 'WorkerLostError' })
  await expectCall(poison.id, { state: 'failed', reason: 'poison' })
})
