import { execFileSync } from 'node:child_process'
import { chown, mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { ServiceProcess } from '../support/own-service.ts'
import { freePort } from '../support/processes.ts'

/** A JVM that lives for seconds starts a third sooner with these. */
const QUICK_JVM =
  '-XX:TieredStopAtLevel=1 -XX:+UseSerialGC -XX:+UnlockDiagnosticVMOptions -XX:-BytecodeVerificationRemote'

/** Properties for small jobs on one machine. */
export const smallJobConf: Readonly<Record<string, string>> = {
  'spark.driver.memory': '512m',
  'spark.executor.memory': '512m',
  'spark.driver.extraJavaOptions': QUICK_JVM,
  'spark.executor.extraJavaOptions': QUICK_JVM,
  'spark.sql.shuffle.partitions': '2',
  'spark.ui.enabled': 'false',
}

/** The environment in which the Spark of the package `pyspark` runs, on loopback. */
export function sparkEnvironment(
  python = process.env['TEST_COMPUTE_PYTHON'],
): Record<string, string> & { SPARK_HOME: string; PYSPARK_PYTHON: string } {
  if (python === undefined)
    throw new Error('TEST_COMPUTE_PYTHON names no Python with pyspark: use npm run test:slow')
  const where = 'import importlib.util as u; print(u.find_spec("pyspark").submodule_search_locations[0])'
  return {
    SPARK_HOME: execFileSync(python, ['-c', where], { encoding: 'utf8' }).trim(),
    PYSPARK_PYTHON: python,
    SPARK_LOCAL_IP: '127.0.0.1',
    SPARK_LOCAL_HOSTNAME: '127.0.0.1',
    SPARK_LAUNCHER_OPTS: QUICK_JVM,
    // Java 17 decodes logs by the locale.
    LC_ALL: 'C.UTF-8',
  }
}

/** Which Spark runs, and as whom. By default it is that of TEST_COMPUTE_PYTHON, as the user of the tests. */
export interface SparkHost {
  readonly python?: string
  readonly env?: Readonly<Record<string, string>>
  readonly account?: { readonly uid: number; readonly gid: number }
}

/** A temporary folder that belongs to Spark's user. */
export async function createSparkFolder(prefix: string, { account }: SparkHost): Promise<string> {
  const folder = await mkdtemp(join(tmpdir(), prefix))
  if (account !== undefined) await chown(folder, account.uid, account.gid)
  return folder
}

interface Ports {
  readonly master: number
  readonly rest: number
  readonly web: number
}

/** A real Spark standalone cluster: a master, and one worker with 4 cores and 3 GiB. */
export class SparkCluster {
  readonly env: ReturnType<typeof sparkEnvironment>
  readonly masterUrl: string
  readonly restUrl: string
  readonly webUrl: string
  readonly directory: string
  readonly #account: SparkHost['account']
  readonly #master: ServiceProcess
  #worker: ServiceProcess | null = null

  private constructor(
    directory: string,
    ports: Ports,
    env: Readonly<Record<string, string>>,
    host: SparkHost,
  ) {
    this.env = { ...env, ...host.env, ...sparkEnvironment(host.python) }
    this.#account = host.account
    this.directory = directory
    this.masterUrl = `spark://127.0.0.1:${ports.master}`
    this.restUrl = `http://127.0.0.1:${ports.rest}`
    this.webUrl = `http://127.0.0.1:${ports.web}`
    this.#master = this.#daemon(
      'master.Master',
      ['--port', `${ports.master}`, '--webui-port', `${ports.web}`],
      `-Dspark.master.rest.enabled=true -Dspark.master.rest.host=127.0.0.1 -Dspark.master.rest.port=${ports.rest}`,
    )
  }

  /** `env`: further variables of every machine. */
  static async start(
    env: Readonly<Record<string, string>> = {},
    host: SparkHost = {},
  ): Promise<SparkCluster> {
    const ports = { master: await freePort(), rest: await freePort(), web: await freePort() }
    const cluster = new SparkCluster(await createSparkFolder('celeriac-spark-', host), ports, env, host)
    try {
      // A worker that finds no master waits up to 15 seconds before it tries again.
      await cluster.#master.until(async () => void (await cluster.state()))
      await cluster.startWorker()
    } catch (error) {
      await cluster.destroy()
      throw error
    }
    return cluster
  }

  /** What the master says of itself. */
  async state(): Promise<MasterPage> {
    return (await (await fetch(`${this.webUrl}/json/`)).json()) as MasterPage
  }

  async startWorker(): Promise<void> {
    const port = await freePort()
    const size = ['-c', '4', '-m', '3g', '-d', join(this.directory, 'work')]
    this.#worker = this.#daemon('worker.Worker', ['--webui-port', `${port}`, ...size, this.masterUrl])
    await this.#worker.until(async () => {
      const { workers } = await this.state()
      if (!workers.some(({ webuiaddress }) => webuiaddress.endsWith(`:${port}`)))
        throw new Error('not registered')
    })
  }

  async killWorker(): Promise<void> {
    await this.#worker?.end('SIGKILL')
  }

  async destroy(): Promise<void> {
    await Promise.all([this.#worker?.end('SIGTERM'), this.#master.end('SIGKILL')])
    await rm(this.directory, { recursive: true, force: true, maxRetries: 5 })
  }

  #daemon(name: string, args: readonly string[], javaOptions = ''): ServiceProcess {
    return new ServiceProcess({
      file: join(this.env.SPARK_HOME, 'bin', 'spark-class'),
      args: [`org.apache.spark.deploy.${name}`, '--host', '127.0.0.1', ...args],
      env: {
        ...this.env,
        SPARK_LOCAL_DIRS: this.directory,
        SPARK_DAEMON_MEMORY: '512m',
        // On a busy machine a late heartbeat must not count as a death. A killed worker is noticed by its connection.
        SPARK_DAEMON_JAVA_OPTS: `${QUICK_JVM} -Dspark.worker.timeout=600 ${javaOptions}`,
      },
      logFile: join(this.directory, `${name}.log`),
      cwd: this.directory,
      ...(this.#account && { account: this.#account }),
    })
  }
}

interface MasterPage {
  readonly workers: readonly { readonly webuiaddress: string }[]
  readonly activedrivers: readonly { readonly id: string }[]
  readonly completeddrivers: readonly { readonly id: string }[]
  readonly activeapps: readonly { readonly id: string; readonly name: string }[]
  readonly completedapps: readonly { readonly id: string; readonly name: string }[]
}
