import { rm } from 'node:fs/promises'
import { join } from 'node:path'
import { probePort, ServiceProcess } from '../support/own-service.ts'
import { freePort } from '../support/processes.ts'
import { createSparkFolder, smallJobConf, sparkEnvironment, type SparkHost } from './spark-cluster.ts'

/** A real Spark Connect server on loopback. Nothing waits for it to listen: operators do so by themselves. */
export class SparkConnectServer {
  readonly url: string
  readonly #directory: string
  readonly #ports: { readonly grpc: number; readonly web: number }
  readonly #host: SparkHost
  #process: ServiceProcess

  private constructor(directory: string, grpc: number, web: number, host: SparkHost) {
    this.#host = host
    this.url = `sc://127.0.0.1:${grpc}`
    this.#directory = directory
    this.#ports = { grpc, web }
    this.#process = this.#spawn()
  }

  static async start(host: SparkHost = {}): Promise<SparkConnectServer> {
    return new SparkConnectServer(
      await createSparkFolder('celeriac-connect-', host),
      await freePort(),
      await freePort(),
      host,
    )
  }

  untilListening(): Promise<void> {
    return this.#process.until(() => probePort(this.#ports.grpc))
  }

  /** The ids of the jobs that Spark itself says are running. */
  async runningJobs(): Promise<number[]> {
    const applications = `http://127.0.0.1:${this.#ports.web}/api/v1/applications`
    const [application] = (await (await fetch(applications)).json()) as { id: string }[]
    const jobs = await fetch(`${applications}/${application?.id}/jobs?status=running`)
    return ((await jobs.json()) as { jobId: number }[]).map(({ jobId }) => jobId)
  }

  async kill(): Promise<void> {
    this.#process.child.kill('SIGKILL')
    await this.#process.exited
  }

  startAgain(): void {
    this.#process = this.#spawn()
  }

  async destroy(): Promise<void> {
    await this.kill()
    await rm(this.#directory, { recursive: true, force: true })
  }

  #spawn(): ServiceProcess {
    const { python, account } = this.#host
    const env = { ...this.#host.env, ...sparkEnvironment(python) }
    const conf = {
      ...smallJobConf,
      'spark.master': 'local[2]',
      'spark.driver.memory': '2g',
      'spark.driver.defaultJavaOptions': `-XX:ReservedCodeCacheSize=256m -Djava.io.tmpdir=${this.#directory}`,
      'spark.sql.warehouse.dir': join(this.#directory, 'warehouse'),
      'spark.ui.enabled': true,
      'spark.ui.port': this.#ports.web,
      'spark.connect.grpc.binding.address': '127.0.0.1',
      'spark.connect.grpc.binding.port': this.#ports.grpc,
    }
    return new ServiceProcess({
      file: join(env.SPARK_HOME, 'bin', 'spark-submit'),
      args: [
        '--class=org.apache.spark.sql.connect.service.SparkConnectServer',
        ...Object.entries(conf).map(([key, value]) => `--conf=${key}=${value}`),
        'spark-internal',
      ],
      env,
      logFile: join(this.#directory, 'server.log'),
      cwd: this.#directory,
      ...(account && { account }),
    })
  }
}
