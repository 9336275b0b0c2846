/** Two teams with real operators, through the command line, the SDK and the console. */
import { execFile } from 'node:child_process'
import { mkdir, readdir, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest'
import { ApiClient } from '../../support/api-client.ts'
import { Console, startBrowser } from '../../support/browser.ts'
import { inProcessCli, inProcessCommand } from '../../support/in-process-cli.ts'
import { Platform } from '../../support/platform.ts'

let platform: Platform
let risk: ApiClient
let growth: ApiClient
const scratch = (name: string): string => join(platform.scratchDir, name)

async function addTeam(team: string): Promise<ApiClient> {
  expect((await inProcessCli(platform, 'teams', 'add', team)).code).toBe(0)
  const { stdout } = await inProcessCli(
    platform,
    'tokens',
    'create',
    `${team}-ci`,
    '--role',
    'editor',
    '--team',
    team,
  )
  return new ApiClient(platform.api.url, stdout.trim())
}

beforeAll(async () => {
  platform = await Platform.create('embedded')
  await mkdir(scratch('exports'))
  await writeFile(scratch('ledger.db'), '')
  Object.assign(platform.env, {
    CELERIAC_CONNECTION_LEDGER: JSON.stringify({ url: `sqlite:///${scratch('ledger.db')}`, teams: ['risk'] }),
    CELERIAC_WRITE_ROOTS: JSON.stringify({ [scratch('exports')]: { teams: ['risk'] } }),
  })
  await platform.start({ concurrency: 1 })
  risk = await addTeam('risk')
  growth = await addTeam('growth')
})
afterAll(() => platform?.destroy())

const training = (name: string, column: string, { id = 7, model = 'churn', ...top } = {}): string =>
  JSON.stringify({
    name,
    ...top,
    dag: {
      operator_rels: { rows: ['train', 'keep'], train: ['deploy'] },
      operator_details: {
        rows: {
          algo_name: 'sql',
          params: { query: `SELECT i AS ${column}, i % 2 AS y FROM range(100) t(i)` },
        },
        keep: { algo_name: 'write_dataset', params: { id } },
        train: { algo_name: 'logistic_regression', params: { target: 'y' } },
        deploy: { algo_name: 'deploy', params: { name: model } },
      },
    },
  })
const single = (name: string, step: object): string =>
  JSON.stringify({ name, dag: { operator_details: { step } } })
const post = (api: ApiClient, path: string, document: string) =>
  api.json('POST', `/api/v1/${path}`, document, 'application/yaml')

test("a team's DAG, schedule, data set and predictions survive whatever another team submits", async () => {
  await risk.waitFor((await risk.submit(training('nightly', 'age', { schedule: '0 2 1 1 *' }))).id, [
    'succeeded',
  ])
  const read = async () => [
    ...(await Promise.all(
      ['dags/nightly', 'dags/nightly/versions', 'schedules/nightly', 'datasets/7', 'models/churn'].map(
        (path) => growth.json('GET', `/api/v1/${path}`),
      ),
    )),
    (await growth.json('POST', '/api/v1/models/churn/predict', '{"rows":[{"age":3}]}')).predictions,
  ]
  const before = await read()
  const byParameter = (id: number, model: string): string =>
    training('visits', 'visits', {
      id: '${{ parameters.id }}',
      model: '${{ parameters.model }}',
      parameters: { id: { type: 'integer', default: id }, model: { type: 'string', default: model } },
    })
  for (const [what, document] of [
    ['the DAG nightly', training('nightly', 'visits')],
    ['data set 7', training('visits', 'visits')],
    ['the model churn', training('visits', 'visits', { id: 8 })],
    ['data set 7', byParameter(7, 'visits')],
    ['the model churn', byParameter(8, 'churn')],
    ['the DAG nightly', single('caller', { run: { dag: 'nightly' } })],
  ])
    for (const path of ['runs', 'runs?draft=true'])
      await expect(post(growth, path, document)).rejects.toThrow(`${what} belongs to the team risk`)

  const parent = await growth.submit(single('caller', { run: { dag: 'visits', parameters: { id: 7 } } }))
  expect(JSON.stringify(await growth.waitFor(parent.id, ['failed']))).toContain('belongs to the team risk')
  await post(growth, 'dags/validate/data?code=true', training('nightly', 'visits'))
  for (const api of [risk, growth]) {
    const { run_id: id } = await api.json('POST', '/api/v1/models/churn/batch-predict', '{"dataset":7}')
    await api.waitFor(id, ['succeeded'])
  }
  expect(await read()).toEqual(before)
})

test('a reserved connection or write root is closed to the runs, waits, previews and checks of another team', async () => {
  const query = single('ledger', {
    algo_name: 'read_sql',
    params: { connection: 'ledger', query: 'SELECT 41 + 1 AS n' },
  })
  const preview = async (api: ApiClient) => await post(api, 'dags/validate/data?code=true', query)
  const reserved = 'is reserved for the team risk'
  await risk.waitFor((await risk.submit(query)).id, ['succeeded'])
  expect((await preview(risk)).operators).toMatchObject([{ state: 'previewed' }])
  expect(await preview(growth)).toMatchObject({
    operators: [{ outputs: [] }],
    problems: [{ message: expect.stringContaining(reserved) }],
  })
  await expect(
    growth.submit(single('waits', { wait: { sql: 'SELECT 1', connection: 'ledger' } })),
  ).rejects.toThrow(reserved)
  expect((await growth.json('POST', '/api/v1/connections/check')).items).toEqual([])
  expect((await risk.json('POST', '/api/v1/connections/check?timeout_s=60')).items).toMatchObject([
    { ok: true },
  ])

  const exporting = (name: string): string =>
    JSON.stringify({
      name,
      dag: {
        operator_rels: { rows: ['write'] },
        operator_details: {
          rows: { algo_name: 'sql', params: { query: 'SELECT 1 AS n' } },
          write: { algo_name: 'write_file', params: { path: scratch(`exports/${name}.csv`) } },
        },
      },
    })
  expect(
    JSON.stringify(await growth.waitFor((await growth.submit(exporting('theirs'))).id, ['failed'])),
  ).toContain(reserved)
  await risk.waitFor((await risk.submit(exporting('ours'))).id, ['succeeded'])
  expect((await readdir(scratch('exports'))).filter((name) => name.endsWith('.csv'))).toEqual(['ours.csv'])
})

test("the command line and the SDK act for the context's team", async () => {
  const env = { XDG_CONFIG_HOME: scratch('config'), CELERIAC_API_TOKEN: platform.api.token }
  const run = (...args: string[]) => inProcessCommand(args, env)
  await run('context', 'add', 'work', '--server', platform.api.url, '--team', 'growth')
  await writeFile(scratch('clicks.csv'), 'n\n1\n')
  const script = 'import sys, celeriac; celeriac.Client().upload(sys.argv[1], id=20)'
  await promisify(execFile)(
    join(import.meta.dirname, '../../../.venv/bin/python'),
    ['-c', script, scratch('clicks.csv')],
    { env },
  )
  expect((await run('datasets', 'list')).stdout).toMatch(/^.* team\n.*clicks.* growth\n$/)
  expect(await run('dags', 'run', 'nightly')).toMatchObject({
    code: 77,
    stderr: expect.stringContaining('team risk'),
  })
  expect((await run('teams', 'move', 'risk', '--dataset', '20')).stdout).toBe(
    'moved dataset 20 from growth to risk\n',
  )
})

test('the console shows owners, and its team menu limits lists and writes', async () => {
  const browser = await startBrowser()
  onTestFinished(() => browser.close())
  const console = await Console.open(browser, { server: platform.api.url, token: platform.api.token })
  const page = await console.goto('/dags')
  const cellsOf = (name: string) => page.getByRole('cell', { name, exact: true })
  await cellsOf('risk').first().waitFor()
  await page.getByRole('button', { name: 'All teams' }).press('Enter')
  await page.getByRole('menuitem', { name: 'growth' }).press('Enter')
  await expect.poll(() => cellsOf('risk').count()).toBe(0)
  expect(await console.findings()).toEqual([])
  await console.goto('/runs')
  await cellsOf('growth').first().waitFor()
  expect(await cellsOf('risk').count()).toBe(0)
  await page.getByRole('button', { name: 'Run “theirs” again' }).click()
  const sent = page.waitForRequest(/\/rerun$/)
  await page.getByRole('dialog').getByRole('button', { name: 'Start' }).click()
  expect((await sent).headers()['x-celeriac-team']).toBe('growth')
})

test("a private team's files are closed to the paths of others, and the console says why it shows nothing", async () => {
  const [{ id }] = (await risk.json('GET', '/api/v1/runs?dag=ledger')).items
  const { uri } = await risk.json('GET', `/api/v1/runs/${id}/operators/step/outputs/0`)
  expect((await inProcessCli(platform, 'teams', 'add', 'risk', '--private')).code).toBe(0)
  await inProcessCli(platform, 'teams', 'add', 'risk')
  expect((await inProcessCli(platform, 'teams', 'list')).stdout).toContain('risk (private)')

  const byPath = single('by-path', { algo_name: 'read_file', params: { uri: `${uri}/data.parquet` } })
  for (const answer of [
    await post(growth, 'dags/validate/data?code=true', byPath),
    await growth.waitFor((await growth.submit(byPath)).id, ['failed']),
  ])
    expect(JSON.stringify(answer)).toContain('while a team is private')
  await risk.json('POST', '/api/v1/models/churn/predict', '{"rows":[{"age":3}]}')
  await risk.waitFor(
    (await risk.json('POST', '/api/v1/models/churn/batch-predict', '{"dataset":7}')).run_id,
    ['succeeded'],
  )

  const browser = await startBrowser()
  onTestFinished(() => browser.close())
  const user = JSON.stringify({ username: 'outsider', password: 'a long dummy password' })
  await platform.api.json('POST', '/api/v1/users', user)
  const { token } = await platform.api.json('POST', '/api/v1/auth/login', user)
  const console = await Console.open(browser, { server: growth.url, token })
  const page = await console.goto('/runs')
  for (const path of [`/runs/${id}`, '/dags/nightly', '/datasets/7', '/models/churn']) {
    await page.goto(growth.url + path)
    await page.getByText('This belongs to the private team risk').first().waitFor()
  }
})
