import { describe, expect, test, vi } from 'vitest'
import { z } from 'zod'
import { limitedApp } from './limited-app.ts'

async function setUp(hasStore: boolean, hasEnded = false) {
  const rig = await limitedApp()
  const task = rig.app.task('job', z.tuple([z.int()]), ([ms]) => rig.work(ms), { acksLate: false })
  const { limits: _, ...withoutStore } = await rig.app.forWorker()
  const served = Object.assign(Object.create(rig.app) as typeof rig.app, {
    forWorker: async () => withoutStore,
  })
  const start = (clock: Parameters<typeof rig.startWorker>[3] = rig.clock) =>
    rig.startWorker(1, hasStore ? rig.app : served, { hasEnded: async () => hasEnded }, clock)
  const listFailures = async (): Promise<string[]> => {
    const ids: string[] = []
    for await (const { id } of rig.app.failures()) ids.push(id)
    return ids
  }
  const countLost = (): number => rig.logs.filter(({ msg }) => msg.includes('lost with its worker')).length
  /** The clock of a killed worker stands still. */
  const startMortal = async () => {
    let isDead = false
    const { broker } = await start({
      now: () => rig.clock.now(),
      after: (delayMs: number, run: () => void) => rig.clock.after(delayMs, () => isDead || run()),
    })
    return (): Promise<void> => {
      isDead = true
      return broker.stop()
    }
  }
  const startDoomed = async (ms: number, lifeMs = 1_000) => {
    const kill = await startMortal()
    const result = await task.delay(ms)
    await rig.pass(1_000)
    await rig.pass(lifeMs - 1_000, 1_000)
    await kill()
    return result
  }
  return { ...rig, task, start, startMortal, startDoomed, listFailures, countLost }
}

test("a killed worker's early call fails once, and is listed", async () => {
  const { start, startDoomed, pass, listFailures } = await setUp(true)
  const result = await startDoomed(3_600_000)
  await Promise.all([start(), start()])
  await pass(110_000, 1_000)
  expect(await result.status()).toBe('PENDING')
  await pass(60_000, 1_000)
  await expect(result.get()).rejects.toMatchObject({ excType: 'WorkerLostError' })
  expect(await listFailures()).toEqual([result.id])
})

describe.each([true, false])('with a limit store: %s', (hasStore) => {
  test.each([
    ['had ended', 500, false],
    ['had stored its end', 3_600_000, true],
  ])('a call that %s before the kill does not fail', async (_, ms, hasEnded) => {
    const { start, startDoomed, pass, countLost } = await setUp(hasStore, hasEnded)
    await startDoomed(ms)
    await start()
    await pass(200_000, 1_000)
    expect(countLost()).toBe(0)
  })
})

test('a long call of a living worker does not fail, even after an outage of the store', async () => {
  const { task, start, pass, store, listFailures } = await setUp(true)
  await Promise.all([start(), start()])
  const result = await task.delay(450_000)
  await pass(150_000, 1_000)
  store.isDown = true
  await pass(200_000, 1_000)
  store.isDown = false
  await pass(110_000, 1_000)
  expect([await result.status(), await listFailures()]).toEqual(['SUCCESS', []])
})

describe('without a limit store', () => {
  test.each([1_000, 300_000])(
    'a call whose worker is killed after %i ms fails once, though its reader dies too',
    async (lifeMs) => {
      const { start, startMortal, startDoomed, pass, countLost } = await setUp(false)
      const result = await startDoomed(3_600_000, lifeMs)
      const killReader = await startMortal()
      await pass(60_000, 1_000)
      await Promise.all([start(), start()])
      await pass(50_000, 1_000)
      await killReader()
      expect(await result.status()).toBe('PENDING')
      await pass(300_000, 1_000)
      await expect(result.get()).rejects.toMatchObject({ excType: 'WorkerLostError' })
      expect(countLost()).toBe(1)
    },
  )

  test.each([
    ['its worker is cut off for 100 seconds', 100_000, false],
    ['the broker takes no messages for five minutes', 300_000, true],
  ])('a call does not fail if %s, and it ends meanwhile', async (_, outageMs, isForAll) => {
    const { task, start, pass, countLost } = await setUp(false)
    const reader = await start()
    await task.delay(900_000)
    await pass(10_000, 1_000)
    const owner = await start()
    const result = await task.delay(200_000)
    await pass(150_000, 1_000)
    const cuts = (isForAll ? [owner, reader] : [owner]).map(({ broker }) =>
      vi.spyOn(broker, 'publish').mockImplementation(async (messages) => messages.map(() => 'unknown')),
    )
    await pass(outageMs, 1_000)
    for (const cut of cuts) cut.mockRestore()
    await pass(200_000, 1_000)
    expect([await result.status(), countLost()]).toEqual(['SUCCESS', 0])
  })

  test('a short call sends no notice', async () => {
    const { task, start, pass } = await setUp(false)
    const { broker } = await start()
    await pass(10_000, 1_000)
    const publish = vi.spyOn(broker, 'publish')
    const countNotices = (): number =>
      publish.mock.calls.flat(2).filter(({ routingKey }) => routingKey.includes('celeriac.lost.')).length
    await task.delay(50)
    await pass(1_000, 50)
    expect(countNotices()).toBe(0)
    await task.delay(500)
    await pass(1_000, 50)
    expect(countNotices()).toBe(2)
  })
})
