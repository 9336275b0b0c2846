import { load } from 'js-yaml'
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { packSteps } from '../../src/steps/submit-document.ts'

const sql = "-- 客户: 'a'\r\nDELETE FROM \"t_${{ run.due_date.year }}\" WHERE a = '\\';\n"

async function pack(operator: string, content: string | Buffer = sql) {
  const folder = await mkdtemp(join(tmpdir(), 'celeriac-sql-'))
  onTestFinished(() => rm(folder, { recursive: true }))
  await writeFile(join(folder, 'load.sql'), content)
  const source = `dag:\n  operator_details:\n    a:\n      ${operator}\n`
  const { text, problems } = await packSteps(source, join(folder, 'dag.yaml'))
  const { dag } = load(text) as { dag: { operator_details: { a: { params: object } } } }
  return {
    params: dag.operator_details.a.params,
    said: problems.map((each) => `${each.severity}: ${each.message}`),
  }
}

test('the text of a file is written beside its name', async () => {
  const block = 'algo_name: execute_sql\n      params:\n        file: ./load.sql'
  expect(await pack(block)).toEqual({ params: { sql, file: 'load.sql' }, said: [] })
  const flow = '{ algo_name: check_sql, params: { query: null, file: load.sql } }'
  const utf16 = Buffer.from(`\uFEFF${sql}`, 'utf16le')
  expect(await pack(flow, utf16)).toEqual({ params: { query: sql, file: 'load.sql' }, said: [] })
})

test.each([
  ['file: ../load.sql', /^error: .* is no file in the document's folder/],
  ["file: '${{ item }}.sql'", /^error: .* holds a reference/],
  ['file: load.sql, sql: SELECT 1', /^warning: the operator runs its sql, not the local load.sql/],
])('%s is reported', async (params, expected) => {
  const { said } = await pack(`{ algo_name: execute_sql, params: { ${params} } }`)
  expect(said).toEqual([expect.stringMatching(expected)])
})
