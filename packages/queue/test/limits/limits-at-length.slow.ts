import { describe, expect, it } from 'vitest'
import { exerciseFleet, getAll, limitedFleet, times } from './limited-fleet.ts'

describe.each(['Redis', 'PostgreSQL', 'Redis alone'] as const)(
  'limits on %s',
  { timeout: 600_000 },
  (kind) => {
    it('hold while ten workers are killed', () => exerciseFleet(kind, { rounds: 5 }))

    it('hold while a handler blocks its event loop for longer than its lease', async () => {
      const { app, blocking, addWorker, readRuns, measureOverlap } = await limitedFleet(kind, 1, {
        limitLease: 9,
      })
      const first = await blocking.delay('key', 20_000)
      await expect.poll(() => readRuns('blocking'), { timeout: 30_000 }).toHaveLength(1)
      await addWorker()
      // The blocked worker is sent some of them, and the other worker gets the rest.
      await getAll([first, ...(await app.applyMany(times(40, () => blocking.si('key', 1))))])
      expect(measureOverlap('blocking')).toBe(1)
    })

    it('end a task whose store falls silent, let other tasks go on, and run it again afterwards', async () => {
      const fleet = await limitedFleet(kind, 2, { isProxied: true })
      const { app, single, unlimited, proxy, readRuns } = fleet
      const first = await single.delay('key', 8_000)
      await expect.poll(() => readRuns('single'), { timeout: 30_000 }).toHaveLength(1)
      proxy.pause()
      const waiting = await app.applyMany(times(50, () => single.si('key', 1)))
      await getAll(await app.applyMany(times(50, () => unlimited.si('key', 0))))
      await expect.poll(() => readRuns('single')[0].endedAt, { timeout: 30_000 }).toBeLessThan(Infinity)
      expect(readRuns('single')).toHaveLength(1)
      proxy.resume()
      await getAll([first, ...waiting])
      expect(readRuns('single').filter(({ id }) => id === first.id).length).toBeGreaterThan(1)
      expect(fleet.measureOverlap('single')).toBe(1)
    })

    it('run 1,000 short tasks of one key one after the other', async () => {
      const { app, single, readRuns, measureOverlap } = await limitedFleet(kind, 4)
      await getAll(await app.applyMany(times(1_000, () => single.si('key', 5))))
      expect(readRuns('single')).toHaveLength(1_000)
      expect(measureOverlap('single')).toBe(1)
    })
  },
)
