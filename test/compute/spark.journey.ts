// One short run on a real Spark standalone cluster. spark.slow.ts has the faults.
import { execFile } from 'node:child_process'
import { promisify } from 'node:util'
import { afterAll, beforeAll, expect, test } from 'vitest'
import type { Platform } from '../support/platform.ts'
import { smallJobConf, SparkCluster } from './spark-cluster.ts'
import { createSparkPlatform, startOperator } from './spark-platform.ts'

let cluster: SparkCluster
let platform: Platform

beforeAll(async () => {
  platform = await createSparkPlatform()
  cluster = await SparkCluster.start()
  const spark = { url: cluster.restUrl, web_url: cluster.webUrl, conf: smallJobConf }
  platform.env['CELERIAC_PLATFORMS'] = JSON.stringify({ spark })
  await Promise.all([platform.startScheduler(), platform.startWorker(1, ['-Q', 'dc'])])
})

afterAll(async () => {
  await platform?.destroy()
  await cluster?.destroy()
})

test('an operator with a session runs on the cluster, and its output and its page reach the log', async () => {
  const code =
    'def run(spark, inputs, params):\n  print("应用", spark.sparkContext.applicationId)\n  return spark.range(7)'
  const run = await startOperator(platform, 'session', { algo_name: 'algo_dc_python', params: { code } })
  expect(await run.end()).toMatchObject({ state: 'succeeded', error: null, metrics: { rows: 7 } })
  const { activeapps, completedapps } = await cluster.state()
  const id = [...activeapps, ...completedapps][0]?.id
  expect(id).toMatch(/^app-/)
  expect(await run.log()).toContain(`应用 ${id}`)
  expect(await run.log()).toContain(`/app/?appId=${id}`)
})

test('PySpark has the private names that the job program and the check use', async () => {
  const program =
    'from pyspark import SparkContext as C; print(callable(C._ensure_initialized), hasattr(C, "_jvm"))'
  const { stdout } = await promisify(execFile)(cluster.env.PYSPARK_PYTHON, ['-c', program])
  expect(stdout).toBe('True True\n')
})
