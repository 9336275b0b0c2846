import { mkdir, mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { randomBytes } from 'node:crypto'
import {
  buildTopology,
  delayedDeliveryTopology,
  historyEventQueue,
  historyMarkerQueue,
  historyQueue,
} from '@celeriac/broker'
import { partitionCount } from '@celeriac/core'
import { migrate } from '@celeriac/store'
import {
  createSqlClient,
  copyEmbeddedDatabase,
  needs,
  testAmqpUrl,
  testDatabaseUrl,
  uniqueName,
} from '@celeriac/testkit'
import amqp from 'amqplib'
import type pg from 'pg'
import { ApiClient } from './api-client.ts'
import { settleAll, undoOnFailure } from './clean-up.ts'
import { freePort, PlatformProcess, runCommand } from './processes.ts'
import { until } from './until.ts'

export type Mode = 'embedded' | 'distributed'

/** Where RabbitMQ and PostgreSQL are, the latter as somebody who may create databases. */
export interface Services {
  readonly amqpUrl: string
  readonly databaseUrl: string
}

const sharedServices: Services = {
  get amqpUrl() {
    return testAmqpUrl()
  },
  get databaseUrl() {
    return testDatabaseUrl()
  },
}

export interface PlatformOptions {
  /** Names of own executors that the installation has. */
  readonly executors?: readonly string[]
  /** Servers of the test's own; default: those that all tests share. */
  readonly services?: Services
  /** No database yet: the platform makes it, as when it starts for the first time (embedded only). */
  readonly isNew?: boolean
}

/** A platform of real processes, on services of its own: a database and a queue prefix per platform. */
export class Platform {
  readonly mode: Mode
  readonly dataDir: string
  readonly name: string
  readonly env: Record<string, string>
  readonly schedulers: { process: PlatformProcess; url: string }[] = []
  readonly workers: PlatformProcess[] = []
  readonly workerUrls: string[] = []
  readonly #database = uniqueName('celeriac_test')
  readonly #others: PlatformProcess[] = []
  readonly #executors: readonly string[]
  readonly #services: Services

  private constructor(
    mode: Mode,
    dataDir: string,
    name: string,
    { executors = [], services = sharedServices }: PlatformOptions,
  ) {
    this.mode = mode
    this.#executors = executors
    this.#services = services
    this.dataDir = dataDir
    this.name = name
    this.env = {
      CELERIAC_DATA_DIR: dataDir,
      CELERIAC_LOG_LEVEL: process.env['TEST_LOG_LEVEL'] ?? 'warn',
      CELERIAC_API_TOKEN: 'test-token',
      ...(executors.length === 0 ? {} : { CELERIAC_EXECUTORS: executors.join(',') }),
      ...(mode === 'distributed'
        ? {
            CELERIAC_AMQP_URL: this.amqpUrl,
            CELERIAC_DATABASE_URL: this.databaseUrl,
            CELERIAC_QUEUE_PREFIX: `${name}.`,
          }
        : {}),
    }
  }

  static async create(mode: Mode, options: PlatformOptions = {}): Promise<Platform> {
    if (mode === 'distributed') needs('RabbitMQ', 'PostgreSQL')
    const dataDir = await mkdtemp(join(tmpdir(), 'celeriac-'))
    await mkdir(scratchOf(dataDir))
    const platform = new Platform(mode, dataDir, `t${randomBytes(4).toString('hex')}`, options)
    const createDatabase = async (): Promise<void> => {
      if (mode === 'distributed') {
        await withDatabase(platform.#services.databaseUrl, (client) =>
          client.query(`CREATE DATABASE ${platform.#database}`),
        )
        // What `celeriac migrate` does, without a process: json-output.slow.ts and images.slow.ts run the command.
        await migrate({ url: platform.databaseUrl })
      } else if (options.isNew !== true) await copyEmbeddedDatabase(join(dataDir, 'pglite'))
    }
    await undoOnFailure(createDatabase, () => platform.destroy())
    return platform
  }

  /** For what operators of a test write beside their outputs: the data directory is closed to them. */
  get scratchDir(): string {
    return scratchOf(this.dataDir)
  }

  get databaseUrl(): string {
    return this.databaseUrlAt(this.#services.databaseUrl)
  }

  /** The platform's database at another address of the same server: through a proxy. */
  databaseUrlAt(serverUrl: string): string {
    const url = new URL(serverUrl)
    url.pathname = `/${this.#database}`
    return url.href
  }

  get amqpUrl(): string {
    return this.#services.amqpUrl
  }

  get topology() {
    return buildTopology({ prefix: `${this.name}.`, executors: this.#executors })
  }

  /** A client of the first scheduler that runs. */
  get api(): ApiClient {
    const scheduler = this.schedulers.find(({ process: each }) => each.isRunning)
    if (scheduler === undefined) throw new Error('no scheduler runs')
    return new ApiClient(scheduler.url, 'test-token')
  }

  /** Everything in one process (embedded), or these numbers of schedulers and workers. A failure destroys the platform. */
  async start({
    schedulers = 1,
    workers = 1,
    concurrency = 2,
    args = [],
  }: {
    readonly schedulers?: number
    readonly workers?: number
    readonly concurrency?: number
    /** More arguments of the process (embedded only). */
    readonly args?: readonly string[]
  } = {}): Promise<this> {
    const startProcesses = async (): Promise<void> => {
      if (this.mode === 'embedded')
        await this.#startServer(['standalone', '--concurrency', String(concurrency), ...args])
      else {
        await settleAll(Array.from({ length: schedulers }, () => this.startScheduler()))
        await settleAll(Array.from({ length: workers }, () => this.startWorker(concurrency)))
      }
    }
    await undoOnFailure(startProcesses, () => this.destroy())
    return this
  }

  /** `env`: settings of this one alone, such as an address that leads through a proxy. */
  startScheduler(
    env: Readonly<Record<string, string>> = {},
    args: readonly string[] = [],
  ): Promise<PlatformProcess> {
    return this.#startServer(['scheduler', ...args], env)
  }

  async #startServer(
    args: readonly string[],
    env: Readonly<Record<string, string>> = {},
  ): Promise<PlatformProcess> {
    const port = await freePort()
    const url = `http://127.0.0.1:${port}`
    const process = new PlatformProcess(args, { ...this.env, ...env, CELERIAC_HTTP_PORT: String(port) })
    this.schedulers.push({ process, url })
    await untilReady(process, url)
    return process
  }

  /** `env`: settings of this one alone, such as an address that leads through a proxy. */
  async startWorker(
    concurrency = 2,
    args: readonly string[] = [],
    env: Readonly<Record<string, string>> = {},
  ): Promise<PlatformProcess> {
    const port = await freePort()
    const worker = new PlatformProcess(['worker', '--concurrency', String(concurrency), ...args], {
      ...this.env,
      ...env,
      CELERIAC_HTTP_PORT: String(port),
    })
    this.workers.push(worker)
    const url = `http://127.0.0.1:${port}`
    this.workerUrls.push(url)
    await untilReady(worker, url)
    return worker
  }

  /** The `celeriac` command as a user of this platform. */
  cli(...args: string[]): Promise<{ code: number | null; stdout: string; stderr: string }> {
    const server = {
      CELERIAC_SERVER: this.api.url,
      CELERIAC_DATA_DIR: this.dataDir,
      CELERIAC_API_TOKEN: 'test-token',
    }
    return runCommand(args, server)
  }

  async withDatabase<T>(work: (client: pg.Client) => Promise<T>): Promise<T> {
    return withDatabase(this.databaseUrl, work)
  }

  /** A test may have left its database without tables. */
  #servedPartitions(): Promise<number> {
    return this.withDatabase(async (client) => {
      const { rows } = await client.query<{ counts: number[] }>('select counts from partition_layout')
      return Math.max(partitionCount, ...rows.flatMap(({ counts }) => counts))
    }).catch(() => partitionCount)
  }

  /** Stops every process and removes database, queues and files. */
  async destroy(): Promise<void> {
    const processes = [...this.workers, ...this.schedulers.map(({ process: each }) => each), ...this.#others]
    await Promise.all(processes.map((each) => each.stop()))
    // Services of a test's own go with all that is in them.
    if (this.mode === 'distributed' && this.#services === sharedServices) {
      const served = await this.#servedPartitions()
      await withDatabase(this.#services.databaseUrl, (client) =>
        client.query(`DROP DATABASE IF EXISTS ${this.#database} WITH (FORCE)`),
      )
      const connection = await amqp.connect(this.amqpUrl)
      const channel = await connection.createChannel()
      const { queues = [], exchanges = [] } = delayedDeliveryTopology({ prefix: this.topology.prefix })
      const history = [historyQueue, historyEventQueue, historyMarkerQueue].map((queue) =>
        queue(this.topology),
      )
      for (const { name } of [...this.topology.queues, ...queues, ...history]) await channel.deleteQueue(name)
      for (const name of ['copies.celery', 'revocations'])
        await channel.deleteQueue(`${this.topology.prefix}celeriac.${name}`)
      await channel.deleteExchange(`${this.topology.prefix}celeriac.steps`)
      for (const { name } of [...this.topology.exchanges, ...exchanges]) await channel.deleteExchange(name)
      for (let partition = partitionCount; partition < served; partition++)
        await channel.deleteQueue(this.topology.eventQueue(partition))
      // A stock Celery worker adds this one.
      await channel.deleteExchange(`reply.${this.topology.prefix}celery.pidbox`)
      await connection.close()
    }
    for (const directory of [this.dataDir, this.scratchDir])
      await rm(directory, { recursive: true, force: true })
  }
}

const scratchOf = (dataDir: string): string => `${dataDir}-scratch`

/** Also used in hooks, where expect.poll is not allowed. */
async function untilReady(process: PlatformProcess, url: string): Promise<void> {
  const check = async (): Promise<void> => {
    const { status } = await fetch(`${url}/readyz`)
    if (status !== 200) throw new Error(`readyz answers ${status}`)
  }
  const died = process.exited.then(() => {
    throw new Error('the process ended')
  })
  try {
    await Promise.race([until(check, { isOver: () => !process.isRunning }), died])
  } catch (error) {
    // Or it would go on beside what other tests start under its name.
    await process.stop('SIGKILL')
    throw new Error(`${url} is not ready:\n${process.output}`, { cause: error })
  }
}

async function withDatabase<T>(url: string, work: (client: pg.Client) => Promise<T>): Promise<T> {
  const client = createSqlClient(url)
  await client.connect()
  try {
    return await work(client)
  } finally {
    await client.end()
  }
}
