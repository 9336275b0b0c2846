import { createClient, requests } from '@celeriac/client'
import { execFile } from 'node:child_process'
import { mkdir, readFile, symlink } from 'node:fs/promises'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { Platform } from '../../support/platform.ts'
import { root, runCommand } from '../../support/processes.ts'

let platform: Platform

beforeAll(async () => {
  platform = await Platform.create('embedded')
  await platform.start()
})
afterAll(() => platform.destroy())

test('the guide runs as written and prints what its comments say', async () => {
  const folder = platform.scratchDir
  expect(await runCommand(['init', 'iris', folder], {})).toMatchObject({ code: 0 })
  await mkdir(join(folder, 'node_modules'))
  await symlink(root, join(folder, 'node_modules', 'celeriac'))
  const page = await readFile(join(root, 'docs/reference/client.md'), 'utf8')
  const code = [...page.matchAll(/^```js\n([^]*?)^```$/gm)].map(([, block]) => block).join('\n')
  const { stdout, stderr } = await promisify(execFile)(
    process.execPath,
    ['--input-type=module', '--eval', code.replace('http://127.0.0.1:8780', platform.api.url)],
    { cwd: folder, env: { CELERIAC_API_TOKEN: 'test-token' } },
  )
  const promised = [...code.matchAll(/console\.log\(.*\) \/\/ (.*)/g)].map(([, line]) => line)
  expect(stdout.trim().split('\n')).toEqual(promised)
  expect(stderr).toMatch(/^(succeeded ){5}succeeded\nline \d+: /m)
  expect(await readFile(join(folder, 'predictions.parquet'), 'latin1')).toMatch(/^PAR1[^]*PAR1$/)
})

test('names with the characters of URLs survive, and lists continue across pages', async () => {
  const client = createClient({ server: platform.api.url, token: 'test-token' })
  const { id } = await client.uploadDataset('x\n1\n2\n', { name: 'small', rename: { x: 'a:b' } })
  const read = { algo_name: 'algo_local_read_file', params: { data_id: id } }
  const document = JSON.stringify({ dag: { operator_list: ['read'], operator_details: { read } } })
  const names = ['odd a/b', 'odd ?c#d', 'odd %2e&算']
  for (const name of names) await client.registerDag(document, { name })
  const listed = []
  for await (const { name } of client.paginate(requests.listDags({ search: 'odd', limit: 2 })))
    listed.push((await client.getDag(name)).name)
  expect(listed.toSorted()).toEqual(names.toSorted())

  const run = await client.waitForRun((await client.runDag('odd a/b')).id)
  expect(run.state).toBe('succeeded')
  expect(await client.getOutputRows(run.id, 'read', 0)).toMatchObject({ columns: ['a:b'], rows: [[1], [2]] })
  const events = []
  for await (const { event } of client.watchRun(run.id)) events.push(event)
  expect(events).toEqual(['snapshot', 'end'])
})

test('a refusal has the status, code and request id of the server', async () => {
  await expect(createClient({ server: platform.api.url, token: 'wrong' }).me()).rejects.toMatchObject({
    name: 'ApiError',
    status: 401,
    code: 'AUTH_TOKEN_INVALID',
    requestId: expect.any(String),
  })
})
