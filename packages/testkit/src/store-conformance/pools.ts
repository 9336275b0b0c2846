import { expect, test } from 'vitest'
import type { StoreUnderTest } from './store-fixture.ts'

export function exercisePools(use: () => StoreUnderTest): void {
  test('a new pool has its defaults, and a change leaves the other settings alone', async () => {
    const { store } = use()
    const pool = { name: 'backfill', weight: 0.25, minShare: 0, mode: 'fifo', maxRunning: 3 }
    expect(await store.savePools([{ name: 'backfill', maxRunning: 3 }])).toEqual([pool])
    await store.savePools([{ name: 'backfill', mode: 'fair' }])
    expect(await store.listPools()).toEqual([{ ...pool, mode: 'fair' }])
    expect([await store.deletePool('backfill'), await store.deletePool('backfill')]).toEqual([true, false])
  })

  test('pools are saved all or none', async () => {
    const { store } = use()
    await expect(store.savePools([{ name: 'a' }, { name: 'b', weight: 0 }])).rejects.toHaveProperty('code')
    expect(await store.listPools()).toEqual([])
  })
}
