// Faults of a real Spark standalone cluster. No job here starts a Spark session, because that takes the longest.
import { execFile } from 'node:child_process'
import { existsSync, readFileSync } from 'node:fs'
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { TcpProxy } from '@celeriac/testkit'
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest'
import type { Platform } from '../support/platform.ts'
import { runCommand } from '../support/processes.ts'
import { until } from '../support/until.ts'
import { startLivyStandIn } from './livy-stand-in.ts'
import { smallJobConf, SparkCluster } from './spark-cluster.ts'
import { createSparkPlatform, startOperator } from './spark-platform.ts'

let cluster: SparkCluster
let livy: Awaited<ReturnType<typeof startLivyStandIn>>
let platform: Platform
let waysToMaster: TcpProxy[] = []

beforeAll(async () => {
  platform = await createSparkPlatform()
  cluster = await SparkCluster.start()
  livy = await startLivyStandIn(cluster)
  const [rest, web] = await Promise.all([TcpProxy.before(cluster.restUrl), TcpProxy.before(cluster.webUrl)])
  waysToMaster = [rest.proxy, web.proxy]
  Object.assign(platform.env, {
    CELERIAC_ALGORITHMS_DIR: join(import.meta.dirname, 'spark-algorithms'),
    CELERIAC_PLATFORMS: JSON.stringify({
      spark: { url: rest.url, web_url: web.url, conf: smallJobConf },
      huge: { kind: 'spark', url: rest.url, web_url: web.url, cores: 99 },
      livy: { url: livy.url, conf: smallJobConf },
    }),
  })
  await Promise.all([platform.startScheduler(), startWorker()])
})

afterAll(async () => {
  await Promise.all([platform?.destroy(), livy?.stop()])
  await Promise.all([cluster?.destroy(), ...waysToMaster.map((way) => way.close())])
})

const startWorker = (): Promise<unknown> => platform.startWorker(2, ['-Q', 'dc'])

/** An operator that notes the id of its process and waits until its gate is opened. */
async function startGated(name: string, details: object = {}) {
  const gate = join(platform.scratchDir, name)
  const pids = (): string[] => readFileSync(`${gate}.pids`, 'utf8').match(/\d+/g) ?? []
  return {
    ...(await startOperator(platform, name, {
      algo_name: 'algo_local_gated',
      executor: 'dc',
      params: { gate },
      ...details,
    })),
    pids,
    begun: () => until(() => expect(pids()).toHaveLength(1)),
    open: () => writeFile(gate, ''),
  }
}

/** An orphan stays a zombie where nobody reaps it. */
const isAlive = (pid: string): boolean =>
  existsSync(`/proc/${pid}`) && !/^State:\s+Z/m.test(readFileSync(`/proc/${pid}/status`, 'utf8'))

async function jobCount(): Promise<number> {
  const { activedrivers, completeddrivers } = await cluster.state()
  return activedrivers.length + completeddrivers.length
}

test('a job that fits nowhere fails with what it needs and what there is', async () => {
  const run = await startGated('huge', { platform: 'huge' })
  expect((await run.end())?.error?.message).toMatch(/fits nowhere.*needs 99 cores.*has 4 cores/)
})

test('while the master is away an operator waits and says so, before and after its job has begun', async () => {
  const setAway = (): void => {
    for (const way of waysToMaster) {
      way.refuse()
      way.cut()
    }
  }
  const comeBack = (): void => waysToMaster.forEach((way) => way.admit())
  onTestFinished(comeBack)
  setAway()
  const run = await startGated('away')
  const explanation = (): Promise<string> => run.read('/operators/op/explain')
  await expect.poll(explanation).toMatch(/platform_away.*Spark master.*cannot be reached/)
  comeBack()
  await expect.poll(explanation).toContain('job_running')
  setAway()
  await expect.poll(explanation).toContain('platform_away')
  comeBack()
  await run.open()
  expect(await run.end()).toMatchObject({ state: 'succeeded', attempt: 1 })
  expect(run.pids()).toHaveLength(1)
})

test('a cancelled run leaves no Python, even one that can do nothing about it itself', async () => {
  const run = await startGated('cancelled')
  await run.begun()
  const pid = run.pids()[0]!
  // A frozen process cannot see its stop file, so only Spark's kill can end it.
  process.kill(Number(pid), 'SIGSTOP')
  await platform.api.json('POST', `/api/v1/runs/${run.id}/cancel`)
  expect(await run.end()).toMatchObject({ state: 'cancelled' })
  await expect.poll(() => isAlive(pid)).toBe(false)
})

test('the jobs of a Celeriac worker that dies are adopted and have one effect, on Spark and on Livy', async () => {
  const before = await jobCount()
  const runs = [await startGated('adopted'), await startGated('adopted-livy', { platform: 'livy' })]
  for (const run of runs) await run.begun()
  await platform.workers[0]?.stop('SIGKILL')
  await startWorker()
  for (const run of runs) {
    await expect.poll(run.log).toContain('adopted the job')
    await run.open()
    expect(await run.end()).toMatchObject({ state: 'succeeded' })
    expect(run.pids()).toHaveLength(1)
  }
  expect(await jobCount()).toBe(before + 1)
})

test('compute check passes on Spark and on the stand-in for Livy, and says what is wrong elsewhere', async () => {
  const { code, stdout } = await runCommand(['compute', 'check', '--no-session'], platform.env)
  const sound = ['reach', 'submit', 'log', 'python', 'packages', 'store', 'stop'].map((step) => `ok ${step}`)
  const steps = [...stdout.matchAll(/^ {2}(\w+) +(\w+)/gm)].map(([, verdict, step]) => `${verdict} ${step}`)
  expect(steps, stdout).toEqual([...sound, 'ok reach', 'failed room', ...sound])
  expect(code).toBe(1)
})

test('the Livy client from PyPI can work with the stand-in', async () => {
  const program = join(platform.scratchDir, 'sum.py')
  await writeFile(program, 'print(6 * 7)')
  const client = `
import sys, livy, requests
http = requests.Session()
http.trust_env = False
http.headers["X-Requested-By"] = "test"
batch = livy.LivyBatch.create(sys.argv[1], sys.argv[2], name="sum", requests_session=http)
print(batch.wait().value, "42" in batch.log())
batch.kill()
print(batch.client.get_batch(batch.batch_id))`
  const { stdout } = await promisify(execFile)(cluster.env.PYSPARK_PYTHON, ['-c', client, livy.url, program])
  expect(stdout).toBe('success True\nNone\n')
})

test('when its Spark worker dies, an operator is told why and is tried again', async () => {
  const run = await startGated('lost', { retries: { max: 1 } })
  await run.begun()
  await cluster.killWorker()
  await expect.poll(() => isAlive(run.pids()[0]!)).toBe(false)
  await expect.poll(() => run.read('/operators/op/explain')).toContain('no worker that is alive')
  await run.open()
  await cluster.startWorker()
  expect(await run.end()).toMatchObject({ state: 'succeeded', attempt: 2 })
  expect(await run.read('/operators/op/logs?attempt=1')).toContain(
    'the Spark worker that ran the job has died',
  )
})
