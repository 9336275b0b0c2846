import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { aRun, stubServer } from '../cli-harness.ts'

test('an output is downloaded for a spreadsheet too', async () => {
  const directory = await mkdtemp(join(tmpdir(), 'celeriac-cli-'))
  onTestFinished(() => rm(directory, { recursive: true }))
  const stub = await stubServer(() => ({ body: 'text' }))
  onTestFinished(() => stub.close())
  const { id } = aRun()
  const out = join(directory, 'x.csv')
  const command = ['outputs', 'download', id, 'read', '--format', 'spreadsheet', '--out', out]
  expect(await stub.run(...command)).toMatchObject({ code: 0 })
  expect(stub.asked.at(-1)?.url).toMatch(/read\/outputs\/0\/download\?format=spreadsheet$/)
})

test('an output names the statistics that are estimated', async () => {
  const { id } = aRun()
  const columns = [
    { name: 'a', infinite: 2 },
    { name: 'b', approximate: ['distinct', 'top'] },
    { name: 'c', approximate: ['distinct'] },
  ]
  const output = {
    run_id: id,
    operator_id: 'read',
    port: 0,
    attempt: 1,
    type: 'Table',
    uri: 'file:///t',
    rows: 5,
  }
  const stub = await stubServer(() => ({ body: { ...output, sidecar: { columns }, preview: null } }))
  onTestFinished(() => stub.close())
  const { out } = await stub.run('outputs', 'show', id, 'read')
  expect(out).toContain('statistics estimated from a sample (see --json): distinct, top')
  expect(out).toMatch(/infinite cells.*: 2 in "a"$/m)
})

test('a report is shown with its entries', async () => {
  const { id } = aRun()
  const output = {
    run_id: id,
    operator_id: 'sum',
    port: 0,
    attempt: 1,
    type: 'Report',
    uri: 'file:///r',
    rows: null,
  }
  const sidecar = { metrics: { n: 3 }, charts: [{ title: 'Other values', rows: [['best', 'forest']] }] }
  const stub = await stubServer(() => ({ body: { ...output, sidecar, preview: null } }))
  onTestFinished(() => stub.close())
  expect((await stub.run('outputs', 'show', id, 'sum')).out).toMatch(/n +3\s+best +forest/)
})

test.each(['city!=Paris and age>30', "a='x' or b='y'", 'name=~x', 'name!=null', 'name'])(
  'the unclear condition %s is refused',
  async (condition) => {
    const stub = await stubServer(() => ({ body: {} }))
    onTestFinished(() => stub.close())
    const { code } = await stub.run('datasets', 'rows', '1', '--where', condition)
    expect([code === 0, stub.asked]).toEqual([false, []])
  },
)
