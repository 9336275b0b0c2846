import { join } from 'node:path'
import { Celeriac } from '@celeriac/tasks'
import { expect, onTestFailed } from 'vitest'
import { OwnPostgres } from '../support/own-postgres.ts'
import { OwnRabbitCluster } from '../support/own-rabbit-cluster.ts'
import { Platform } from '../support/platform.ts'
import { root } from '../support/processes.ts'
import { until } from '../support/until.ts'
import { patience, prepareWork } from './cluster-loads.ts'
import { readDocumentedCommands } from './documented-set-up.ts'
import { OpenLoad } from './open-load.ts'

const tasks = join(root, 'examples', 'plain-tasks', 'tasks.js')
export const virtualHost = 'celeriac'

export const print = (line: string) => process.stdout.write(`${line}\n`)

/** The whole platform under load on three nodes of RabbitMQ 4.2, set up as docs/operations/services.md#rabbitmq says. */
export class LoadedCluster {
  cluster: OwnRabbitCluster
  platform: Platform
  #postgres: OwnPostgres
  readonly #apps: Celeriac[] = []
  readonly #loads = new Map<string, OpenLoad>()

  /** The processes are spread over the first `usedNodes` nodes, and so are the leaders of the queues that they declare. */
  async start({ usedNodes }: { readonly usedNodes: number }): Promise<void> {
    this.#postgres = await OwnPostgres.start()
    this.cluster = await OwnRabbitCluster.start({ settings: ['net_ticktime = 10'] })
    for (const command of readDocumentedCommands()) await this.cluster.node(0).ctl(...command)
    const services = { amqpUrl: this.cluster.url(0, virtualHost), databaseUrl: this.#postgres.url }
    this.platform = await Platform.create('distributed', { services })
    const { databaseUrl, topology } = this.platform
    const [second, third] = [1 % usedNodes, 2 % usedNodes]
    await this.platform.startScheduler(this.#firstAt(0))
    await Promise.all([
      // With --cpus, operators that ask for resources are assigned through its private queue.
      this.startTaskWorker(
        second,
        databaseUrl,
        [topology.celeryQueue, 'local', 'predict'],
        ['--name', 'all@test', '--cpus', '2'],
      ),
      this.startTaskWorker(third, 'rpc://', [`${topology.prefix}rpc`], ['--name', 'rpc@test']),
    ])
    const kinds = await prepareWork(
      this.platform,
      this.#newApp(third, databaseUrl),
      this.#newApp(0, 'rpc://'),
    )
    for (const [name, work] of Object.entries(kinds)) this.#loads.set(name, new OpenLoad(work))
    await this.expectWorkToResume('the start')
  }

  async destroy(): Promise<void> {
    await this.stopLoads()
    await Promise.all(this.#apps.map((app) => app.stop()))
    await this.platform?.destroy()
    await Promise.all([this.cluster?.destroy(), this.#postgres?.destroy()])
  }

  /** The example takes any result backend from its variable for Redis. */
  startTaskWorker(node: number, backend: string, queues: readonly string[], args: readonly string[] = []) {
    const env = { ...this.#firstAt(node), CELERIAC_REDIS_URL: backend }
    return this.platform.startWorker(2, ['--import', tasks, '-Q', queues.join(','), ...args], env)
  }

  /** A node that has just started may not have caught up, and the next loss would then cost a queue its majority. */
  untilDispensable(node: number): Promise<void> {
    return until(async () => {
      const check = 'rabbit_quorum_queue:list_with_minimum_quorum() =:= [].'
      expect(await this.cluster.node(node).ctl('eval', check)).toContain('true')
    })
  }

  /** Waits until work of every kind that began after now has ended, and prints how long that took. */
  async expectWorkToResume(event: string): Promise<void> {
    const since = performance.now()
    const times = await Promise.all(
      [...this.#loads].map(async ([name, load]) => {
        const seconds = await load.resumedAfter(since).catch((cause: unknown) => {
          throw new Error(`${name} did not resume after ${event}`, { cause })
        })
        return `${name} ${seconds.toFixed(1)} s`
      }),
    )
    print(`${event}; work resumed (target 15 s): ${times.join(', ')}`)
  }

  /** A new scheduler, worker and caller each try this node first, and the worker declares a new queue. */
  async expectStartsWithout(node: number): Promise<void> {
    const queue = `${this.platform.topology.prefix}late${node}`
    const started = await Promise.all([
      this.platform.startScheduler(this.#firstAt(node)),
      this.startTaskWorker(node, 'rpc://', [queue]),
    ])
    const caller = this.#newApp(node, 'rpc://')
    const result = await caller.sendTask('tasks.add', [2, 3], {}, { queue, countdown: 1 })
    expect(await result.get(patience)).toBe(5)
    await Promise.all([caller.stop(), ...started.map((each) => each.stop())])
  }

  /** Resolves when all accepted work has ended. */
  async stopLoads(): Promise<void> {
    await Promise.all([...this.#loads.values()].map((load) => load.stop()))
  }

  /** `lossCount` is the number of calls of `expectStartsWithout`, whose queues must be on all nodes. */
  async expectNothingLost(lossCount: number): Promise<void> {
    await this.stopLoads()
    const loads = [...this.#loads]
    print(`ended well: ${loads.map(([name, { done }]) => `${name} ${done.length}`).join(', ')}`)
    expect(loads.flatMap(([name, { lost }]) => lost.map((error) => `${name}: ${error}`))).toEqual([])
    const queues = await this.listQueues('members', 'type', 'policy')
    // Without this policy a failover drops relayed calls, but only those in transit, so the loads may miss it.
    const relays = queues.filter((line) => line.includes('celeriac.relay.'))
    expect(relays).toEqual([expect.stringMatching(/\tquorum\tceleriac-relays$/)])
    const late = queues.filter((line) => /\.late\d/.test(line))
    expect(late.map((line) => line.match(/@localhost/g)?.length)).toEqual(Array(lossCount).fill(3))
  }

  async listQueues(...columns: readonly string[]): Promise<string[]> {
    return (await this.cluster.node(1).ctl('list_queues', '-p', virtualHost, 'name', ...columns)).split('\n')
  }

  printLogsOnFailure(): void {
    onTestFailed(() => {
      const { schedulers, workers } = this.platform
      for (const { output } of [...schedulers.map((each) => each.process), ...workers])
        print(output.replaceAll(/^.*"level":"info".*"run_id".*\n/gm, '').slice(-20_000))
    })
  }

  #firstAt(node: number) {
    return { CELERIAC_AMQP_URL: this.cluster.url(node, virtualHost), CELERIAC_LOG_LEVEL: 'info' }
  }

  #newApp(node: number, backend: string): Celeriac {
    const { prefix } = this.platform.topology
    const defaultQueue = `${prefix}${backend === 'rpc://' ? 'rpc' : 'celery'}`
    const app = new Celeriac({ broker: this.cluster.url(node, virtualHost), backend, prefix, defaultQueue })
    this.#apps.push(app)
    return app
  }
}
