import { randomUUID } from 'node:crypto'
import { expect, test } from 'vitest'
import { aModel } from './model-fixture.ts'
import type { StoreUnderTest } from './store-fixture.ts'

export function exerciseModelDrift(use: () => StoreUnderTest): void {
  test('drift counts are replaced per writer and slice, and deleted when they are too old', async () => {
    const { store } = use()
    const model = { name: await aModel(store, 2), version: 1 }
    const [first, second] = [randomUUID(), randomUUID()]
    const save = (writer: string, slice: number, counts: number[], oldestSlice = 0) =>
      store.saveDriftCounts({ ...model, writer, slice, counts, oldestSlice })
    const list = async (query = {}) =>
      (await store.listDriftCounts({ ...model, oldestSlice: 0, exceptWriter: null, ...query }))
        .map(({ slice, counts }) => `${slice}: ${counts.join(' ')}`)
        .toSorted()
    await save(first, 7, [1, 0])
    await save(first, 7, [2, 3])
    await save(second, 7, [4, 4])
    await save(first, 8, [0, 5])
    expect(await list()).toEqual(['7: 2 3', '7: 4 4', '8: 0 5'])
    expect(await list({ exceptWriter: first })).toEqual(['7: 4 4'])
    expect(await list({ oldestSlice: 8 })).toEqual(['8: 0 5'])
    expect(await list({ version: 2 })).toEqual([])
    await save(first, 9, [1, 1], 8)
    expect(await list()).toEqual(['8: 0 5', '9: 1 1'])
  })

  test('drift counts of a version that does not exist are dropped', async () => {
    const { store } = use()
    const model = { name: await aModel(store, 1), version: 2, oldestSlice: 0 }
    await store.saveDriftCounts({ ...model, writer: randomUUID(), slice: 1, counts: [1] })
    expect(await store.listDriftCounts({ ...model, exceptWriter: null })).toEqual([])
  })

  test('the heads of versions are listed newest first', async () => {
    const { store } = use()
    const name = await aModel(store, 3)
    await store.archiveModelVersion({ name, version: 2, isArchived: true, actor: null })
    expect(await store.listModelVersionHeads(2)).toEqual([
      { name, version: 3, uri: 'file:///m', isArchived: false },
      { name, version: 2, uri: 'file:///m', isArchived: true },
    ])
  })
}
