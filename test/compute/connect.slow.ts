// The product on a real Spark Connect server. The workers have pyspark-client and no Spark.
import { readFileSync } from 'node:fs'
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { dataSet } from '@celeriac/testkit'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { ensureConnectPython } from '../../scripts/compute-platforms.mjs'
import { finalStates } from '../support/api-client.ts'
import { Platform } from '../support/platform.ts'
import { root, runCommand } from '../support/processes.ts'
import { SparkConnectServer } from './connect-server.ts'

let server: SparkConnectServer
let platform: Platform

beforeAll(async () => {
  server = await SparkConnectServer.start()
  platform = await Platform.create('distributed')
  Object.assign(platform.env, {
    // Spark can take the processors for longer than the usual second.
    CELERIAC_AMQP_HEARTBEAT_S: '30',
    CELERIAC_PLATFORMS: `spark-connect=${server.url}`,
    CELERIAC_PYTHON: ensureConnectPython(),
    CELERIAC_SPARK_ALLOW: 'python',
  })
  await platform.start()
  await platform.api.uploadFile(
    'id=40&name=credit&rename=default.payment.next.month:next_month',
    dataSet('UCI_Credit_Card'),
  )
})

afterAll(async () => {
  await platform?.destroy()
  await server?.destroy()
})

async function start(name: string, body: string) {
  const code = `import os\ndef run(spark, inputs, params):\n  ${body}`
  const op = { algo_name: 'algo_dc_python', params: { code } }
  const dag = { operator_list: ['op'], operator_rels: {}, operator_details: { op } }
  const { id } = await platform.api.submit(JSON.stringify({ name, dag }))
  return {
    id,
    read: async (what: string) =>
      (await platform.api.request('GET', `/api/v1/runs/${id}/operators/op/${what}`)).text(),
    end: async () => (await platform.api.waitFor(id, finalStates)).operators[0],
  }
}

/** An operator whose query would take an hour. Executions after the first return at once. */
async function startEndless(name: string) {
  const gate = join(platform.scratchDir, name)
  const query = `spark.sql("select reflect('java.lang.Thread', 'sleep', 3600000L)").collect()`
  const run = await start(name, `os.path.exists(${JSON.stringify(gate)}) or ${query}`)
  await expect.poll(() => server.runningJobs(), { interval: 250 }).toHaveLength(1)
  await writeFile(gate, '')
  return run
}

const untilIdle = () => expect.poll(() => server.runningJobs(), { interval: 250 }).toEqual([])

test('an operator whose server dies waits for it, says so, and begins again without using a retry', async () => {
  const run = await startEndless('server-dies')
  await server.kill()
  await expect.poll(() => run.read('explain'), { interval: 250 }).toMatch(/platform_away.*cannot be reached/)
  server.startAgain()
  expect(await run.end()).toMatchObject({ state: 'succeeded', attempt: 1 })
  expect(await run.read('logs')).toContain('the session was lost')
})

test('a cancel ends the query on the server', async () => {
  const run = await startEndless('cancelled')
  await platform.api.json('POST', `/api/v1/runs/${run.id}/cancel`)
  expect((await run.end())?.state).toBe('cancelled')
  await untilIdle()
})

test('the next worker interrupts the query of one that was killed', async () => {
  const run = await startEndless('worker-dies')
  await platform.workers[0]?.stop('SIGKILL')
  await platform.startWorker()
  expect((await run.end())?.state).toBe('succeeded')
  expect(await run.read('logs')).toContain('queries interrupted: 1')
  await untilIdle()
})

test('a failure names its line and its cause', async () => {
  const run = await start('fails', 'spark.range(1).select("年龄").collect()')
  expect((await run.end())?.error?.message).toMatch(/line 3: .*`年龄` cannot be resolved/)
})

test('compute check reaches the server, sees what it writes and runs operators', async () => {
  const { code, stdout } = await runCommand(['compute', 'check'], platform.env)
  expect(stdout).toMatch(/Spark Connect 4\..*the cluster writes to.*ok +operator/s)
  expect(stdout).toContain('spark_read_file, spark_split, spark_logistic_regression ran')
  expect(code).toBe(0)
})

const canonical = readFileSync(join(root, 'test', 'data', 'credit-default.yaml'), 'utf8')

/** The metrics of a document, with Spark's twins in place of these algorithms. */
async function evaluationOf(
  document: string,
  onSpark: readonly string[] = [],
): Promise<Record<string, number>> {
  const { id } = await platform.api.submit(
    document.replace(/algo_name: algo_local_(\w+)/g, (line, name: string) =>
      onSpark.includes(name) ? `algo_name: algo_dc_${name}` : line,
    ),
  )
  const { operators } = await platform.api.waitFor(id, finalStates, 550_000)
  expect(operators.flatMap(({ error }) => error ?? [])).toEqual([])
  expect(operators.filter(({ executor }) => executor === 'dc')).toHaveLength(onSpark.length)
  return operators.find(({ algo_name: name }) => name.endsWith('_eval'))!.metrics
}

const half = ['split_data', 'model_predict', 'model_2c_eval']
const metrics = ['auc', 'ks', 'ap', 'accuracy', 'precision', 'recall', 'f1', 'log_loss', 'brier']

test('with half of its operators on Spark the credit document is evaluated as it is locally', async () => {
  const [mixed, local] = await Promise.all([evaluationOf(canonical, half), evaluationOf(canonical)])
  for (const name of metrics) expect(mixed[name], name).toBeCloseTo(local[name]!, 9)
})

// On these unscaled columns liblinear meets the document's tolerance far from the optimum, and Spark's solver does not.
test('with all of them on Spark it is evaluated as the local model that has converged', async () => {
  const [spark, local] = await Promise.all([
    evaluationOf(canonical, [...half, 'read_file', 'model_2c_l', 'model_gbdt']),
    evaluationOf(
      canonical.replace(/\btol: [\d.e-]+/, 'tol: 1.0e-10').replace(/max_iter: \d+/, 'max_iter: 1000'),
    ),
  ])
  // One row that changes sides moves the precision by 0.002.
  for (const name of metrics)
    expect(Math.abs(spark[name]! - local[name]!), name).toBeLessThan(name === 'precision' ? 0.015 : 0.008)
})

test('k-means finds the clusters of iris on Spark, and its model answers when Spark is gone', async () => {
  await platform.api.uploadFile('id=7&name=iris', dataSet('iris'))
  const features = ['sepal_len', 'sepal_width', 'petal_len', 'petal_width']
  const training = {
    algorithm: 'algo_dc_kmeans',
    dataset: 7,
    features,
    params: { n_clusters: 2, n_init: 1 },
    deploy: { name: 'iris' },
  }
  const { task_id: id } = await platform.api.json<{ task_id: string }>(
    'POST',
    '/api/v1/train',
    JSON.stringify(training),
  )
  const { operators } = await platform.api.waitFor(id, finalStates)
  expect(operators.flatMap(({ error }) => error ?? [])).toEqual([])
  expect(operators.find(({ executor }) => executor === 'dc')?.metrics['inertia']).toBeCloseTo(152.36, 1)
  await server.kill()
  const flowers = [
    [5.1, 3.5, 1.4, 0.2],
    [4.9, 3, 1.4, 0.2],
    [7.7, 3, 6.1, 2.3],
  ]
  const rows = flowers.map((sizes) => Object.fromEntries(features.map((name, index) => [name, sizes[index]])))
  const {
    predictions: [setosa, another, virginica],
  } = await platform.api.json<{ predictions: unknown[] }>(
    'POST',
    '/api/v1/models/iris/predict?timeout=60',
    JSON.stringify({ rows }),
  )
  expect(another).toEqual(setosa)
  expect(virginica).not.toEqual(setosa)
})
