// Records the scenes that the unit tests of the Spark and Livy drivers play, from a real cluster and the Livy stand-in:
//   TEST_COMPUTE_PYTHON=<python with pyspark> npx tsx --conditions @celeriac/source test/compute/spark-record.ts
import assert from 'node:assert/strict'
import { writeFile } from 'node:fs/promises'
import { hostname } from 'node:os'
import { dirname, join } from 'node:path'
import { withoutCodeSecrets } from '../../packages/executors/src/dc/code-server.ts'
import type { ComputeDriver, JobStatus } from '../../packages/executors/src/dc/driver.ts'
import { createLivyDriver } from '../../packages/executors/src/dc/livy/livy-driver.ts'
import type { SparkJobOptions } from '../../packages/executors/src/dc/spark/job-properties.ts'
import { createSparkDriver } from '../../packages/executors/src/dc/spark/spark-driver.ts'
import { pythonJob, SELF, serveExchanges, type Scene } from '../../packages/executors/test/dc/spark/scenes.ts'
import { root } from '../support/processes.ts'
import { until } from '../support/until.ts'
import { startLivyStandIn } from './livy-stand-in.ts'
import { smallJobConf, SparkCluster } from './spark-cluster.ts'

const WAITS = 'import time; print("ready 数据"); time.sleep(900)'
const QUERIES = 'from pyspark import SparkContext; SparkContext().range(9).count()'

const cluster = await SparkCluster.start()
const livy = await startLivyStandIn(cluster)
const workerUrl = (await cluster.state()).workers[0]!.webuiaddress
const targets: Record<string, string> = {
  rest: cluster.restUrl,
  web: cluster.webUrl,
  worker: workerUrl,
  livy: livy.url,
}
let exchanges: Scene['exchanges'] = {}

const withoutThisMachine = (text: string): string =>
  withoutCodeSecrets(text)
    .replaceAll('/code/***', `/code/${'0'.repeat(48)}`)
    .replaceAll(cluster.env.SPARK_HOME, '/opt/spark')
    .replaceAll(dirname(cluster.env.PYSPARK_PYTHON), '/opt/python/bin')
    .replaceAll(cluster.directory, '/var/spark')
    .replaceAll(` on ${hostname()}`, ' on node1')

const proxy = await serveExchanges(async (call, sent) => {
  const [, method = '', target = '', path = ''] = /^(\w+) \/(\w+)(.*)/.exec(call) ?? []
  const headers = { 'content-type': 'application/json', 'x-requested-by': 'celeriac' }
  const response = await fetch(targets[target] + path, { method, headers, body: sent || null }).catch(
    () => null,
  )
  if (response === null) return null
  const body = (await response.text()).replaceAll(workerUrl, `${SELF}/worker`)
  exchanges[call] = { status: response.status, body: withoutThisMachine(body) }
  return { status: response.status, body }
})

async function record(kind: 'spark' | 'livy'): Promise<void> {
  const scenes: Record<string, Scene> = {}
  const create = (more: Partial<SparkJobOptions> = {}): ComputeDriver =>
    kind === 'spark'
      ? createSparkDriver({
          url: `${proxy.url}/rest`,
          webUrl: `${proxy.url}/web`,
          conf: smallJobConf,
          ...more,
        })
      : createLivyDriver({ url: `${proxy.url}/livy`, conf: smallJobConf, ...more })
  const keep = (name: string, jobId: string): void => {
    scenes[name] = { jobId, exchanges }
    exchanges = {}
    process.stderr.write(`${kind}: ${name}\n`)
  }
  /** A new driver asks, because one that has taken over a job has the most questions. */
  const keepWhen = async (
    name: string,
    jobId: string,
    state: JobStatus['state'],
    output = /(?:)/,
  ): Promise<void> => {
    await until(
      async () => {
        assert.equal((await create().status(jobId)).state, state)
        assert.match((await create().logs(jobId, 0)).text, output)
      },
      { intervalMs: 1000 },
    )
    keep(name, jobId)
  }

  const driver = create()
  const withoutPython = create({ python: '/no/such/python' })
  const gone = create()
  try {
    await driver.describe()
    await driver.adopt('waits')
    const waits = await driver.submit(pythonJob('waits', WAITS, { usesSpark: true }))
    keep('idle', waits)
    await driver.submit(pythonJob('waits'))
    await keepWhen('running', waits, 'running', /ready/)
    // On Spark this job is queued until the first has ended, and by then its code is no longer offered.
    const orphan = await gone.submit(pythonJob('orphan', '', { resources: { cores: 4 } }))
    await gone.close()
    if (kind === 'spark') await keepWhen('queued', orphan, 'waiting')
    await driver.stop(waits)
    await keepWhen('stopped', waits, kind === 'spark' ? 'stopped' : 'unknown')
    await keepWhen('code not fetched', orphan, 'lost')
    await keepWhen('finished', await driver.submit(pythonJob('ends', 'print("done")')), 'finished')
    await keepWhen('raised', await driver.submit(pythonJob('raises', '1 / 0')), 'failed')
    await keepWhen('no python', await withoutPython.submit(pythonJob('no-python')), 'failed')
    if (kind === 'spark') {
      const huge = await driver.submit(pythonJob('huge', '', { resources: { cores: 99 } }))
      await keepWhen('driver too large', huge, 'unschedulable')
      await driver.stop(huge)
      const starves = await driver.submit(
        pythonJob('starves', QUERIES, { usesSpark: true, resources: { memoryMib: 99_000 } }),
      )
      await keepWhen('executors too large', starves, 'unschedulable')
      await cluster.killWorker()
      await keepWhen('worker died', starves, 'lost')
    }
  } finally {
    await Promise.all([driver, withoutPython, gone].map((each) => each.close()))
    await writeFile(
      join(root, 'packages/executors/test/dc', kind, 'recorded.json'),
      `${JSON.stringify(scenes, null, 2)}\n`,
    )
  }
}

try {
  await record('livy')
  await record('spark')
} finally {
  await Promise.all([proxy.stop(), livy.stop()])
  await cluster.destroy()
}
