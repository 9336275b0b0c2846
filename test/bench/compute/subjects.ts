import { execFile } from 'node:child_process'
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { createDriver } from '@celeriac/executors'
import { pythonJob } from '../../../packages/executors/test/dc/spark/scenes.ts'
import { startLivyStandIn } from '../../compute/livy-stand-in.ts'
import { startRay, type RayCluster } from '../../compute/ray-cluster.ts'
import { smallJobConf, SparkCluster } from '../../compute/spark-cluster.ts'
import { probePort, ServiceProcess } from '../../support/own-service.ts'
import { freePort } from '../../support/processes.ts'
import { until } from '../../support/until.ts'

/** `empty` does nothing, and `query` starts a Spark session and counts one row. */
export type Work = 'empty' | 'query'

export interface Subject {
  /** Its entry in CELERIAC_PLATFORMS. */
  readonly platform: object
  /** The platform's own command, and the seconds that it takes for the same work. */
  readonly peer: { readonly name: string; seconds(work: Work): Promise<number> }
  stop(): Promise<void>
}

export interface SparkSubject extends Subject {
  /** Whether one JVM serves every run. */
  readonly staysWarm: boolean
  /** Runs a PySpark script on a file as its author would, and returns what it prints. */
  runScript(script: string, file: string): Promise<string>
  countApplications(): Promise<number>
  /** Resolves when no application of an earlier run holds the cluster's cores. */
  untilIdle(): Promise<void>
}

export const QUERY = 'spark.range(1).count()'
const PROGRAMS = {
  empty: 'pass',
  query: `from pyspark.sql import SparkSession\nspark = SparkSession.builder.getOrCreate()\n${QUERY}\nspark.stop()`,
}
const conf = { ...smallJobConf, 'spark.cores.max': '2' }
const confOptions = Object.entries(conf).map(([key, value]) => `--conf=${key}=${value}`)

export async function secondsOf(work: () => Promise<unknown>): Promise<number> {
  const began = performance.now()
  await work()
  return (performance.now() - began) / 1000
}

async function runOn(cluster: SparkCluster, command: string, args: readonly string[]): Promise<string> {
  const options = { cwd: cluster.directory, env: { ...process.env, ...cluster.env }, maxBuffer: 256 << 20 }
  return (await promisify(execFile)(command, args, options)).stdout
}

const submit = (cluster: SparkCluster, ...args: string[]): Promise<string> =>
  runOn(cluster, join(cluster.env.SPARK_HOME, 'bin', 'spark-submit'), [
    '--master',
    cluster.masterUrl,
    ...confOptions,
    ...args,
  ])

async function countApplications(cluster: SparkCluster): Promise<number> {
  const { activeapps, completedapps } = await cluster.state()
  return activeapps.length + completedapps.length
}

async function requireIdle(cluster: SparkCluster): Promise<void> {
  if ((await cluster.state()).activeapps.length > 0) throw new Error('an application is still running')
}

const sparkSubmit = (cluster: SparkCluster): Subject['peer'] => ({
  name: 'spark-submit',
  async seconds(work) {
    const program = join(cluster.directory, `${work}.py`)
    await writeFile(program, PROGRAMS[work])
    return secondsOf(() => submit(cluster, program))
  },
})

/** Ray's command has to run inside the namespaces of the test cluster, so a job runs it there and takes its time. */
const TIME_RAY_COMMAND = `import os, subprocess, time
env = {name: value for name, value in os.environ.items() if not name.startswith("RAY_JOB")}
env["RAY_ADDRESS"] = "http://127.0.0.1:8265"
began = time.monotonic()
subprocess.run(["ray", "job", "submit", "--", "python", "-c", "pass"], env=env, check=True)
print("seconds:", time.monotonic() - began)`

const rayJobSubmit = ({ url, token }: RayCluster): Subject['peer'] => ({
  name: 'ray job submit',
  async seconds() {
    const driver = createDriver({ name: 'ray', kind: 'ray', url, token })
    const jobId = await driver.submit(pythonJob(crypto.randomUUID(), TIME_RAY_COMMAND))
    const read = async (): Promise<number> => {
      const { text } = await driver.logs(jobId, 0)
      const seconds = /^seconds: (\S+)$/m.exec(text)?.[1]
      if (seconds === undefined) throw new Error(`ray job submit has not succeeded:\n${text}`)
      return Number(seconds)
    }
    try {
      return await until(read, { intervalMs: 1000 })
    } finally {
      await driver.close()
    }
  },
})

async function spark(): Promise<SparkSubject> {
  const cluster = await SparkCluster.start()
  return {
    platform: { url: cluster.restUrl, web_url: cluster.webUrl, conf },
    peer: sparkSubmit(cluster),
    staysWarm: false,
    runScript: (script, file) => submit(cluster, script, file),
    countApplications: () => countApplications(cluster),
    untilIdle: () => until(() => requireIdle(cluster), { intervalMs: 1000, timeoutMs: 300_000 }),
    stop: () => cluster.destroy(),
  }
}

async function livy(): Promise<Subject> {
  const cluster = await SparkCluster.start()
  const standIn = await startLivyStandIn(cluster)
  return {
    platform: { url: standIn.url, conf },
    peer: sparkSubmit(cluster),
    stop: () => standIn.stop().then(() => cluster.destroy()),
  }
}

async function ray(): Promise<Subject> {
  const cluster = await startRay()
  return {
    platform: { url: cluster.url, token: cluster.token },
    peer: rayJobSubmit(cluster),
    stop: () => cluster.stop(),
  }
}

/** The server is an application of the same standalone cluster, so that it has the executors that jobs have. */
async function connect(): Promise<SparkSubject> {
  const cluster = await SparkCluster.start()
  const port = await freePort()
  const server = new ServiceProcess({
    // The server makes folders where it is started.
    file: 'env',
    args: [
      `--chdir=${cluster.directory}`,
      join(cluster.env.SPARK_HOME, 'bin', 'spark-submit'),
      '--class=org.apache.spark.sql.connect.service.SparkConnectServer',
      `--master=${cluster.masterUrl}`,
      ...confOptions,
      '--conf=spark.connect.grpc.binding.address=127.0.0.1',
      `--conf=spark.connect.grpc.binding.port=${port}`,
      'spark-internal',
    ],
    env: cluster.env,
    logFile: join(cluster.directory, 'connect.log'),
  })
  await server.until(() => probePort(port))
  const url = `sc://127.0.0.1:${port}`
  return {
    platform: { url },
    staysWarm: true,
    runScript: (script, file) => runOn(cluster, cluster.env.PYSPARK_PYTHON, [script, file, url]),
    countApplications: () => countApplications(cluster),
    untilIdle: () => Promise.resolve(),
    peer: sparkSubmit(cluster),
    stop: () => server.end('SIGTERM').then(() => cluster.destroy()),
  }
}

export const cases: readonly {
  readonly kind: string
  readonly work: Work
  readonly start: () => Promise<Subject>
}[] = [
  { kind: 'ray', work: 'empty', start: ray },
  { kind: 'spark', work: 'empty', start: spark },
  { kind: 'spark', work: 'query', start: spark },
  { kind: 'livy', work: 'empty', start: livy },
  { kind: 'livy', work: 'query', start: livy },
  { kind: 'spark-connect', work: 'query', start: connect },
]

export const pipelineCases = [
  { kind: 'spark', work: 'pipeline', start: spark },
  { kind: 'spark-connect', work: 'pipeline', start: connect },
] as const
