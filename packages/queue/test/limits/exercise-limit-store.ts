import { randomUUID } from 'node:crypto'
import type { TaskLimitStore } from '@celeriac/core'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'

export interface LimitStoreFixture {
  /** Makes a store that is not started. All of them share their state. */
  create(): TaskLimitStore
  /** Tells whether the server still holds the key. Without it, the store must report one deletion. */
  hasKey?(key: string): Promise<boolean>
  close(): Promise<void>
}

const long = 600_000

/** The contract of the TaskLimitStore port. */
export function exerciseLimitStore(name: string, open: () => Promise<LimitStoreFixture>): void {
  describe(`the limit store in ${name}`, () => {
    let fixture: LimitStoreFixture
    let store: TaskLimitStore
    let other: TaskLimitStore
    beforeAll(async () => {
      fixture = await open()
      ;[store, other] = [fixture.create(), fixture.create()]
      await Promise.all([store.start(), other.start()])
    })
    afterAll(async () => {
      await Promise.all([store.stop(), other.stop()])
      await fixture.close()
    })
    const race = <Result>(count: number, work: (store: TaskLimitStore, index: number) => Promise<Result>) =>
      Promise.all(Array.from({ length: count }, (_, index) => work(index % 2 === 0 ? store : other, index)))

    it('grants no more leases than the maximum, however many ask at once', async () => {
      const key = randomUUID()
      const answers = await race(40, (each, index) =>
        each.acquireLease({ key, holder: `h${index}`, max: 3, leaseMs: long }),
      )
      const granted = answers.filter(({ isGranted }) => isGranted)
      expect(granted.map(({ grants }) => grants).toSorted((a, b) => a - b)).toEqual([1, 2, 3])
    })

    it('renews a lease without counting it again, and frees only the lease that is released', async () => {
      const lease = { key: randomUUID(), max: 1, leaseMs: long }
      await store.acquireLease({ ...lease, holder: 'a' })
      expect(await store.acquireLease({ ...lease, holder: 'a' })).toEqual({ isGranted: true, grants: 1 })
      await other.releaseLease({ key: lease.key, holder: 'b' })
      expect(await other.acquireLease({ ...lease, holder: 'b' })).toEqual({ isGranted: false, grants: 1 })
      await store.releaseLease({ key: lease.key, holder: 'a' })
      expect(await other.acquireLease({ ...lease, holder: 'b' })).toEqual({ isGranted: true, grants: 2 })
    })

    it('gives the place of an expired lease to another, and then denies its former holder', async () => {
      const lease = { key: randomUUID(), max: 2, leaseMs: long }
      await store.acquireLease({ ...lease, holder: 'steady' })
      await store.acquireLease({ ...lease, holder: 'dead', leaseMs: 30 })
      await expect
        .poll(() => other.acquireLease({ ...lease, holder: 'next' }))
        .toMatchObject({ isGranted: true })
      expect(await store.acquireLease({ ...lease, holder: 'dead' })).toMatchObject({ isGranted: false })
    })

    it('spaces turns by their interval, and takes none that is too far away', async () => {
      const turn = { key: randomUUID(), intervalMs: long, withinMs: 2.5 * long }
      const waits = await race(20, (each) => each.takeTurn(turn))
      const turns = waits.map((waitMs) => Math.round(waitMs / long)).toSorted((a, b) => a - b)
      expect(turns).toEqual([0, 1, 2, ...Array.from({ length: 17 }, () => 3)])
    })

    it('keeps fractions of a millisecond between turns', async () => {
      const key = randomUUID()
      await store.takeTurn({ key, intervalMs: long, withinMs: 0 })
      const nextTurnAt = async () => {
        const before = (await store.readRecord('clock')).now
        const waitMs = await store.takeTurn({ key, intervalMs: 1, withinMs: 0 })
        return { earliest: before + waitMs, latest: (await store.readRecord('clock')).now + waitMs }
      }
      const first = await nextTurnAt()
      await race(200, (each) => each.takeTurn({ key, intervalMs: 0.4, withinMs: 2 * long }))
      const second = await nextTurnAt()
      expect(second.latest - first.earliest).toBeGreaterThan(79)
      expect(second.earliest - first.latest).toBeLessThan(81)
    })

    it('lets one of many writers replace a version of a record', async () => {
      const key = randomUUID()
      for (const round of ['created', 'replaced']) {
        const { version: expected } = await store.readRecord(key)
        const swapped = await race(10, (each, index) =>
          each.swapRecord({ key, expected, value: `${round} "ü" ${index}`, keepMs: long + 0.5 }),
        )
        expect(swapped.filter(Boolean)).toHaveLength(1)
        expect((await other.readRecord(key)).value).toBe(`${round} "ü" ${swapped.indexOf(true)}`)
      }
    })

    it('forgets a record and its version when it expires', async () => {
      const key = randomUUID()
      await store.swapRecord({ key, expected: null, value: 'old', keepMs: long })
      const { version } = await store.readRecord(key)
      await store.swapRecord({ key, expected: version, value: 'brief', keepMs: 20 })
      await expect.poll(() => store.readRecord(key)).toMatchObject({ value: null, version: null })
      expect(await store.swapRecord({ key, expected: version, value: 'stale', keepMs: long })).toBe(false)
      expect(await store.swapRecord({ key, expected: null, value: 'new', keepMs: long })).toBe(true)
    })

    it('deletes expired keys and keeps the others', async () => {
      const [brief, kept] = [randomUUID(), randomUUID()]
      await store.swapRecord({ key: kept, expected: null, value: 'kept', keepMs: long })
      await store.removeExpired(1_000)
      await store.swapRecord({ key: brief, expected: null, value: 'brief', keepMs: 20 })
      await expect.poll(() => store.readRecord(brief)).toMatchObject({ value: null })
      const removed = await store.removeExpired(1_000)
      expect((await fixture.hasKey?.(brief)) ?? removed !== 1).toBe(false)
      expect((await store.readRecord(kept)).value).toBe('kept')
    })
  })
}
