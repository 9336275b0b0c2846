// Stages with the real job program, in processes of this machine. Spark is left out: test/compute has it.
import { artifactLayout, fileUrlOf } from '@celeriac/artifacts'
import type { JsonObject, OperatorAttempt } from '@celeriac/core'
import { newId, silentLogger } from '@celeriac/runtime'
import { hearingListener, operatorAttempts } from '@celeriac/testkit'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { createDcExecutor } from '../../src/index.ts'
import { processDriver, python } from './process-driver.ts'

const quick = { algoName: 'algo_local_test_sleep', params: { seconds: 0, lines: 2 } }
const endless = { algoName: 'algo_local_test_sleep', params: { seconds: 600, lines: 1 } }
const crash = (mode: string) => ({ algoName: 'algo_local_test_crash', params: { mode } })
const succeeded = { status: 'succeeded' }

async function setup(settings: { stages?: boolean } = {}) {
  const directory = await mkdtemp(join(tmpdir(), 'celeriac-stage-'))
  const root = fileUrlOf(directory)
  const driver = processDriver(directory)
  onTestFinished(async () => {
    for (const id of driver.jobs.keys()) await driver.stop(id)
    await rm(directory, { recursive: true, force: true, maxRetries: 5 })
  })
  const base = operatorAttempts(root).succeeding()
  const attemptOf = (
    operatorId: string,
    work: { algoName: string; params: JsonObject },
    next: string[] = [],
    attempt = 1,
  ): OperatorAttempt => ({
    ...base,
    ...work,
    operatorId,
    attempt,
    attemptId: newId(),
    outputPrefix: artifactLayout(root).attemptPrefix({ runId: base.runId, operatorId, attempt }),
    workKey: `1.${attempt - 1}.0`,
    stage: { id: 'a', next },
  })
  const worker = () => {
    const executor = createDcExecutor({
      platforms: [{ name: 'cluster', kind: 'spark', url: 'http://127.0.0.1', ...settings }],
      driverOf: () => driver,
      python: { command: python, env: {} },
      createPool: () => expect.unreachable(),
      logger: silentLogger(),
      timing: { shortestPauseMs: 20, longestPauseMs: 100, successorMs: 0 },
    })
    onTestFinished(() => executor.stop())
    return (attempt: OperatorAttempt) => {
      const listener = hearingListener()
      const { outcome } = executor.run(attempt, listener)
      const ends = (how: 'cancel' | 'handBack') => {
        executor[how]?.(attempt.attemptId, 'enough')
        return outcome
      }
      return { outcome, listener, ends }
    }
  }
  const states = () => [...driver.jobs.values()].map(({ state }) => state)
  return { driver, attemptOf, worker, states }
}

test('operators on different workers share a job, have their own logs, and the last one ends it', async () => {
  const { attemptOf, worker, states } = await setup()
  const first = worker()(attemptOf('a', quick, ['b']))
  expect(await first.outcome).toMatchObject(succeeded)
  const second = worker()(attemptOf('b', { ...quick, params: { seconds: 0, lines: 3 } }))
  expect(await second.outcome).toMatchObject(succeeded)
  expect([first.listener.printed().length, second.listener.printed().length]).toEqual([2, 3])
  await expect.poll(states).toEqual(['finished'])
})

test('with stages turned off, each operator has a job', async () => {
  const { attemptOf, worker, states } = await setup({ stages: false })
  const run = worker()
  for (const attempt of [attemptOf('a', quick, ['b']), attemptOf('b', quick)])
    expect(await run(attempt).outcome).toMatchObject(succeeded)
  expect(states()).toHaveLength(2)
})

test('a job runs four operators at once, and a fifth gets another job', async () => {
  const { attemptOf, worker, states } = await setup()
  const run = worker()
  const running = ['a', 'b', 'c', 'd', 'e'].map((id) => run(attemptOf(id, endless)))
  await Promise.all(running.map(({ listener }) => listener.firstLine))
  expect(states()).toEqual(['running', 'running'])
  await Promise.all(running.map(({ ends }) => ends('cancel')))
  await expect.poll(states).toEqual(['failed', 'failed'])
})

test('an operator that ignores its cancel is killed, and its neighbour goes on', async () => {
  const { attemptOf, worker, states } = await setup()
  const run = worker()
  const [stubborn, neighbour] = [run(attemptOf('a', crash('hang'))), run(attemptOf('b', endless))]
  await Promise.all([stubborn.listener.firstLine, neighbour.listener.firstLine])
  expect(await stubborn.ends('cancel')).toMatchObject({ status: 'revoked' })
  expect(states()).toEqual(['running'])
  expect(await neighbour.ends('cancel')).toMatchObject({ status: 'revoked' })
  await expect.poll(states).toEqual(['failed'])
})

test('a crash fails its operator with the cause, and the retry gets a new job', async () => {
  const { attemptOf, worker, states } = await setup()
  const run = worker()
  await run(attemptOf('a', quick, ['b'])).outcome
  expect(await run(attemptOf('b', crash('kill9'), ['c'])).outcome).toMatchObject({
    failure: {
      code: 'TASK_PROCESS_DIED',
      message: expect.stringContaining('killed by SIGKILL; its last line: about to misbehave: kill9'),
    },
    retryable: true,
  })
  expect(await run(attemptOf('b', quick, [], 2)).outcome).toMatchObject(succeeded)
  await expect.poll(states).toEqual(['failed', 'finished'])
})

test('when the job has died between two operators, the second starts another without failing', async () => {
  const { driver, attemptOf, worker, states } = await setup()
  const run = worker()
  const first = attemptOf('a', quick, ['b'])
  await run(first).outcome
  await driver.stop(first.attemptId)
  expect(await run(attemptOf('b', quick)).outcome).toMatchObject(succeeded)
  await expect.poll(states).toEqual(['failed', 'finished'])
})

test('an operator that joined a job is adopted there', async () => {
  const { attemptOf, worker, states } = await setup()
  const run = worker()
  await run(attemptOf('a', quick, ['b'])).outcome
  const second = attemptOf('b', endless)
  const left = run(second)
  await left.listener.firstLine
  await left.ends('handBack')
  const adopted = worker()(second)
  await expect.poll(() => adopted.listener.progress.at(-1)?.job?.state).toBe('running')
  expect(states()).toEqual(['running'])
  await adopted.ends('cancel')
  await expect.poll(states).toEqual(['failed'])
})
