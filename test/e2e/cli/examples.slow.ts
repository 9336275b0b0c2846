import { createClient } from '@celeriac/client'
import { execFile } from 'node:child_process'
import { mkdir, rename, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { inProcessCli } from '../../support/in-process-cli.ts'
import { Platform } from '../../support/platform.ts'
import { PlatformProcess, root } from '../../support/processes.ts'
import { until } from '../../support/until.ts'

const python = process.env['CELERIAC_PYTHON'] ?? join(root, '.venv', 'bin', 'python')
const example = (path: string) => join(root, 'examples', path)
let platform: Platform
let client: ReturnType<typeof createClient>

beforeAll(async () => {
  platform = await Platform.create('embedded')
  platform.env['CELERIAC_READ_ROOTS'] = platform.scratchDir
  platform.env['CELERIAC_CONNECTION_WAREHOUSE'] = `sqlite:///${platform.scratchDir}/warehouse.db`
  await platform.start()
  client = createClient({ server: platform.api.url, token: platform.api.token })
})
afterAll(() => platform?.destroy())

async function celeriac(...args: readonly string[]): Promise<string> {
  const { code, stdout, stderr } = await inProcessCli(platform, ...args)
  expect(code, stdout + stderr).toBe(0)
  return stdout
}

async function expectSuccess(id: string): Promise<void> {
  const { state, operators } = await client.waitForRun(id)
  expect({ state, errors: operators.flatMap(({ error }) => error ?? []) }).toEqual({
    state: 'succeeded',
    errors: [],
  })
}

const untilWaiting = (id: string, operator: string) =>
  until(async () => {
    const task = await client.getOperator(id, operator)
    expect(task.state, task.error?.message).toBe('waiting')
    return task
  })

test('the nightly load waits for the file of its day, then loads it', async () => {
  const inbox = join(platform.scratchDir, 'inbox')
  const month = join(inbox, '2026', '01')
  await mkdir(month, { recursive: true })
  await writeFile(join(month, '30.csv'), 'day,amount\n2026-01-30,1\n')
  const values = ['-p', `inbox=${inbox}`, '-p', 'day=2026-01-31']
  const { id } = JSON.parse(
    await celeriac('run', example('nightly-load.yaml'), '--draft', ...values, '--json'),
  )
  expect((await untilWaiting(id, 'arrived')).wait?.note).toContain('2026/01/31.csv')

  await writeFile(join(month, '31.part'), 'day,amount\n2026-01-31,12\n2026-01-31,30\n')
  await rename(join(month, '31.part'), join(month, '31.csv'))
  await expectSuccess(id)
  const query =
    'import sqlite3; print(sqlite3.connect("warehouse.db").execute("SELECT * FROM orders").fetchall())'
  const { stdout } = await promisify(execFile)(python, ['-c', query], { cwd: platform.scratchDir })
  expect(stdout.trim()).toBe("[('2026-01-31 00:00:00', 12), ('2026-01-31 00:00:00', 30)]")
})

test('each shop gets its own model, and the summary has one row per shop in order', async () => {
  await celeriac('datasets', 'add', example('shop-models/sales.csv'), '--id', '30')
  await celeriac('dags', 'register', example('shop-models/train-shop.yaml'))
  const { id } = JSON.parse(await celeriac('run', example('shop-models/all-shops.yaml'), '--json'))
  await expectSuccess(id)

  // In the data, revenue is this multiple of the visitors, plus noise.
  const rates = { oslo: 30, bergen: 20, tromso: 12 }
  const { columns, rows } = await client.getOutputRows(id, 'summary', 0)
  expect(columns).toEqual(['shop', 'rmse', 'r2'])
  expect(rows.map(([shop]) => shop)).toEqual(Object.keys(rates))
  for (const [index, [shop, rate]] of Object.entries(rates).entries()) {
    const { child_run_id: child = '' } = await client.getOperator(id, `per_shop.${index}`)
    expect(rows[index]?.[1]).toBe((await client.getOperator(child, 'evaluate')).metrics['rmse'])
    const { predictions } = await client.predict(`revenue-${shop}`, {
      rows: [{ visitors: 200 }],
      timeout: 60,
    })
    expect(Math.abs(Number(predictions[0]?.predict_result) / 200 - rate)).toBeLessThan(2)
  }
})

test('drifting predictions start the retraining, and the champion changes only after approval', async () => {
  await celeriac('datasets', 'provide', 'credit-default')
  const training =
    '--algorithm logistic_regression --dataset 40 --target next_month --feature PAY_0 --feature AGE'
  await celeriac('train', ...training.split(' '), '--deploy', 'credit', '--alias', 'champion', '--watch')
  await celeriac('dags', 'register', example('retrain-on-drift.yaml'))
  const listRuns = async () => (await client.listRuns({ dag: 'retrain-on-drift' })).items
  const findChampion = async () => (await client.getModel('credit', { alias: 'champion' })).version
  expect(await listRuns()).toEqual([])

  const rows = JSON.stringify(Array.from({ length: 1000 }, () => ({ PAY_0: 6, AGE: 25 })))
  const env = { CELERIAC_SERVER: platform.api.url, CELERIAC_API_TOKEN: platform.api.token }
  const predicted = await new PlatformProcess(
    ['predict', 'credit', '--row', '-', '--timeout', '60'],
    env,
    rows,
  ).exited
  expect(predicted.code, predicted.stderr).toBe(0)
  const id = await until(async () => {
    const runs = await listRuns()
    expect(runs).toHaveLength(1)
    return runs[0]!.id
  })
  const { wait } = await untilWaiting(id, 'sign_off')
  const { metrics } = await client.getOperator(id, 'evaluate')
  expect(wait?.note).toBe(`Promote the new model? Its AUC is ${metrics['auc']}.`)
  expect(await client.getRun(id)).toMatchObject({ trigger: 'event' })
  expect(await client.getOperator(id, 'promote')).toMatchObject({ state: 'pending' })
  expect(await findChampion()).toBe(1)

  expect(await celeriac('approvals')).toContain('sign_off')
  await celeriac('approve', id, 'sign_off')
  await expectSuccess(id)
  expect(await findChampion()).toBe(2)
  expect(await listRuns()).toHaveLength(1)
})
