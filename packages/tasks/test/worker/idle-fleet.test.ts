import { encodeHeartbeatRequest, type WorkerEvent } from '@celeriac/contracts'
import { expect, test } from 'vitest'
import { idleIntervalS } from '../../../queue/src/worker/node/beat-pace.ts'
import { aFleet } from './fleet-setup.ts'
import { anAttempt } from './setup.ts'

async function anIdleFleet(size: number) {
  const fleet = await aFleet(size)
  await fleet.pass(2)
  fleet.forgetSent()
  const beats = (worker?: string) => fleet.sentTo<WorkerEvent>(fleet.topology.eventExchange, worker)
  return { ...fleet, beats }
}

test.each([
  [1, 1],
  [9, 3],
  [36, 6],
])('%d idle workers together beat %d times a second', async (size, perSecond) => {
  const { pass, beats } = await anIdleFleet(size)
  await pass(12)
  expect(beats()).toHaveLength(12 * perSecond)
})

test('the interval lies between one second and thirty', () => {
  expect([0, 3, 100, 10_000].map(idleIntervalS)).toEqual([1, 1, 10, 30])
})

test('each heartbeat comes within the time that the one before has promised, while the fleet grows and shrinks', async () => {
  const { pass, beats, join } = await anIdleFleet(1)
  const others = []
  for (let index = 0; index < 15; index++) {
    others.push(await join(`later${index}`))
    await pass(1)
  }
  await pass(25)
  await Promise.all(others.map((worker) => worker.stop()))
  await pass(40)
  const own = beats('w0')
  const broken = own.filter(
    ({ timestamp, freq = 0 }, index) => (own[index + 1]?.timestamp ?? 0) > timestamp + freq,
  )
  expect(broken).toEqual([])
  expect(Math.max(...own.map(({ freq = 0 }) => freq))).toBe(4)
  expect(own.at(-1)?.freq).toBe(1)
})

test('a worker of a large fleet renews its lease every second, and tells within one that its slot is free', async () => {
  const { pass, beats, send, executor, settle } = await anIdleFleet(36)
  const attempt = anAttempt()
  await send(attempt)
  await settle()
  executor.runs[0]?.listener.onStarted()
  await pass(3)
  expect(beats()).toMatchObject(Array.from({ length: 3 }, () => ({ freq: 1, leases: [attempt.attemptId] })))
  executor.finish(attempt.attemptId)
  await settle()
  await pass(1)
  expect(beats().at(-1)).toMatchObject({ freq: 6, leases: [], slots: { local: { busy: 0, free: 2 } } })
})

test('a change of slots is told every second until the broker has it', async () => {
  const { pass, beats, workers, muted } = await anIdleFleet(36)
  muted.add('w0')
  workers[0]?.pauseOperators()
  await pass(1)
  muted.clear()
  await pass(1)
  expect(beats()).toMatchObject([{ hostname: 'w0', slots: { local: { free: 0 } } }])
})

test('workers that are asked beat at once, and keep their own rhythm', async () => {
  const { pass, beats, client, topology, settle } = await anIdleFleet(9)
  await pass(2)
  await client.publish([encodeHeartbeatRequest(topology.controlExchange)])
  await settle()
  expect(beats()).toHaveLength(9)
  await pass(1)
  expect(beats()).toHaveLength(18)
})
