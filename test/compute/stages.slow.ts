// Stages on a real Spark standalone cluster.
import { existsSync, mkdirSync, readdirSync, readFileSync } from 'node:fs'
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { finalStates } from '../support/api-client.ts'
import { Platform } from '../support/platform.ts'
import { smallJobConf, SparkCluster } from './spark-cluster.ts'

const patience = { timeout: 400_000, interval: 200 }
let cluster: SparkCluster
let platform: Platform
let exportsDir: string

beforeAll(async () => {
  platform = await Platform.create('distributed')
  cluster = await SparkCluster.start()
  exportsDir = join(platform.scratchDir, 'exports')
  mkdirSync(exportsDir)
  Object.assign(platform.env, {
    CELERIAC_AMQP_HEARTBEAT_S: '30',
    CELERIAC_SPARK_ALLOW: 'python',
    CELERIAC_WRITE_ROOTS: exportsDir,
    CELERIAC_PLATFORMS: JSON.stringify({
      spark: { url: cluster.restUrl, web_url: cluster.webUrl, conf: smallJobConf, cores: 1 },
    }),
  })
  await Promise.all([platform.startScheduler(), startWorker()])
})

afterAll(async () => {
  await platform?.destroy()
  await cluster?.destroy()
})

const startWorker = (): Promise<unknown> => platform.startWorker(4, ['-Q', 'dc'])

/** Each execution notes its application and the driver's process, then runs `body`. */
const prelude = `import os, time
def run(spark, inputs, params):
  mark = params["mark"]
  with open(mark, "a") as file:
    jvm = spark._jvm.java.lang.management.ManagementFactory.getRuntimeMXBean().getName().split("@")[0]
    print(spark.sparkContext.applicationId, jvm, file=file)
  def wait_for_gate():
    while not os.path.exists(mark + ".open"): time.sleep(0.05)
`

async function start(
  name: string,
  rels: Record<string, string[]>,
  bodies: Record<string, string>,
  more: Record<string, object> = {},
) {
  const markOf = (id: string): string => join(platform.scratchDir, `${name}-${id}`)
  const details = Object.entries(bodies).map(([id, body]) => {
    const code = prelude + body.replaceAll(/^/gm, '  ')
    return [id, { algo_name: 'spark_python', params: { code, params: { mark: markOf(id) } }, ...more[id] }]
  })
  const edges = Object.entries(rels).map(([source, targets]) => [
    source,
    targets.map((target) => ({ target, source_index: 0, target_index: 0 })),
  ])
  const dag = {
    operator_rels: Object.fromEntries(edges) as object,
    operator_details: Object.fromEntries(details) as object,
  }
  const { id } = await platform.api.submit(JSON.stringify({ name, dag }))
  const executions = (operator: string): string[][] =>
    existsSync(markOf(operator))
      ? readFileSync(markOf(operator), 'utf8')
          .split('\n')
          .filter(Boolean)
          .map((line) => line.split(' '))
      : []
  return {
    id,
    markOf,
    executions,
    applications: (operator: string) => executions(operator).map(([application]) => application),
    begun: async (operator: string) => {
      const isOver = async () => (await platform.api.run(id)).finished_at !== null
      await expect.poll(async () => executions(operator).length > 0 || isOver(), patience).toBe(true)
      expect(executions(operator), JSON.stringify(await platform.api.run(id))).toHaveLength(1)
    },
    open: (operator: string) => writeFile(`${markOf(operator)}.open`, ''),
    log: async (operator: string) =>
      (await platform.api.request('GET', `/api/v1/runs/${id}/operators/${operator}/logs`)).text(),
    end: async () => (await platform.api.waitFor(id, finalStates, patience.timeout)).operators,
  }
}

async function countDrivers(): Promise<number> {
  const { activedrivers, completeddrivers } = await cluster.state()
  return activedrivers.length + completeddrivers.length
}

const isIdle = async (): Promise<boolean> => (await cluster.state()).activedrivers.length === 0

test('branches share one application but no session, and a dead worker repeats nothing', async () => {
  const run = await start(
    'worker',
    { a: ['b', 'c'], b: ['d'] },
    {
      a: 'spark.range(1).createTempView("mine")\nprint("from a")\nreturn spark.range(6)',
      b: 'wait_for_gate()\nassert not spark.catalog.tableExists("mine")\nprint("from b")\nreturn inputs[0].where("id < 4")',
      c: 'from pyspark.sql.functions import udf\nreturn inputs[0].where(udf(lambda n: n % 2 == 0, "boolean")("id"))',
      d: 'return inputs[0].where("id > 2")',
    },
  )
  await run.begun('b')
  await run.begun('c')
  await platform.workers[0]?.stop('SIGKILL')
  await startWorker()
  await expect.poll(() => run.log('b'), patience).toContain('adopted the job')
  await run.open('b')
  expect(await run.end()).toMatchObject(
    [6, 4, 3, 1].map((rows) => ({ state: 'succeeded', stage: 'a', attempt: 1, metrics: { rows } })),
  )
  const [application] = run.applications('a')
  expect(['a', 'b', 'c', 'd'].map(run.applications)).toEqual(Array.from({ length: 4 }, () => [application]))
  expect((await run.log('b')).match(/from [ab]/g)).toEqual(['from b'])
  await expect.poll(isIdle, patience).toBe(true)
})

test('when the driver is killed during an append, one new application does the rest and writes every row once', async () => {
  const before = await countDrivers()
  const path = join(exportsDir, 'scores')
  const count = `rows = spark.read.parquet(${JSON.stringify(path)})
assert rows.count() == rows.distinct().count()
return rows`
  const write = { path, mode: 'append', partition_by: ['part'] }
  const run = await start(
    'append',
    { a: ['b'], b: ['c'] },
    { a: 'return spark.range(100000).selectExpr("id", "id % 100 AS part")', b: '', c: count },
    { b: { algo_name: 'spark_write', params: write, retries: { max: 1 } } },
  )
  const listFiles = () => readdirSync(exportsDir, { recursive: true, encoding: 'utf8' })
  const isWriting = () => listFiles().some((name) => /_temporary.*\.parquet$/.test(name))
  await expect.poll(isWriting, { ...patience, interval: 20 }).toBe(true)
  process.kill(Number(run.executions('a')[0]![1]), 'SIGKILL')
  expect(await run.end()).toMatchObject([
    { state: 'succeeded', attempt: 1 },
    { state: 'succeeded', attempt: 2, attempts: [{ error: { code: 'TASK_PROCESS_DIED' } }] },
    { state: 'succeeded', attempt: 1, metrics: { rows: 100_000 } },
  ])
  expect(['a', 'c'].map((id) => run.executions(id).length)).toEqual([1, 1])
  expect(run.applications('c')).not.toEqual(run.applications('a'))
  expect(await countDrivers()).toBe(before + 2)
  expect(listFiles().filter((name) => name.includes('celeriac_stage_'))).toEqual([])
})

/** Starts a Spark job that does not end, and notes the operator's process once an executor runs it. */
const endless = `def block(n):
  open(mark + ".blocking", "w").write(str(driver))
  time.sleep(3600)
driver = os.getpid()
spark.sparkContext.parallelize([1], 1).foreach(block)`

test('the Spark jobs of an operator that dies are cancelled, so its neighbour gets the executor', async () => {
  const run = await start(
    'neighbour',
    { a: ['b', 'c'] },
    { a: 'return spark.range(6)', b: endless, c: 'wait_for_gate()\nreturn inputs[0].limit(2)' },
  )
  const blocking = `${run.markOf('b')}.blocking`
  await run.begun('c')
  await expect.poll(() => existsSync(blocking) && readFileSync(blocking, 'utf8'), patience).toBeTruthy()
  process.kill(Number(readFileSync(blocking, 'utf8')), 'SIGKILL')
  await run.open('c')
  expect(await run.end()).toMatchObject([
    { state: 'succeeded' },
    { state: 'failed', error: { message: expect.stringContaining('killed by SIGKILL') } },
    { state: 'succeeded', metrics: { rows: 2 } },
  ])
  expect(run.applications('c')).toEqual(run.applications('a'))
  await expect.poll(isIdle, patience).toBe(true)
})

test('a cancel during a Spark job ends the application', async () => {
  const run = await start('cancel', { a: ['b'] }, { a: 'return spark.range(6)', b: endless })
  await expect.poll(() => existsSync(`${run.markOf('b')}.blocking`), patience).toBe(true)
  await platform.api.json('POST', `/api/v1/runs/${run.id}/cancel`)
  expect(await run.end()).toMatchObject([{ state: 'succeeded' }, { state: 'cancelled' }])
  await expect.poll(isIdle, patience).toBe(true)
})

test('a Spark job that an operator leaves running in a thread does not keep the application', async () => {
  const leaving = `import threading
def work():
${endless.replaceAll(/^/gm, '  ')}
threading.Thread(target=work, daemon=True).start()
while not os.path.exists(mark + ".blocking"): time.sleep(0.05)
return spark.range(2)`
  const conf = { 'spark.cores.max': '2' }
  const bodies = { a: 'return spark.range(6)', b: leaving }
  const run = await start('thread', { a: ['b'] }, bodies, { a: { conf }, b: { conf } })
  expect(await run.end()).toMatchObject([{ state: 'succeeded' }, { state: 'succeeded', stage: 'a' }])
  await expect.poll(isIdle, patience).toBe(true)
})

test('a timeout during a Spark job is reported as one, and ends the application', async () => {
  const bodies = { a: 'return spark.range(6)', b: endless }
  const run = await start('timeout', { a: ['b'] }, bodies, { b: { timeout: '8s' } })
  expect(await run.end()).toMatchObject([
    { state: 'succeeded' },
    { state: 'failed', error: { code: 'TASK_TIMED_OUT', message: expect.stringContaining('of 8 s') } },
  ])
  await expect.poll(isIdle, patience).toBe(true)
})
