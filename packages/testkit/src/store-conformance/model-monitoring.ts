import type { JsonObject, Store } from '@celeriac/core'
import { expect, test } from 'vitest'
import { aModel } from './model-fixture.ts'
import { endRun } from './schedule-fixture.ts'
import {
  aRun,
  pendingTask,
  readyTask,
  runningTask,
  type StoreUnderTest,
  succeededTask,
  writeTasks,
} from './store-fixture.ts'

async function measure(
  store: Store,
  name: string,
  startedAt: number,
  given: readonly JsonObject[],
  more: JsonObject = {},
) {
  const usual = {
    version: 2,
    day: '2027-01-01',
    predictions: 9,
    labels: 5,
    loss: 'error_rate',
    error: 0.5,
    metrics: {},
  }
  const days = given.map((day) => ({ ...usual, ...day }))
  const result = { outputs: {}, metrics: {}, compat: [], model_days: { name, days, ...more } }
  const done = { ...succeededTask(runningTask(readyTask(0))), startedAt, result }
  return writeTasks(store, await aRun(store), pendingTask(0), [done])
}

export function exerciseModelMonitoring(use: () => StoreUnderTest): void {
  test("the settings of a prediction log arrive with a new revision of the model's route", async () => {
    const { store } = use()
    const name = await aModel(store, 1)
    const log = { isOn: true, key: '订单', inputs: ['a'], sample: 0.5, keepDays: 3 }
    expect(await store.findPredictionLog(name)).toBeNull()
    await store.setPredictionLog(name, log)
    expect(await store.findModelRoute(name)).toMatchObject({ revision: 2, log })
    expect(await store.findPredictionLog(name)).toEqual(log)
    await expect(store.setPredictionLog('none', log)).rejects.toMatchObject({ code: 'NOT_FOUND_MODEL' })
  })

  test('without a champion, a canary does not count as the serving version', async () => {
    const { store } = use()
    const name = await aModel(store, 2)
    await store.setModelTraffic({ name, canary: { version: 2, percent: 5 }, shadow: null, actor: null })
    await measure(store, name, 1_000, [{ version: 1 }, {}])
    const days = await store.listLatestModelDays(100)
    expect(days.filter((day) => day.name === name && day.isServing)).toMatchObject([{ version: 1 }])
  })

  test('the latest day is one that the latest measurement may judge', async () => {
    const { store } = use()
    const name = await aModel(store, 2)
    const findLatest = async () => (await store.listLatestModelDays(100)).find((day) => day.name === name)
    const [old, young] = [{ worse: false }, { day: '2027-01-20', worse: true }]
    await measure(store, name, 1_000, [old, young])
    await measure(store, name, 2_000, [old], { withdrawn_from: '2027-01-22' })
    await measure(store, name, 500, [], { withdrawn_from: '2027-01-01' })
    expect(await findLatest()).toMatchObject({ day: young.day, isWorse: true })
    await measure(store, name, 3_000, [old], { withdrawn_from: '2027-01-06' })
    expect(await findLatest()).toMatchObject({ day: '2027-01-01', isWorse: false })
    await measure(store, name, 4_000, [], { withdrawn_from: '2026-12-01' })
    expect(await findLatest()).toBeUndefined()
    await measure(store, name, 5_000, [{ day: young.day }], { withdrawn_from: young.day })
    expect(await findLatest()).toMatchObject({ day: young.day, isWorse: null })
  })

  test('a success stores the days of existing versions, and only a later measurement replaces them', async () => {
    const { store } = use()
    const name = await aModel(store, 2, { metrics: { accuracy: 0.75 } })
    const unlabelled = { day: '2027-01-02', labels: 0, loss: null, error: null }
    await measure(store, name, 1_000, [{ version: 1 }, {}, {}, { version: 3 }, unlabelled])
    await measure(store, name, 3_000, [{ error: 0.6, held_out: 0.1, worse: true }])
    await measure(store, name, 2_000, [{ error: 0.7 }])
    expect(await store.listModelDays({ name, limit: 9 })).toMatchObject([
      { ...unlabelled, heldOut: null },
      { version: 2, predictions: 9, error: 0.6, heldOut: 0.1, isWorse: true, measuredAt: 3_000 },
      { version: 1, error: 0.5, heldOut: 0.25, isWorse: null },
    ])
    const listLatest = async () => (await store.listLatestModelDays(100)).filter((day) => day.name === name)
    expect(await listLatest()).toMatchObject([{ error: 0.6, isServing: true }, { isServing: false }])
    const { runId } = await store.archiveModelVersion({ name, version: 1, isArchived: true, actor: null })
    await endRun(use().sql, runId)
    expect(await listLatest()).toHaveLength(1)
    await store.deleteModelVersion({ name, version: 1, actor: null })
    expect(await store.listModelDays({ name, version: 1, limit: 9 })).toEqual([])
  })
}
