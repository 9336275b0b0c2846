import { afterAll, beforeAll, expect, test } from 'vitest'
import { Installation, patience } from './installation.ts'

const site = new Installation()
beforeAll(() => site.start())
afterAll(() => site.stop())

async function submit(query: string, items = 1): Promise<string[]> {
  const each = {
    algo_name: 'algo_local_pass_through',
    for_each: Array.from({ length: items }, (_, at) => at),
  }
  const { warnings } = await site.call(
    'POST',
    `runs?${query}`,
    JSON.stringify({ dag: { operator_details: { each } } }),
  )
  return warnings.map(({ code }) => code)
}

test('an urgent run gets a warning that it cannot overtake a backlog that no pool has held back', async () => {
  await site.stopWorkers()
  expect(await submit('', 30)).toEqual([])
  await expect.poll(async () => (await site.store.countOpenWork()).operatorTasks.queued, patience).toBe(30)
  expect([await submit('priority=-5'), await submit('priority=600')]).toEqual([[], ['priority_too_late']])
  await site.call('PATCH', 'pools/default', {})
  expect(await submit('priority=600')).toEqual([])
})
