import { expect, test } from 'vitest'
import { PolledResults } from '../../src/result/postgres/polled-results.ts'

test('a thousand concurrent watches share their queries, and each gets its own result', async () => {
  const queries = []
  const results = new PolledResults(
    {
      write: async () => {},
      findChanged: async () => [],
      find: async (taskIds) => {
        queries.push(taskIds.length)
        return taskIds.toReversed().map((taskId) => ({ taskId, status: 'SUCCESS', change: 1 }))
      },
      decode: ({ taskId, status }) => ({ task_id: taskId, status, result: `of ${String(taskId)}` }),
    },
    {},
  )
  const ids = Array.from({ length: 1_000 }, (_, index) => String(index))
  const values = await Promise.all(
    ids.map((id) => new Promise((resolve) => void results.watch([id], ({ result }) => resolve(result)))),
  )
  expect(values).toEqual(ids.map((id) => `of ${id}`))
  expect(queries).toEqual([500, 500])
})
