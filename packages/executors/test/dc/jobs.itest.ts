import { pathOf } from '@celeriac/artifacts'
import { mkdir, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { result, setup } from './scripted-cluster.ts'

test('attempts wait their turn for capacity, and one that is cancelled holds up nobody', async () => {
  const { cluster, first, newAttempt, finish, worker } = await setup()
  const { run, metrics } = worker()
  cluster.places = 1
  await run(first).reaches('pending')
  const attempts = [newAttempt(), newAttempt(), newAttempt()]
  const waiting = []
  for (const attempt of attempts) {
    waiting.push(run(attempt))
    await waiting.at(-1)!.reaches('waiting_for_capacity')
  }
  expect(await metrics()).toContain('celeriac_dc_jobs{platform="big",state="waiting_for_capacity"} 3')
  await waiting[0]!.ends('cancel')
  await finish(first)
  await waiting[1]!.reaches('pending')
  expect(cluster.jobs.map(({ attemptId }) => attemptId)).toEqual([first.attemptId, attempts[1]!.attemptId])
  expect(await metrics()).toContain('celeriac_dc_jobs{platform="big",state="waiting_for_capacity"} 1')
})

test('the executor starts while its platform is away, and a metric follows the platform', async () => {
  const { cluster, worker } = await setup()
  const { executor, metrics } = worker()
  cluster.isAway = true
  await executor.start()
  await expect.poll(metrics).toContain('celeriac_dc_platform_up{platform="big"} 0')
  cluster.isAway = false
  await expect.poll(metrics).toContain('celeriac_dc_platform_up{platform="big"} 1')
})

test.each([
  ['finished', 'the job on big ended without a result; its last line: no store', true],
  ['lost', 'big has lost the job', true],
  ['unknown', 'big has lost the job', true],
  ['stopped', 'the job was stopped on big', true],
  ['unschedulable', 'the job fits nowhere on big', false],
] as const)('a job that is %s and has left nothing fails its attempt', async (state, message, retryable) => {
  const { cluster, first, folder, worker } = await setup(1)
  const running = worker().run(first)
  await running.reaches('pending')
  await folder.write('claim', '{}')
  Object.assign(cluster.jobs[0]!, { state, output: 'hello\nno store\n' })
  expect(await running.outcome).toMatchObject({
    failure: { message: expect.stringContaining(message) },
    retryable,
  })
  expect(running.listener.printed()).toEqual(['hello', 'no store'])
  expect(running.listener.lines.at(-1)?.text).toContain(message)
  expect(await folder.has('stop')).toBe(true)
})

test('a job that has begun and then waits for executors is shown as pending', async () => {
  const { cluster, first, folder, worker } = await setup()
  const running = worker().run(first)
  await running.reaches('pending')
  await folder.write('pulse', '{}')
  await running.reaches('running')
  cluster.jobs[0]!.state = 'waiting'
  await expect.poll(() => running.listener.progress.at(-1)?.job?.state).toBe('pending')
})

test('a commit counts although the job died after it', async () => {
  const { cluster, first, worker } = await setup()
  const running = worker().run(first)
  await running.reaches('pending')
  await running.ends('handBack')
  await mkdir(pathOf(first.outputPrefix))
  await writeFile(join(pathOf(first.outputPrefix), '_committed.json'), JSON.stringify({ result }))
  cluster.jobs[0]!.state = 'failed'
  expect(await worker().run(first).outcome).toEqual({ status: 'succeeded', result })
})

test('after a restore, an attempt does not take the job or the commit of a forgotten attempt with its number', async () => {
  const { cluster, first, worker } = await setup()
  const forgotten = worker().run(first)
  await forgotten.reaches('pending')
  await forgotten.ends('handBack')
  const commit = async (prefix: string, rows: number) => {
    await mkdir(pathOf(prefix))
    await writeFile(
      join(pathOf(prefix), '_committed.json'),
      JSON.stringify({ result: { ...result, metrics: { rows } } }),
    )
  }
  await commit(first.outputPrefix, 1)
  cluster.jobs[0]!.state = 'finished'

  const current = { ...first, attemptId: 'current' }
  const running = worker().run(current)
  await running.reaches('pending')
  await running.ends('handBack')
  await commit(`${first.outputPrefix}.again-current`, 2)
  cluster.jobs[1]!.state = 'finished'
  expect(await worker().run(current).outcome).toMatchObject({ result: { metrics: { rows: 2 } } })
  expect(cluster.jobs.map(({ attemptId }) => attemptId)).toEqual([first.attemptId, 'current'])
})

test('a cancel reaches the job through the artifact store while the platform is away', async () => {
  const { cluster, first, folder, worker } = await setup()
  const running = worker().run(first)
  await running.reaches('pending')
  cluster.isAway = true
  expect(await running.ends('cancel')).toEqual({ status: 'revoked', reason: 'enough' })
  expect(await folder.read('stop')).toBe('enough')
})

test('the time limit stops the job', async () => {
  const { cluster, first, worker } = await setup()
  const running = worker().run(first)
  await running.reaches('pending')
  await running.ends('handBack')
  expect(await worker().run({ ...first, timeLimitS: 0.01 }).outcome).toMatchObject({
    failure: { code: 'TASK_TIMED_OUT' },
  })
  expect(cluster.jobs[0]!.state).toBe('stopped')
})

test('an artifact store that is no file system is named as the cause', async () => {
  const { first, worker } = await setup()
  expect(await worker().run({ ...first, outputPrefix: 'memory://runs/r/o/1' }).outcome).toMatchObject({
    failure: { message: expect.stringContaining('CELERIAC_ARTIFACT_URL') },
    retryable: false,
  })
})
