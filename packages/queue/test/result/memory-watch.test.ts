import { MemoryBackend, type TaskMeta } from '@celeriac/tasks'
import { expect, test } from 'vitest'

test('a result that is stored while its watch is being set up is told', async () => {
  const backend = new MemoryBackend()
  await backend.start()
  const meta = { task_id: 'a', status: 'SUCCESS', result: 1, traceback: null, children: [], date_done: null }
  const told: TaskMeta[] = []
  await Promise.all([
    backend.watch(['a'], (each) => told.push(each)),
    backend.store([{ meta, replyTo: null }]),
  ])
  expect(told).toEqual([meta])
})
