import { succeeded } from '@celeriac/testkit'
import { afterEach, beforeEach, expect, test } from 'vitest'
import { EngineHarness, planOf } from '../engine-harness.ts'

let harness: EngineHarness
beforeEach(async () => void (harness = await EngineHarness.create()))
afterEach(() => harness.close())

const indexes = Array.from({ length: 60 }, (_, index) => index)
const bodyOf = (index: number) => `${index} `.padEnd(30_000, 'x')
/** Only `body` is too much for a list. One large `note` among small ones fits. */
const valuesOf = (index: number) => ({
  status: 200,
  body: bodyOf(index),
  note: index === 40 ? 'n'.repeat(100_000) : '',
})

async function runItems(tablePorts: number[]) {
  const lists: string[] = []
  await harness.startEngine('one', harness.store, {
    async putArtifact(_, content) {
      let text = ''
      for await (const part of content) text += part
      lists.push(text)
    },
  })
  await harness.startWorker(async ({ operatorId }) => {
    const [, index] = operatorId.split('.')
    const outcome = succeeded()
    return index ? { ...outcome, result: { ...outcome.result, values: valuesOf(Number(index)) } } : outcome
  })
  const plan = planOf({ fetch: [] }, () => ({ forEach: { list: indexes, maxActive: 4, tablePorts } }))
  return { run: await harness.waitFor(await harness.submit(plan), 'succeeded'), lists }
}

test('a run is held without the values that are too much for a list, and each item keeps its own', async () => {
  const { run } = await runItems([])
  expect(JSON.stringify(run.tasks.slice(1)).length).toBeLessThan(400_000)
  expect(run.tasks[0]!.result!.values).toEqual({
    status: indexes.map(() => 200),
    note: indexes.map((index) => valuesOf(index).note),
  })
  const last = await harness.store.findOperatorTask({ runId: run.id, operatorId: 'fetch.59' })
  expect(last!.task.result!.values).toEqual(valuesOf(59))
})

test('a table of the items has all their values, however large', async () => {
  const { lists } = await runItems([0])
  expect(lists.map((text) => JSON.parse(text).items.map(({ values }) => values))).toEqual([
    indexes.map(valuesOf),
  ])
})
