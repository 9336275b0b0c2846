import { expect, test } from 'vitest'
import { z } from 'zod'
import { limitedApp } from './limited-app.ts'

async function setUp(hasEnded = false) {
  const rig = await limitedApp()
  const task = rig.app.task('job', z.tuple([z.int()]), ([ms]) => rig.work(ms), { acksLate: false })
  const start = () => rig.startWorker(1, rig.app, { hasEnded: async () => hasEnded })
  const listFailures = async (): Promise<string[]> => {
    const ids: string[] = []
    for await (const { id } of rig.app.failures()) ids.push(id)
    return ids
  }
  /** The clock of a killed worker stands still. */
  const startDoomed = async (ms: number) => {
    let isDead = false
    const clock = {
      now: () => rig.clock.now(),
      after: (delayMs: number, run: () => void) => rig.clock.after(delayMs, () => isDead || run()),
    }
    const { broker } = await rig.startWorker(1, rig.app, { hasEnded: async () => hasEnded }, clock)
    const result = await task.delay(ms)
    await rig.pass(1_000)
    isDead = true
    await broker.stop()
    return result
  }
  return { ...rig, task, start, startDoomed, listFailures }
}

test("a killed worker's early call fails once, and is listed", async () => {
  const { start, startDoomed, pass, listFailures } = await setUp()
  const result = await startDoomed(3_600_000)
  await Promise.all([start(), start()])
  await pass(110_000, 1_000)
  expect(await result.status()).toBe('PENDING')
  await pass(60_000, 1_000)
  await expect(result.get()).rejects.toMatchObject({ excType: 'WorkerLostError' })
  expect(await listFailures()).toEqual([result.id])
})

test.each([
  ['had ended', 500, false],
  ['had stored its end', 3_600_000, true],
])('a call that %s before the kill does not fail', async (_, ms, hasEnded) => {
  const { start, startDoomed, pass, listFailures } = await setUp(hasEnded)
  await startDoomed(ms)
  await start()
  await pass(200_000, 1_000)
  expect(await listFailures()).toEqual([])
})

test('a long call of a living worker does not fail, even after an outage of the store', async () => {
  const { task, start, pass, store, listFailures } = await setUp()
  await Promise.all([start(), start()])
  const result = await task.delay(450_000)
  await pass(150_000, 1_000)
  store.isDown = true
  await pass(200_000, 1_000)
  store.isDown = false
  await pass(110_000, 1_000)
  expect([await result.status(), await listFailures()]).toEqual(['SUCCESS', []])
})
