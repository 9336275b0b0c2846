import { expect, onTestFinished, test } from 'vitest'
import { useTestRedis } from '@celeriac/testkit'
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { Platform } from '../support/platform.ts'
import { freePort, PlatformProcess, runCommand } from '../support/processes.ts'
import { patiently, usePluginApp } from './python-history.ts'
import { ownNames } from './stock-celery.ts'
import { tasksModule } from './support/celeriac-worker.ts'

test('standalone runs and records the calls, schedules and DAGs of both kinds of worker through Redis', async () => {
  const redis = await useTestRedis()
  onTestFinished(() => redis.close())
  const python = await usePluginApp('redis', undefined, { CELERIAC_TEST_PYTHON_BACKEND: redis.url })
  const { names } = python
  const platform = await Platform.create('embedded')
  onTestFinished(() => platform.destroy())
  Object.assign(platform.env, names.env, {
    CELERIAC_TASK_BROKER_URL: names.broker,
    TEST_REDIS_URL: redis.url,
    CELERIAC_TEST_BACKEND: redis.url,
    CELERIAC_TEST_KEY_PREFIX: redis.keyPrefix,
  })
  await platform.start({ args: ['--import', tasksModule] })
  const celeriac = (...args: readonly string[]) =>
    runCommand(args, { ...platform.env, CELERIAC_SERVER: platform.schedulers[0]!.url })

  expect(await celeriac('call', 'tasks.add', '[20, 22]', '--wait', '60')).toMatchObject({ stdout: '42\n' })

  const schedule = ['--task', 'tasks.store', '--args', '[7, "ticks"]', '--every', '1s']
  expect(await celeriac('schedules', 'add', 'tick', ...schedule)).toMatchObject({ code: 0 })
  await expect.poll(() => redis.client.lindex(`${redis.keyPrefix}ticks`, 0)).toBe('7')

  const scheduler = platform.schedulers[0]!
  const queue = `${names.prefix}python`
  python.startWorker(['-c', '2', '-Q', queue])
  const file = join(platform.scratchDir, 'sum.json')
  const details = {
    sum: { task: 'tasks.add', args: [1, 2], timeout: '30s' },
    login: { task: 'login', args: ['ada', 'x'], queue, timeout: '30s' },
  }
  const dag = { operator_list: ['sum', 'login'], operator_rels: {}, operator_details: details }
  await writeFile(file, JSON.stringify({ name: 'sum', dag }))
  expect(await celeriac('run', file, '--watch')).toMatchObject({ code: 0 })

  const headers = { authorization: 'Bearer test-token' }
  const read = async (path) => (await fetch(`${scheduler.url}/api/v1/${path}`, { headers })).json()
  const twice = ['login', ['ada', 'x'], { task_id: 'twice', queue }]
  const { ids } = await python.send({ twice, again: twice, body: ['chord', ['diagnosis'], { queue }] })
  await expect.poll(() => read('task-calls/twice'), patiently).toMatchObject({ executions: 2 })
  const error = { type: 'ChordError', message: expect.stringMatching(/^Dependency \S+ raised ValueError$/) }
  await expect
    .poll(() => read(`task-calls/${ids.body}`), patiently)
    .toMatchObject({ name: 'charge', state: 'failed', reason: 'dependency', error })
  await python.send({ stuck: ['flaky', [], { queue: `${names.prefix}celery-idle` }] })
  await expect
    .poll(async () => (await read('attention')).items, patiently)
    .toContainEqual(expect.objectContaining({ kind: 'queue_without_consumer', broker: 'tasks' }))
  const counted = async () => (await (await fetch(`${scheduler.url}/metrics`)).text()).split('\n')
  const finished = (outcome) => `celeriac_plain_tasks_finished_total{queue="${queue}",outcome="${outcome}"}`
  await expect
    .poll(counted, patiently)
    .toEqual(expect.arrayContaining([`${finished('succeeded')} 4`, `${finished('failed')} 1`]))

  expect(scheduler.process.output).toContain('task broker: connected')
  expect(await (await fetch(`${scheduler.url}/metrics`)).text()).toMatch(/^celeriac_task_broker_up 1$/m)
  // The module has left its own connection to Redis open.
  expect(await scheduler.process.stop()).toMatchObject({ code: 0 })
})

test('standalone is ready without its task broker, and says that it is not connected', async () => {
  const platform = await Platform.create('embedded')
  onTestFinished(() => platform.destroy())
  platform.env['CELERIAC_TASK_BROKER_URL'] = `redis://127.0.0.1:${await freePort()}`
  await platform.start()
  const { url, process: standalone } = platform.schedulers[0]!

  const readiness = await fetch(`${url}/readyz`)
  expect(readiness.status).toBe(200)
  expect(await readiness.json()).toMatchObject({ ready: true, checks: { task_broker: 'not connected' } })
  expect(await (await fetch(`${url}/metrics`)).text()).toMatch(/^celeriac_task_broker_up 0$/m)
  await expect.poll(() => standalone.output).toContain('task broker: not connected')
})

test('a task operator runs beside a Redis task broker if you follow the advice of explain', async () => {
  const names = await ownNames([], 'redis')
  onTestFinished(() => names.close())
  const platform = await Platform.create('distributed')
  onTestFinished(() => platform.destroy())
  const port = await freePort()
  Object.assign(platform.env, {
    CELERIAC_TASK_BROKER_URL: names.broker,
    CELERIAC_TEST_PREFIX: platform.topology.prefix,
    CELERIAC_TEST_BACKEND: 'disabled://',
    CELERIAC_TEST_KEY_PREFIX: platform.topology.prefix,
  })
  const standalone = new PlatformProcess(['standalone', '--http-port', String(port), '-c', '1'], platform.env)
  platform.schedulers.push({ process: standalone, url: `http://127.0.0.1:${port}` })
  await expect.poll(() => standalone.output, { timeout: 60_000 }).toContain('is ready')

  const file = join(platform.scratchDir, 'sum.json')
  const dag = { operator_rels: {}, operator_details: { sum: { task: 'tasks.add', args: [1, 2] } } }
  await writeFile(file, JSON.stringify({ name: 'sum', dag: { ...dag, operator_list: ['sum'] } }))
  const { stdout } = await platform.cli('run', file)
  const runId = /^run (\S+)/m.exec(stdout)?.[1] ?? stdout
  const explain = async () => (await platform.cli('explain', runId, 'sum')).stdout
  await expect.poll(explain, { timeout: 30_000 }).toContain('--amqp-url')

  const queue = platform.topology.celeryQueue
  await platform.startWorker(1, ['--import', tasksModule, '-Q', queue, '--amqp-url', platform.amqpUrl])
  expect(await platform.cli('status', runId, '--watch')).toMatchObject({ code: 0 })
})
