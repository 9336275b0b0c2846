/** From a user's database to a promoted model and back, with a worker that is killed while it writes the scores. */
import type { FiringView, RunView } from '@celeriac/contracts'
import { execFileSync } from 'node:child_process'
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { load } from 'js-yaml'
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest'
import { finalStates } from '../../support/api-client.ts'
import { inProcessCli } from '../../support/in-process-cli.ts'
import { Platform } from '../../support/platform.ts'
import { root } from '../../support/processes.ts'
import {
  createMariadbDatabase,
  createPostgresDatabase,
  type UserDatabase,
} from '../../support/user-databases.ts'

/** Every spelling of the password starts with this, however the rest is escaped. */
const mark = 'Zq7journey'
const password = `${mark}@:/# x`

/** Only the step's requirement knows these distances, and they decide most of who churns. */
const distances = { Bonn: 1, Kiel: 5, Ulm: 2, Jena: 4, Trier: 3 }
const customers = Array.from({ length: 500 }, (_, index) => {
  const [city, distance] = Object.entries(distances)[index % 5]!
  const [spend, noise] = [(index * 37) % 101, (index * 7) % 11]
  return { id: index + 1, city, spend: spend + 0.25, churned: Number(30 * distance - spend + 3 * noise > 55) }
})
const code = `
from atlas import DISTANCES

def run(inputs, params):
    return inputs[0].assign(distance=inputs[0]["city"].map(DISTANCES))
`

let platform: Platform
const databases: Record<string, UserDatabase> = {}

beforeAll(async () => {
  databases['postgresql'] = await createPostgresDatabase(password)
  databases['mariadb'] = await createMariadbDatabase(password)
  platform = await Platform.create('distributed')
  const script = `import pathlib, sys, wheels
wheels.write_wheel(pathlib.Path(sys.argv[1]), "atlas", "1.0", {"atlas.py": "DISTANCES = " + sys.argv[2]})`
  execFileSync('python3', ['-B', '-c', script, platform.scratchDir, JSON.stringify(distances)], {
    cwd: join(root, 'packages/operators/tests'),
  })
  platform.env['CELERIAC_LOG_LEVEL'] = 'debug'
  await Promise.all([platform.startScheduler(), startWorker()])
})
afterAll(async () => {
  await platform?.destroy()
  for (const database of Object.values(databases)) await database.drop()
})

function startWorker() {
  return platform.startWorker(1, [], {
    CELERIAC_CONNECTION_POSTGRESQL: databases['postgresql']!.url,
    CELERIAC_CONNECTION_MARIADB: databases['mariadb']!.url,
    CELERIAC_ENVIRONMENTS_DIR: join(platform.scratchDir, 'environments'),
    PIP_FIND_LINKS: platform.scratchDir,
    PIP_NO_INDEX: '1',
  })
}

interface Template {
  dag: { operator_rels: object; operator_details: Record<string, { params: object }> }
}

/** The template `promote`, changed to read the database and to run the step. The model is named after the connection. */
async function submitTraining(connection: string, features: string[]): Promise<string> {
  const template = await readFile(join(root, 'apps/cli/templates/promote.yaml'), 'utf8')
  const document = load(
    template.replaceAll('credit', connection).replaceAll('next_month', 'churned'),
  ) as Template
  const { operator_rels: edges, operator_details: operators } = document.dag
  Object.assign(edges, { scale: ['locate'], locate: ['train'] })
  Object.assign(operators, {
    read: { algo_name: 'read_sql', params: { connection, query: 'SELECT * FROM customers ORDER BY id' } },
    locate: { algo_name: 'python', params: { code, requirements: ['atlas==1.0'], row_wise: true } },
  })
  Object.assign(operators['train']!.params, { features })
  return (await platform.api.submit(JSON.stringify(document))).id
}

const scoring = (connection: string): string => `
name: ${connection}-scores
schedule: { every: 1s, overlap: skip }
dag:
  operator_rels: { read: [score], champion: [score], score: [store] }
  operator_details:
    read:
      algo_name: read_sql
      params: { connection: ${connection}, query: 'SELECT id, city, spend FROM customers ORDER BY id' }
    champion: { algo_name: load_model, params: { model: ${connection}@champion } }
    score: { algo_name: predict, params: { keep_cols: [id], class_probabilities: false } }
    store: { algo_name: write_sql, params: { connection: ${connection}, table: scores, mode: append } }
`

async function succeeded(id: string) {
  const run = (await platform.api.waitFor(id, finalStates)) as unknown as RunView
  expect(run.state, JSON.stringify(run.operators.flatMap(({ error }) => error ?? []))).toBe('succeeded')
  return { ...run, of: Object.fromEntries(run.operators.map((operator) => [operator.id, operator])) }
}

async function celeriac(...words: string[]): Promise<string> {
  const { code: status, stdout, stderr } = await inProcessCli(platform, ...words)
  expect(status, stderr).toBe(0)
  return stdout
}

async function promoteChampion(name: string): Promise<RunView[]> {
  const runs = []
  for (const features of [['spend', 'distance'], ['distance'], ['spend', 'distance']])
    runs.push(await succeeded(await submitTraining(name, features)))
  const [first, worse, better] = runs
  expect(runs.map(({ held_versions: held }) => held?.length)).toEqual([undefined, 1, undefined])
  expect(better.of.evaluate.metrics.auc).toBeGreaterThan(0.95)
  return [first, worse, better]
}

async function scoreThroughCrash(name: string, database: UserDatabase): Promise<RunView> {
  // The foreign key of the last score waits for this lock, after the other rows have been inserted.
  const release = await database.hold(`SELECT id FROM customers WHERE id = ${customers.length} FOR UPDATE`)
  onTestFinished(async () => void (await release()))
  await platform.api.json('POST', '/api/v1/dags', scoring(name), 'application/yaml')
  // MariaDB refreshes its list of transactions only after 100 ms without a reader.
  await expect.poll(() => database.isWriteBlocked(), { interval: 250 }).toBe(true)
  await celeriac('schedules', 'disable', `${name}-scores`)
  const firings = await celeriac('schedules', 'firings', `${name}-scores`, '-n', '200', '--json')
  const started = (JSON.parse(firings).items as FiringView[]).filter(({ state }) => state !== 'skipped')
  expect(started).toMatchObject([{ cause: 'due', state: 'started' }])
  const id = started[0]!.run_id!
  const findWriter = async () => {
    const store = (await platform.api.run(id)).operators.find((operator) => operator.id === 'store')
    return store?.state === 'running' ? store.worker : null
  }
  await expect.poll(findWriter).not.toBeNull()
  const killed = await findWriter()

  await platform.workers.at(-1)!.stop('SIGKILL')
  await startWorker()
  // Python outlives its worker by a moment, and could still commit if the lock were released now.
  await expect.poll(findWriter).not.toBeOneOf([killed, null])
  await release()

  const run = await succeeded(id)
  expect(await textOf(`runs/${id}/operators/store/logs`)).not.toContain('nothing is written again')
  expect(run.models).toMatchObject([{ name, version: 3 }])
  return run
}

async function textOf(path: string): Promise<string> {
  const answer = await platform.api.request('GET', `/api/v1/${path}`)
  expect(answer.status, path).toBe(200)
  return answer.text()
}

async function expectNoPassword(name: string, runs: RunView[]): Promise<void> {
  const paths = runs.flatMap(({ id, operators }) => [
    `runs/${id}`,
    `runs/${id}/explain`,
    ...operators
      .filter(({ state }) => state === 'succeeded')
      .map((each) => `runs/${id}/operators/${each.id}/logs`),
  ])
  paths.push('connections', 'workers', 'dags', 'schedules', 'audit', `models/${name}`)
  for (const path of paths) expect(await textOf(path), path).not.toContain(mark)
  expect(await celeriac('connections', 'check', name, '--timeout', '60')).not.toContain(mark)
  for (const { output } of [...platform.workers, platform.schedulers[0]!.process]) {
    expect(output).not.toBe('')
    expect(output).not.toContain(mark)
  }
}

async function runJourney(name: string): Promise<void> {
  const database = databases[name]!
  const values = customers.map(({ id, city, spend, churned }) => `(${id}, '${city}', ${spend}, ${churned})`)
  await database.query(
    'CREATE TABLE customers (id BIGINT PRIMARY KEY, city TEXT, spend DECIMAL(8, 2), churned INT)',
  )
  await database.query(`INSERT INTO customers VALUES ${values.join(', ')}`)
  // The table has no unique key, so the database would accept a row twice.
  await database.query(`CREATE TABLE scores (
    id BIGINT, predict_result INT, predict_probability DOUBLE PRECISION, FOREIGN KEY (id) REFERENCES customers (id))`)

  const trainings = await promoteChampion(name)
  const scored = await scoreThroughCrash(name, database)

  // The new worker has yet to load the model.
  const { predictions } = await platform.api.json<{ predictions: Record<string, number>[] }>(
    'POST',
    `/api/v1/models/${name}/predict?timeout=60`,
    JSON.stringify({ rows: customers.map(({ city, spend }) => ({ city, spend })) }),
  )
  const written = await database.query('SELECT * FROM scores ORDER BY id')
  expect(written.map((row) => row.map(Number))).toEqual(
    customers.map(({ id }, index) => {
      const { predict_result: result, predict_probability: probability } = predictions[index]!
      return [id, result, expect.closeTo(probability!, 12)]
    }),
  )
  await expectNoPassword(name, [...trainings, scored])
}

test('PostgreSQL gets each score of the champion once', () => runJourney('postgresql'))
test('MariaDB gets each score of the champion once', () => runJourney('mariadb'))
