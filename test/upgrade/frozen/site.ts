import { randomUUID } from 'node:crypto'
import { join } from 'node:path'
import pg from 'pg'
import { ApiClient } from '../../support/api-client.ts'
import { OwnPostgres } from '../../support/own-postgres.ts'
import { OwnRedis } from '../../support/own-redis.ts'
import { command, run, Service, type Version } from '../version.ts'

type Env = Readonly<Record<string, string>>

export const token = 'test-token'
export const prefix = 'frozen.'

/** Erlang keeps the machine's clock. */
export function rabbitmqctl(...args: string[]): string {
  const [program, ...options] = JSON.parse(process.env['TEST_RABBITMQCTL'] ?? '["rabbitmqctl"]')
  return run(program, [...options, '-q', ...args], undefined, { LD_PRELOAD: undefined })
}

/** An installation of one version. PostgreSQL and Redis are its own, so that they share the clock of this process. */
export class Site {
  readonly version: Version
  readonly folder: string
  readonly virtualHost = `frozen-${randomUUID()}`
  readonly #services: Service[] = []
  #postgres: OwnPostgres
  #redis: OwnRedis
  #scheduler: Service | undefined
  /** The admin's client of the running scheduler. */
  api: ApiClient

  constructor(version: Version, folder: string) {
    this.version = version
    this.folder = folder
  }

  async startServers(): Promise<void> {
    this.#postgres = await OwnPostgres.start()
    this.#redis = await OwnRedis.start()
    await this.#postgres.sql('create database celeriac')
    rabbitmqctl('add_vhost', this.virtualHost)
    rabbitmqctl('set_permissions', '-p', this.virtualHost, new URL(this.amqpUrl).username, '.*', '.*', '.*')
  }

  get amqpUrl(): string {
    return new URL(`/${this.virtualHost}`, process.env['TEST_AMQP_URL']).href
  }

  get databaseUrl(): string {
    return new URL('/celeriac', this.#postgres.url).href
  }

  get redisUrl(): string {
    return `redis://127.0.0.1:${this.#redis.port}`
  }

  get dataDir(): string {
    return join(this.folder, 'data')
  }

  get env(): Env {
    return {
      CELERIAC_DATA_DIR: this.dataDir,
      CELERIAC_LOG_LEVEL: 'warn',
      CELERIAC_API_TOKEN: token,
      CELERIAC_AMQP_URL: this.amqpUrl,
      CELERIAC_DATABASE_URL: this.databaseUrl,
      CELERIAC_QUEUE_PREFIX: prefix,
    }
  }

  async sql(text: string, url = this.databaseUrl): Promise<Record<string, unknown>[]> {
    const client = new pg.Client({ connectionString: url, options: '-c search_path=celeriac,public' })
    await client.connect()
    try {
      return (await client.query(text)).rows
    } finally {
      await client.end()
    }
  }

  /** Returns the command's output, and throws it if the command fails. */
  async command(args: readonly string[], env: Env = {}): Promise<string> {
    const { code, output } = await command(this.version, args, { ...this.env, ...env })
    if (code !== 0) throw new Error(`celeriac ${args.join(' ')}:\n${output}`)
    return output
  }

  async start(args: readonly string[], env: Env): Promise<Service> {
    const service = await Service.start(this.version, args, env)
    this.#services.push(service)
    return service
  }

  /** It replaces the scheduler that is running. */
  async startScheduler(env: Env = {}): Promise<void> {
    await this.#scheduler?.stop()
    const targets = { reports: { kind: 'task', task: 'echo', queue: `${prefix}reports` } }
    const settings = { ...this.env, CELERIAC_NOTIFY_TARGETS: JSON.stringify(targets), ...env }
    this.#scheduler = await this.start(['scheduler'], settings)
    this.api = new ApiClient(this.#scheduler.url, token)
  }

  startWorker(env: Env = {}): Promise<Service> {
    const settings = { ...this.env, CELERIAC_CONNECTION_WH: this.databaseUrl, ...env }
    return this.start(['worker', '--concurrency', '2'], settings)
  }

  async stopServices(signal?: NodeJS.Signals): Promise<void> {
    await Promise.all(this.#services.map((service) => service.stop(signal)))
  }

  describeServices(): string {
    return this.#services.map(({ label, output }) => `--- ${label}\n${output.slice(-3_000)}`).join('\n')
  }

  async close(): Promise<void> {
    await this.stopServices('SIGKILL')
    await Promise.all([this.#postgres?.destroy(), this.#redis?.kill()])
    rabbitmqctl('delete_vhost', this.virtualHost)
  }
}
