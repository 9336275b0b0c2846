import { expect, onTestFinished, test } from 'vitest'
import { anOperator, aRun, stubServer } from '../cli-harness.ts'

async function runAgainst(body: unknown, ...args: string[]) {
  const server = await stubServer(() => ({ body }))
  onTestFinished(() => server.close())
  return server.run(...args)
}

test('a state that only a newer server knows is shown as it is', async () => {
  const run = aRun({ operators: [anOperator({ id: 'load', state: 'hibernating' })] })
  const { out, err } = await runAgainst(run, 'status', run.id)
  expect(out, err).toMatch(/load.*hibernating/)
})

test('counts may include such a state', async () => {
  const items = { total: 1, counts: { hibernating: 1 }, max_active: null }
  const run = aRun({ operators: [anOperator({ id: 'load', items })] })
  const { out, err } = await runAgainst(run, 'status', run.id, '--json')
  expect(out, err).toContain('hibernating')
})

test('an unknown kind of problem still fails attention --check', async () => {
  const items = [{ kind: 'flooded_cellar', subject: 'east', count: 1, since: null }]
  const { code, out } = await runAgainst(
    { items, unknown: [], cut: [], at: '2026-01-05T10:00:00.000Z' },
    'attention',
    '--check',
  )
  expect([code, out]).toEqual([1, expect.stringContaining('flooded_cellar: east')])
})

test.each([{ state: 7 }, { state: undefined }, { state: 'hibernating', operators: null }])(
  'an answer of another shape is refused: %j',
  async (fields) => {
    const { err } = await runAgainst(aRun(fields), 'status', aRun().id)
    expect(err).toContain('unexpected response from the server')
  },
)
