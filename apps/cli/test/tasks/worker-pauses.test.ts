import { expect, onTestFinished, test } from 'vitest'
import { stubServer } from '../cli-harness.ts'

async function ask(change: object, ...args: string[]) {
  const body = { kind: 'host', name: 'a', paused: 0, resumed: 0, unanswered: [], ...change }
  const server = await stubServer(() => ({ body }))
  onTestFinished(() => server.close())
  return server.run('workers', ...args)
}

test.each([
  ['pause', 'no live worker matches', {}],
  ['pause', 'no answer from old@a', { unanswered: ['old@a'] }],
  ['pause', 'gets a new name', { kind: 'worker', name: 'worker-0a1b2c3d@a', paused: 1 }],
  ['resume', 'held by another pause', { paused: 1 }],
])('workers %s warns: %s', async (verb, warning, change) => {
  expect((await ask(change, verb, '--host', 'a')).err).toContain(warning)
})

test.each([[[]], [['w', '--host', 'a']]])('workers pause refuses the targets %j', async (args) => {
  expect(await ask({}, 'pause', ...args)).toMatchObject({
    code: 2,
    err: expect.stringContaining('exactly one'),
  })
})

test('workers resume does not call a worker resumed while its host is paused', async () => {
  const { out } = await ask({ kind: 'worker', name: 'w@a', paused: 1 }, 'resume', 'w@a')
  expect(out).toContain('the worker w@a is still out of service')
})
