import { FakeClock } from '@celeriac/testkit'
import { expect, test } from 'vitest'
import { createMaterializeCommand } from '../src/materialize-command.ts'

function setup() {
  const clock = new FakeClock()
  const started = []
  const run = ({ attemptId, materialize: uri }) => ({
    attemptId,
    outcome: new Promise((end) => void started.push({ uri, end })),
  })
  const command = createMaterializeCommand({ run, addSpareProcess: () => undefined }, clock)
  const ask = (uri) => command({ uri, artifact_root: 'file:///a', wait_s: 15 })
  return { clock, started, ask }
}

test('requests for one view share the work, which outlasts their answers', async () => {
  const { clock, started, ask } = setup()
  const early = [ask('file:///a/1'), ask('file:///a/1')]
  await expect.poll(() => started.length).toBe(1)
  clock.advance(15_000)
  expect(await Promise.all(early)).toEqual([{ state: 'working' }, { state: 'working' }])
  const late = ask('file:///a/1')
  started[0].end({ status: 'succeeded' })
  expect(await late).toEqual({ state: 'written' })
  expect(started).toHaveLength(1)
})

test('views are written one at a time, and one that failed is tried again', async () => {
  const { started, ask } = setup()
  const [first, second] = [ask('file:///a/1'), ask('file:///a/2')]
  await expect.poll(() => started.length).toBe(1)
  started[0].end({ status: 'failed', failure: { code: 'TASK_FAILED', message: 'no space' } })
  expect(await first).toEqual({ state: 'failed', code: 'TASK_FAILED', message: 'no space' })
  void ask('file:///a/1')
  await expect.poll(() => started.length).toBe(2)
  started[1].end({ status: 'succeeded' })
  await second
  await expect.poll(() => started.map(({ uri }) => uri.at(-1))).toEqual(['1', '2', '1'])
})

test.each([
  ['is reported to the next request', 59_000, 1],
  ['is forgotten after a minute', 60_000, 2],
])('a failure that no request waited for %s', async (_, pauseMs, tries) => {
  const { clock, started, ask } = setup()
  const early = ask('file:///a/1')
  await expect.poll(() => started.length).toBe(1)
  clock.advance(15_000)
  expect(await early).toEqual({ state: 'working' })
  // This view starts only when the first has ended.
  void ask('file:///a/2')
  const failed = { status: 'failed', failure: { code: 'TASK_FAILED', message: 'no space' } }
  started[0].end(failed)
  await expect.poll(() => started.length).toBe(2)
  started[1].end({ status: 'succeeded' })
  clock.advance(pauseMs)
  const late = ask('file:///a/1')
  await expect.poll(() => started.length).toBe(1 + tries)
  started[2]?.end(failed)
  expect(await late).toMatchObject({ message: 'no space' })
  expect(started).toHaveLength(1 + tries)
  void ask('file:///a/1')
  await expect.poll(() => started.length).toBe(2 + tries)
})
