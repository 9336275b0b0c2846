import { buildTopology } from '@celeriac/broker'
import { Celeriac, pauseMarker } from '@celeriac/queue'
import { silentLogger } from '@celeriac/runtime'
import { createTaskWorker } from '@celeriac/tasks'
import { ScriptedExecutor, succeeded, type Script } from '@celeriac/testkit'
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest'
import { z } from 'zod'
import { Installation, patience } from './installation.ts'

const site = new Installation()
const topology = buildTopology()
beforeAll(async () => {
  await site.startOnPostgres()
  await site.stopWorkers()
})
afterAll(() => site.stop())

const fails: Script = () => ({
  status: 'failed',
  failure: { code: 'TASK_FAILED', message: 'no disk' },
  retryable: true,
})
const countConsumers = (queue: string) => site.server.depths([queue])[0]?.consumers
const waitForWorker = (name: string) =>
  expect.poll(async () => JSON.stringify((await site.call('GET', 'workers')).items), patience).toContain(name)

async function startWorker(host: string, script: Script, labels?: Record<string, string>) {
  const executor = new ScriptedExecutor(script)
  const resources = labels ? { milliCpu: 1_000, memoryMib: 1_024, gpus: [], labels } : null
  const worker = createTaskWorker({
    broker: await site.connect(),
    topology,
    executors: new Map([[topology.executorQueue('local'), executor]]),
    concurrency: 1,
    nodeName: `w@${host}`,
    logger: silentLogger(),
    drainTimeoutMs: 0,
    placement: { host, zone: null, resources },
  })
  onTestFinished(() => worker.stop())
  await worker.start()
  await waitForWorker(worker.nodeName)
  return { attempts: executor.attempts, stop: () => worker.stop() }
}

async function submit(count: number, details: object): Promise<string> {
  const ids = Array.from({ length: count }, (_, index) => `o${index}`)
  const each = (value: object) => Object.fromEntries(ids.map((id) => [id, value]))
  const dag = {
    operator_rels: each([]),
    operator_details: each({ algo_name: 'algo_local_pass_through', ...details }),
  }
  return (await site.call('POST', 'runs', JSON.stringify({ name: 'wide', dag }))).id
}

test('retries wait for the sound worker, and the bad one is set aside and named until an admin resumes it', async () => {
  let release!: () => void
  const released = new Promise<void>((resolve) => (release = resolve))
  await startWorker('good', (attempt) => released.then(() => succeeded(attempt)))
  const bad = await startWorker('bad', fails)
  const runId = await submit(8, { retries: 1 })
  await site.waitForReason(runId, 'waits_for_other_worker')
  expect((await site.store.findRun(runId))?.tasks).toContainEqual(
    expect.objectContaining({ failedOn: ['w@bad'] }),
  )
  release()
  await site.waitFor(runId, 'succeeded')
  await site.restart()
  await expect
    .poll(async () => (await site.call('GET', 'attention')).items, patience)
    .toMatchObject([
      { kind: 'worker_paused', subject: 'w@bad', message: expect.stringContaining('set aside') },
    ])
  expect(await (await fetch(`${site.access.server}/metrics`)).text()).toContain(
    'celeriac_worker_set_aside{worker="w@bad"} 1',
  )
  const { length } = bad.attempts
  await site.waitFor(await submit(4, {}), 'succeeded')
  expect(bad.attempts).toHaveLength(length)

  await site.call('POST', 'worker-pauses/resume', { kind: 'worker', name: 'w@bad' })
  await expect.poll(() => countConsumers('celeriac.local'), patience).toBe(2)
})

test('a paused label outlasts restarts of the broker, the scheduler and the worker, and is explained and audited', async () => {
  const target = { kind: 'label', name: 'gpu' }
  const labels = { gpu: 'true' }
  await startWorker('small', succeeded)
  const first = await startWorker('large', succeeded, labels)
  expect(await site.call('POST', 'worker-pauses', { ...target, reason: 'new driver' })).toMatchObject({
    paused: 1,
    unanswered: [],
  })
  await first.stop()
  await (await site.connect()).deleteQueue(pauseMarker('label gpu=true', ''))
  await site.restart()
  const runId = await submit(1, { resources: { labels } })
  const second = await startWorker('large', succeeded, labels)
  await expect
    .poll(async () => JSON.stringify(await site.call('GET', `runs/${runId}/explain`)), patience)
    .toMatch(
      /"summary":"[^"]*w@large is not accepting operators because an admin has paused the label gpu=true/,
    )
  expect([second.attempts.length, countConsumers('celeriac.local')]).toEqual([0, 1])
  expect((await site.call('GET', 'worker-pauses')).items).toMatchObject([
    { name: 'gpu=true', reason: 'new driver' },
  ])

  expect(await site.call('POST', 'worker-pauses/resume', target)).toMatchObject({ paused: 0, resumed: 1 })
  await site.waitFor(runId, 'succeeded')
  expect(JSON.stringify(await site.call('GET', 'audit'))).toMatch(/worker\.resume.*worker\.pause.*new driver/)
})

test('a task worker that starts on a paused host leaves the backlog alone until its last pause ends', async () => {
  const app = new Celeriac({ broker: await site.connect(), backend: 'disabled://' })
  onTestFinished(() => app.stop())
  let calls = 0
  await app.task('count', z.tuple([]), () => void calls++).delay()
  const [host, worker] = [
    { kind: 'host', name: 'mail' },
    { kind: 'worker', name: 't@mail' },
  ]
  await site.call('POST', 'worker-pauses', host)
  await app.worker({ name: 't@mail' })
  await waitForWorker('t@mail')
  await site.call('POST', 'worker-pauses', worker)
  expect(await site.call('POST', 'worker-pauses/resume', host)).toMatchObject({ paused: 1, resumed: 0 })
  expect([calls, countConsumers('celery')]).toEqual([0, 0])
  await site.call('POST', 'worker-pauses/resume', worker)
  await expect.poll(() => calls, patience).toBe(1)
})
