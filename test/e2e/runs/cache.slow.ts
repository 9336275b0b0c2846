import { rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import type { RunView } from '@celeriac/contracts'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { inProcessCli } from '../../support/in-process-cli.ts'
import { Platform } from '../../support/platform.ts'

let platform: Platform
beforeAll(async () => {
  platform = await (await Platform.create('distributed')).start({ schedulers: 1, workers: 1, concurrency: 1 })
})
afterAll(() => platform?.destroy())

const document = (strength: number): string => `
name: cached
cache: true
dag:
  operator_list: [read, scale, train, deploy]
  operator_rels: { read: [scale], scale: [train], train: [deploy] }
  operator_details:
    read: { algo_name: algo_local_read_file, params: { data_id: 7 } }
    scale: { algo_name: algo_local_standardize, params: { columns: [x] } }
    train: { algo_name: algo_local_model_2c_l, params: { x_cols: [x], y_col: label, C: ${strength} } }
    deploy: { algo_name: algo_local_model_deploy, params: { name: cached } }
`

async function celeriac(...args: string[]): Promise<string> {
  const { code, stdout, stderr } = await inProcessCli(platform, ...args)
  if (code !== 0) throw new Error(`exit code ${code}: ${stderr}${stdout}`)
  return stdout
}
const finished = async (...args: string[]): Promise<RunView> =>
  JSON.parse(await celeriac(...args, '--watch', '--json')) as RunView
const kindsOf = ({ operators }: RunView): string =>
  operators.map(({ reuse }) => reuse?.kind ?? 'ran').join(' ')
const removeFiles = ({ operators }: RunView): Promise<void> =>
  rm(join(fileURLToPath(operators[0]!.outputs['0']!.uri), '../../..'), { recursive: true })

test('a model is tuned with the cache, and deployed by a partial run that outlives all others', async () => {
  const [data, file] = [join(platform.dataDir, 'rows.csv'), join(platform.dataDir, 'dag.yaml')]
  await writeFile(data, `x,label\n${'1,0\n2,0\n3,1\n4,0\n5,1\n'.repeat(8)}`)
  await celeriac('datasets', 'add', data, '--id', '7')
  await writeFile(file, document(1))
  const first = await finished('run', file, '--to', 'train')
  expect(kindsOf(first)).toBe('miss miss miss left_out')

  await writeFile(file, document(2))
  const tuned = await finished('run', file)
  expect(kindsOf(tuned)).toBe('hit hit miss ran')
  expect(await celeriac('explain', tuned.id, 'train')).toMatch(/params\.C\s+\(1\s+→\s+2\)/)
  expect(await celeriac('status', tuned.id)).toContain('from the cache')
  const plan = await celeriac('dags', 'run', 'cached', '--version', '1', '--only', 'deploy', '--plan')
  expect(plan).toMatch(/train +take/)
  expect(plan).toContain(`reused from run ${first.id}`)

  await removeFiles(first)
  const partial = await finished('run', file, '--from', 'train')
  expect(kindsOf(partial)).toBe('taken taken hit ran')
  await removeFiles(tuned)
  expect(kindsOf(await finished('rerun', partial.id, '--from', 'train'))).toBe('taken taken bypassed ran')
  expect(kindsOf(await finished('run', file, '--no-cache'))).toBe('bypassed bypassed bypassed ran')
})

test('a renamed DAG reuses the outputs that it computed under its old name', async () => {
  const file = join(platform.dataDir, 'renamed.json')
  const code = 'import pandas as pd\ndef run(inputs, params): return pd.DataFrame({"n": range(3)})'
  const dag = { operator_details: { count: { algo_name: 'python', params: { inputs: [], code } } } }
  await writeFile(file, JSON.stringify({ name: 'orders', cache: true, dag }))
  const first = await finished('run', file)
  expect(kindsOf(first)).toBe('miss')

  await celeriac('dags', 'rename', 'orders', 'sales')
  const reused = [{ reuse: { kind: 'hit', run: first.id }, outputs: { 0: { rows: 3 } } }]
  expect((await finished('dags', 'run', 'sales')).operators).toMatchObject(reused)
  await writeFile(file, JSON.stringify({ name: 'sales', cache: true, dag }))
  expect((await finished('run', file)).operators).toMatchObject(reused)
})
