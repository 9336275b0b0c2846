import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { Celeriac } from '@celeriac/tasks'
import { expect, onTestFinished, test, vi } from 'vitest'
import { z } from 'zod'
import { isRunning, patiently, recordHistory, useProbes } from './probe-rig.ts'

test('a child that crashes, hangs or floods its connection costs one call, and each call is recorded once', async () => {
  const { app, names, folder, start } = await useProbes('redis')
  const { records } = await recordHistory(names)
  const worker = await start()
  const call = async (taskId: string, task: string, args: (string | boolean)[], options = {}) =>
    (await app.sendTask(task, args, {}, { taskId, ...options })).get({ timeout: 120 }).catch(String)

  expect(await call('crash', 'misbehave', ['crash'])).toContain('signal 11')
  expect(await call('flood', 'misbehave', ['flood'])).toContain("wrote to the worker's connection")
  expect(await call('hang', 'misbehave', ['hang'], { timeLimit: 2 })).toContain('TimeLimitExceeded')
  const program = readFileSync(join(folder, 'program'), 'utf8')
  await vi.waitFor(() => expect(isRunning(program)).toBe(false), patiently)
  expect(await call('paid', 'charge', ['acme', 'hunter22'])).toMatchObject({ tenant: 'acme' })
  await call('declined', 'charge', ['acme', 'hunter22', true])
  await call('sender', 'send_pickle', [])
  await call('chord', 'send_chord', [])

  const findEnds = (id: string) => records.filter((each) => each.id === id && each.state !== 'running')
  await vi.waitFor(() => expect(['pickled', 'unreached'].map(findEnds)).not.toContainEqual([]), patiently)
  expect(findEnds('unreached')).toMatchObject([{ state: 'failed', reason: 'dependency' }])
  const result = "{'tenant': 'acme', 'token': '***'}"
  expect(findEnds('paid')).toMatchObject([{ args: "('acme', '***')", result, tags: ['tenant:acme'] }])
  expect(findEnds('pickled')).toMatchObject([{ state: 'succeeded', args: "('pickled', '***')" }])
  expect(findEnds('crash')).toMatchObject([{ state: 'failed', reason: 'worker_lost', message: {} }])
  expect(findEnds('hang')).toMatchObject([{ state: 'failed', reason: 'time_limit' }])
  expect(findEnds('declined')).toMatchObject([
    { exception_type: 'PermissionError', exception_message: '*** is wrong' },
  ])
  const onBroker = new Celeriac({ broker: names.broker })
  onTestFinished(() => onBroker.stop())
  expect((await onBroker.failures({ tag: 'tenant:acme' }).next()).value).toMatchObject({ id: 'declined' })

  const [url = ''] = /http:\S+\/metrics/.exec(worker.output) ?? []
  expect(await (await fetch(url)).text()).toMatch(/plain_tasks_finished_total\{.*outcome="failed".*\} 5/)
  expect([...(await app.control.request('app_name', {}, { limit: 1, timeout: 120 })).values()]).toEqual([
    'shop',
  ])
  expect(worker.output).not.toContain('worker_lost_wait')
  expect(worker.output).toContain('the option celeraic of the task misbehave has no effect')
}, 300_000)

test('a call of a new task, or with a new argument, waits for the next release', async () => {
  const { app, start } = await useProbes('redis')
  const old = await start(['-n', 'old'], { PROBES_RELEASE: 'old' })
  const results = [await app.sendTask('wave'), await app.sendTask('greet', ['ann'], { title: 'dr ' })]
  await vi.waitFor(() => expect(old.output.split('waits for a newer worker')).toHaveLength(3), patiently)
  old.child.kill('SIGTERM')
  await start(['-n', 'new'], { PROBES_RELEASE: 'new' })
  expect(await Promise.all(results.map((each) => each.get({ timeout: 120 })))).toEqual(['waved', 'dr ann'])
})

test('what the worker cannot do is refused at the start, all in one message', async () => {
  const worker = (await useProbes('redis')).launch(['-B'], { PROBES_FAULT: 'settings' })
  expect(await worker.closed).toBe(78)
  for (const name of [
    'pool celery.concurrency.base',
    'Audit',
    'Strategy of the task charge',
    'worker_consumer',
    'the tag tennant',
    'the beat scheduler shop:Missing',
    'polling',
    'the option no_ack',
  ])
    expect(worker.output).toContain(name)
})

test('releasing a queue returns its delayed and limited calls to it', async () => {
  const { app } = await useProbes('redis')
  const rare = app.task('rare', z.tuple([z.int()]), () => null, {
    rate: { limit: '1/h' },
    concurrency: { max: 1 },
  })
  const worker = await app.worker()
  for (let count = 0; count < 4; count++) await rare.delay(count)
  await app.sendTask('rare', [4], {}, { countdown: 3_600 })
  const queue = app.queue('celery')
  await vi.waitFor(
    async () => expect(await queue.counts()).toMatchObject({ limited: 3, running: 0 }),
    patiently,
  )
  await expect(queue.release()).rejects.toThrow('stop every Celeriac worker')
  await worker.stop()
  expect(await queue.release()).toEqual({ delayed: 1, limited: 3 })
  expect(await queue.counts()).toMatchObject({ waiting: 4, delayed: 0, limited: 0 })
}, 300_000)
