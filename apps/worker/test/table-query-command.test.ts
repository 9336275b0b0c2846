import { FakeClock } from '@celeriac/testkit'
import { writeFile } from 'node:fs/promises'
import { expect, test } from 'vitest'
import { createTableQueryCommand } from '../src/table-query-command.ts'

test('exports are bounded, share their work, outlast their requests and hold up no page', async () => {
  const clock = new FakeClock()
  const started = []
  let release
  const released = new Promise((resolve) => (release = resolve))
  const work = async ({ query, answer_file: file }) => {
    started.push(query.target)
    if (query.kind === 'export') await released
    await writeFile(file, '{}')
    return { status: 'succeeded' }
  }
  const pool = { run: ({ tableQuery }) => ({ outcome: work(tableQuery) }), addSpareProcess: () => undefined }
  const command = createTableQueryCommand(pool, clock)
  const ask = (target, kind = 'export') =>
    command({
      source: { uri: 'file:///a/1' },
      query: { kind, target },
      artifact_root: 'file:///a',
      wait_s: 15,
    })
  const targets = [...Array(16).keys()]
  const early = [...targets, 0].map((target) => ask(target))
  await expect.poll(() => started).toEqual([0])
  expect(await ask(16)).toMatchObject({ state: 'failed', message: expect.stringContaining('busy') })
  expect(await ask('page', 'rows')).toEqual({ state: 'done', answer: '{}' })
  clock.advance(15_000)
  for (const reply of await Promise.all(early)) expect(reply).toEqual({ state: 'working' })
  // Nobody asks for the others again, so they are skipped.
  clock.advance(10_000)
  release()
  for (const target of [15, 0]) expect(await ask(target)).toMatchObject({ state: 'done' })
  expect(started).toEqual([0, 'page', 15])
})
