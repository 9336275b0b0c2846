// Sizes, Spark properties and code bundles on a real Spark standalone cluster.
import { afterAll, beforeAll, expect, test } from 'vitest'
import { finalStates } from '../support/api-client.ts'
import { Platform } from '../support/platform.ts'
import { smallJobConf, SparkCluster } from './spark-cluster.ts'

let cluster: SparkCluster
let platform: Platform

beforeAll(async () => {
  platform = await Platform.create('distributed')
  cluster = await SparkCluster.start()
  Object.assign(platform.env, {
    CELERIAC_AMQP_HEARTBEAT_S: '30',
    CELERIAC_SPARK_ALLOW: 'python',
    CELERIAC_PLATFORMS: JSON.stringify({
      spark: { url: cluster.restUrl, web_url: cluster.webUrl, conf: smallJobConf },
    }),
  })
  await Promise.all([platform.startScheduler(), platform.startWorker(2, ['-Q', 'dc'])])
})
afterAll(() => Promise.all([platform?.destroy(), cluster?.destroy()]))

async function upload(files: Readonly<Record<string, string>>): Promise<string> {
  const body = JSON.stringify({ files })
  return (await platform.api.json<{ id: string }>('POST', '/api/v1/bundles', body, 'application/json')).id
}

async function run(details: object, edges: object = {}) {
  const dag = { operator_rels: edges, operator_details: details }
  const { id } = await platform.api.submit(JSON.stringify({ dag }))
  return (await platform.api.waitFor(id, finalStates, 550_000)).operators
}

const edgeTo = (target: string) => ({ target, source_index: 0, target_index: 0 })

const checksItsFactor = `
from pyspark.sql import functions as F

def read_factor(_):
    import rates
    return rates.FACTOR

def run(spark, inputs, params):
    seen = {row[0] for row in spark.range(4).select(F.udf(read_factor, "long")("id")).collect()}
    assert seen == {params["factor"]}, seen
    assert spark.conf.get("spark.sql.shuffle.partitions") == "3"
    return spark.range(params["factor"])
`

test('operators share one application of their size, and the executors run the bundle of each', async () => {
  const operatorWith = async (factor: number) => ({
    algo_name: 'spark_python',
    resources: { cpu: 1, memory: '600MiB' },
    conf: { 'spark.sql.shuffle.partitions': 3 },
    params: {
      file: 'job.py',
      bundle: await upload({ 'job.py': checksItsFactor, 'rates.py': `FACTOR = ${factor}` }),
      params: { factor },
    },
  })
  const [two, three] = await Promise.all([2, 3].map(operatorWith))
  const operators = await run({ a: two, b: three, c: two }, { a: [edgeTo('b')], b: [edgeTo('c')] })
  expect(operators).toMatchObject([2, 3, 2].map((rows) => ({ error: null, metrics: { rows } })))
  const { activeapps, completedapps } = await cluster.state()
  expect([...activeapps, ...completedapps]).toMatchObject([{ memoryperexecutor: 600 }])
})

test('a Python step imports the files of its bundle', async () => {
  const step = 'import rates\ndef run(inputs, params):\n    return {"factor": rates.FACTOR}'
  const bundle = await upload({ 'step.py': step, 'rates.py': 'FACTOR = 7' })
  const params = { file: 'step.py', bundle, outputs: [{ name: 'found', type: 'Report' }] }
  expect(await run({ step: { algo_name: 'python', executor: 'dc', params } })).toMatchObject([
    { error: null, metrics: { factor: 7 } },
  ])
})

test.each([
  [{ resources: { gpu: 1 } }, 'the job needs 1 GPU on one machine'],
  [{ conf: { 'spark.jars': 'a.jar' } }, 'conf may not set spark.jars on spark'],
])('an operator with %j fails before a job is submitted', async (settings, message) => {
  const [operator] = await run({ op: { algo_name: 'spark_python', params: { code: 'x' }, ...settings } })
  expect(operator?.error?.message).toContain(message)
})
