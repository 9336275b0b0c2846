import { expect, onTestFinished, test } from 'vitest'
import { aRun, stubServer } from '../cli-harness.ts'

async function serving(bodyFor: (url: string) => object) {
  const stub = await stubServer(({ url }) => ({ body: bodyFor(url) }))
  onTestFinished(() => stub.close())
  return stub
}
const queryOf = ({ url }: { readonly url: string }) =>
  Object.fromEntries(new URLSearchParams(url.split('?')[1]))
const time = '2026-01-31T00:00:00Z'

test.each([
  [
    ['runs', '--dag', 'a&b', '--submitted-by', 'ann', '--from', time],
    { dag: 'a&b', submitted_by: 'ann', from: time },
  ],
  [['dags', 'list', '--search', '信用'], { search: '信用' }],
  [['dags', 'register', import.meta.filename, '--base-version', '0'], { base_version: '0' }],
])('the options of %j reach the server', async (command, query) => {
  const stub = await serving(() => ({ items: [], next_cursor: null }))
  await stub.run(...command)
  expect(queryOf(stub.asked.at(-1)!)).toMatchObject(query)
})

test('a log begins with its last lines and goes on from there', async () => {
  const line = { at: time, stream: 'stdout', text: 'the end' }
  const stub = await serving((url) => ({
    attempt: 1,
    lines: url.includes('before') ? [line] : [],
    next_offset: 900,
    complete: true,
  }))
  expect(await stub.run('logs', aRun().id, 'read', '--tail', '1')).toMatchObject({ code: 0 })
  expect(stub.asked.map(queryOf)).toMatchObject([{ before: 'end', limit: '1' }, { offset: '900' }])
})

test('an unknown command of a group gets one hint', async () => {
  const stub = await serving(() => ({}))
  expect(
    JSON.stringify(await stub.run('datasets', 'NONSENSE')).match(/--help lists the commands/g),
  ).toHaveLength(1)
})
