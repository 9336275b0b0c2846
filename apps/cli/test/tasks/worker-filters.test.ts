import { expect, onTestFinished, test } from 'vitest'
import { stubServer } from '../cli-harness.ts'

test.each([
  ['--state paused', 'no worker matches'],
  ['--host a --group-by zone', 'no worker matches'],
  ['--group-by zone', 'no workers'],
])('an empty answer to workers %s says: %s', async (args, text) => {
  const totals = { workers: 0, paused: 0, set_aside: 0, silent: 0, active: 0, concurrency: 0, processed: 0 }
  const body = { items: [], gone: [], unreachable: [], summary: { ...totals, groups: [], group_count: 0 } }
  const server = await stubServer(() => ({ body }))
  onTestFinished(() => server.close())
  expect((await server.run('workers', ...args.split(' '))).out).toContain(text)
})
