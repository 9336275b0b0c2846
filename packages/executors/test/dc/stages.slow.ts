// The limits of stages, with the real job program. stages.journey.ts has sharing, crashes and adoption.
import { expect, test } from 'vitest'
import { crash, endless, quick, setupStages, succeeded } from './stage-fixture.ts'

test('with stages turned off, each operator has a job', async () => {
  const { attemptOf, worker, states } = await setupStages({ stages: false })
  const run = worker()
  for (const attempt of [attemptOf('a', quick, ['b']), attemptOf('b', quick)])
    expect(await run(attempt).outcome).toMatchObject(succeeded)
  expect(states()).toHaveLength(2)
})

test('a job runs four operators at once, and a fifth gets another job', async () => {
  const { attemptOf, worker, states } = await setupStages()
  const run = worker()
  const running = ['a', 'b', 'c', 'd', 'e'].map((id) => run(attemptOf(id, endless)))
  await Promise.all(running.map(({ listener }) => listener.firstLine))
  expect(states()).toEqual(['running', 'running'])
  await Promise.all(running.map(({ ends }) => ends('cancel')))
  await expect.poll(states).toEqual(['failed', 'failed'])
})

test('an operator that ignores its cancel is killed, and its neighbour goes on', async () => {
  const { attemptOf, worker, states } = await setupStages()
  const run = worker()
  const [stubborn, neighbour] = [run(attemptOf('a', crash('hang'))), run(attemptOf('b', endless))]
  await Promise.all([stubborn.listener.firstLine, neighbour.listener.firstLine])
  expect(await stubborn.ends('cancel')).toMatchObject({ status: 'revoked' })
  expect(states()).toEqual(['running'])
  expect(await neighbour.ends('cancel')).toMatchObject({ status: 'revoked' })
  await expect.poll(states).toEqual(['failed'])
})
