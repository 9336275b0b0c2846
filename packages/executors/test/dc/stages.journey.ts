// Stages with the real job program, in processes of this machine. Spark is left out: test/compute has it.
import { expect, test } from 'vitest'
import { crash, endless, quick, setupStages, succeeded } from './stage-fixture.ts'

test('operators on different workers share a job, have their own logs, and the last one ends it', async () => {
  const { attemptOf, worker, states } = await setupStages()
  const first = worker()(attemptOf('a', quick, ['b']))
  expect(await first.outcome).toMatchObject(succeeded)
  const second = worker()(attemptOf('b', { ...quick, params: { seconds: 0, lines: 3 } }))
  expect(await second.outcome).toMatchObject(succeeded)
  expect([first.listener.printed().length, second.listener.printed().length]).toEqual([2, 3])
  await expect.poll(states).toEqual(['finished'])
})

test('a crash fails its operator with the cause, and the retry gets a new job', async () => {
  const { attemptOf, worker, states } = await setupStages()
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
  const { driver, attemptOf, worker, states } = await setupStages()
  const run = worker()
  const first = attemptOf('a', quick, ['b'])
  await run(first).outcome
  await driver.stop(first.attemptId)
  expect(await run(attemptOf('b', quick)).outcome).toMatchObject(succeeded)
  await expect.poll(states).toEqual(['failed', 'finished'])
})

test('an operator that joined a job is adopted there', async () => {
  const { attemptOf, worker, states } = await setupStages()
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
