/** Tables are sorted, filtered, charted and exported while both slots of the worker are taken. */
import { createClient } from '@celeriac/client'
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { beforeAll, expect, test, vi } from 'vitest'
import { finalStates } from '../../support/api-client.ts'
import { inProcessCli } from '../../support/in-process-cli.ts'
import type { Platform } from '../../support/platform.ts'

const csv = 'id,name,amount\n1234567890123456789,=1+1,-2.5\n2,007,10\n3,,\n4,北京_x0041_,3\n'
const read = { algo_name: 'read_file', params: { data_id: 7 } }
let platform: Platform
let runId: string
let viewer: ReturnType<typeof createClient>

const submit = (operators: object) =>
  platform.api.submit(JSON.stringify({ dag: { operator_details: operators } }))

async function cli(...words: string[]): Promise<string> {
  const result = await inProcessCli(platform, ...words)
  expect(result, result.stderr).toMatchObject({ code: 0 })
  return result.stdout
}

export function exerciseTableQueries(use: () => Platform): void {
  beforeAll(async () => {
    platform = use()
    const { api } = platform
    await api.json(
      'POST',
      `/api/v1/datasets?id=7&name=${encodeURIComponent('销售 "1".csv')}`,
      csv,
      'text/csv',
    )
    runId = (await submit({ read, hidden: { ...read, sensitive: true }, each: { ...read, for_each: [1] } }))
      .id
    await api.waitFor(runId, finalStates)
    const hold = { algo_name: 'test_sleep', params: { seconds: 600 } }
    const { id } = await submit({ hold, second: hold, backlog: hold })
    const isHeld = async () =>
      (await api.run(id)).operators.filter(({ state }) => state === 'running').length === 2
    await vi.waitUntil(isHeld, { timeout: 60_000 })
    const { secret } = await api.json('POST', '/api/v1/tokens', '{"name":"reader","scopes":["read"]}')
    viewer = createClient({ server: api.url, token: secret })
    return () => api.json('POST', `/api/v1/runs/${id}/cancel`)
  })

  test('the CLI sorts, filters, charts and downloads an output and a data set alike', async () => {
    const selection = ['--where', 'amount < 10', '--where', 'name is not null', '--sort', 'amount:desc']
    const out = join(platform.scratchDir, 'out.csv')
    for (const [group, ...table] of [
      ['outputs', runId, 'read'],
      ['datasets', '7'],
    ]) {
      expect(await cli(group, 'rows', ...table, ...selection)).toMatch(/of 2.*北京.*1234567890123456789/s)
      expect(await cli(group, 'chart', ...table, '--x', 'name', '--y', 'amount')).toMatch(
        /4 rows, 1 without.*007 +10 +#/s,
      )
      await cli(group, 'download', ...table, ...selection, '--format', 'spreadsheet', '-o', out)
      expect(await readFile(out, 'utf8')).toBe(
        `\uFEFF"id","name","amount"\n4,"北京_x0041_",3.0\n'1234567890123456789,"'=1+1",-2.5\n`,
      )
    }
  })

  test.each(['csv', 'xlsx', 'parquet'])(
    'an export as %s has the same rows when it is uploaded',
    async (format) => {
      const out = join(platform.scratchDir, `whole.${format}`)
      await cli('outputs', 'download', runId, 'read', '-o', out)
      expect(await readFile(out, 'latin1')).toMatch({ csv: /^"id"/, xlsx: /^PK/, parquet: /^PAR1/ }[format])
      const { id } = JSON.parse(await cli('datasets', 'add', out, '--json'))
      expect(await viewer.getDatasetRows(id)).toEqual(await viewer.getOutputRows(runId, 'read', 0))
    },
  )

  test('a download warns if its name promises another format', async () => {
    const out = join(platform.scratchDir, 'rows.JSON')
    const { stderr } = await inProcessCli(platform, 'datasets', 'download', '7', '-o', out)
    expect(stderr).toContain('is written as csv')
  })

  test('a replacement keeps the name of the data set', async () => {
    const out = join(platform.scratchDir, 'later.csv')
    await cli('datasets', 'download', '7', '-o', out)
    const replace = (...flags) =>
      inProcessCli(platform, 'datasets', 'add', out, '--id', '99', '--replace', ...flags)
    await replace('--name', 'replaced-payments')
    expect((await replace()).stdout).toContain('replaced-payments')
  })

  test('an operator with items points to their outputs', async () => {
    await expect(viewer.getOutput(runId, 'each', 0)).rejects.toThrow('such as each.0')
    await expect(viewer.getOutputRows(runId, 'each', 0)).rejects.toThrow('such as each.0')
  })

  test('a wrong filter is explained', async () => {
    const filter = JSON.stringify([{ column: 'amont', op: 'is_null' }])
    await expect(viewer.getDatasetRows(7, { filter })).rejects.toMatchObject({
      code: 'VALIDATION_TABLE_QUERY',
      message: expect.stringContaining('did you mean "amount"'),
    })
  })

  test('a cell that is too long for Excel is refused with the alternative', async () => {
    await platform.api.json(
      'POST',
      '/api/v1/datasets?id=70&name=long',
      `n,text\n1,${'x'.repeat(40_000)}\n`,
      'text/csv',
    )
    await expect(viewer.exportDataset(70, { format: 'xlsx' })).rejects.toMatchObject({
      code: 'VALIDATION_EXCEL_LIMIT',
      message: expect.stringContaining('CSV'),
    })
  })

  test('a finished export is served only to those who may read its table, and only while that exists', async () => {
    await platform.api.json('GET', `/api/v1/runs/${runId}/operators/hidden/outputs/0/export`)
    for (const ask of [
      () => viewer.getOutputRows(runId, 'hidden', 0, { sort: '[{"column":"id"}]' }),
      () => viewer.getOutputChart(runId, 'hidden', 0, { x: 'name' }),
      () => viewer.exportOutput(runId, 'hidden', 0),
      () => viewer.downloadOutput(runId, 'hidden', 0, { format: 'csv' }).next(),
    ])
      await expect(ask()).rejects.toMatchObject({ code: 'AUTH_FORBIDDEN' })
    expect(await viewer.exportDataset(7)).toEqual({ file_name: '销售 _1_.csv' })
    await cli('datasets', 'remove', '7')
    await expect(viewer.downloadDataset(7).next()).rejects.toMatchObject({ code: 'NOT_FOUND_DATASET' })
  })
}
