/** Work that is missing although no run failed appears in `attention`. */
import { failed, succeeded } from '@celeriac/testkit'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { documentOf, Installation, patience } from './installation.ts'

const site = new Installation()
beforeAll(() => site.startOnPostgres())
afterAll(() => site.stop())

const start = async (name, body = {}) => (await site.call('POST', `dags/${name}/runs`, body)).id
const run = async (name, body) => (await site.waitFor(await start(name, body), 'succeeded')).id
const listed = async (kind) =>
  (await site.call('GET', 'attention')).items.filter((item) => item.kind === kind)

test('a run that succeeded with failed items is listed until its work is repeated', async () => {
  await site.call(
    'POST',
    'dags',
    documentOf('load', {}, { for_each: ['a', 'b', 'c'], allow_failure: 'items' }),
  )
  site.scripts.set('load.1', () => failed(false))
  await run('load', { draft: true })
  expect(await listed('failed_items')).toEqual([])
  await run('load')
  const latest = await run('load')
  expect(await listed('failed_items')).toMatchObject([
    {
      subject: 'load',
      count: 1,
      run_id: latest,
      operator_id: 'load',
      message: expect.stringContaining('1 of 3 items failed'),
    },
  ])
  site.scripts.delete('load.1')
  await site.call('POST', `runs/${latest}/rerun`, { from: 'load.1' })
  await expect.poll(() => site.attempts(latest, 'load.1').length, patience).toBe(2)
  await site.waitFor(latest, 'succeeded')
  expect(await listed('failed_items')).toEqual([])
})

test('an event that was skipped because the last run was still open is listed', async () => {
  await site.call('POST', 'dags', documentOf('source'))
  const schedule = { after: [{ dag: 'source' }], overlap: 'skip' }
  await site.call('POST', 'dags', documentOf('follower', { schedule }))
  let release
  const released = new Promise((resolve) => (release = resolve))
  site.scripts.set('follower', () => released.then(succeeded))
  for (const count of [1, 2]) {
    await run('source')
    await expect
      .poll(async () => (await site.call('GET', 'schedules/follower/firings')).items.length, patience)
      .toBe(count)
  }
  release()
  expect(await listed('skipped_events')).toMatchObject([{ subject: 'follower', count: 1, code: 'overlap' }])
})
