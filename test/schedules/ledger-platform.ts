/** A real scheduler, worker, broker and PostgreSQL, on which the test sets the time that schedules see. */
import { artifactLayout, artifactRootUrl } from '@celeriac/artifacts'
import { createAmqpBroker } from '@celeriac/broker'
import type { Store } from '@celeriac/core'
import {
  builtinAlgorithmsDir,
  createMetrics,
  createSteadyClock,
  loadAlgorithms,
  silentLogger,
} from '@celeriac/runtime'
import { startScheduler } from '@celeriac/scheduler'
import { createPgStores } from '@celeriac/store'
import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { keepAll } from '../../apps/scheduler/test/housekeeping/keep-all.ts'
import { ApiClient } from '../support/api-client.ts'
import { Platform } from '../support/platform.ts'
import { createPostgresDatabase, type UserDatabase } from '../support/user-databases.ts'

const pollMs = 20

export class LedgerPlatform {
  /** The time that schedules see. It must stay in the past, where the database regards every due time as come. */
  now = 0
  /** How many of the next calls of `/before` and `/after` fail. A load calls them around its write. */
  readonly failures = new Map<string, number>()
  /** The calls are answered once this has settled, which makes a run slow. */
  gate: Promise<void> = Promise.resolve()
  api!: ApiClient
  warehouse!: UserDatabase
  readonly #closing: (() => unknown)[] = []

  async start(): Promise<void> {
    this.warehouse = await createPostgresDatabase('ledger')
    this.#closing.unshift(() => this.warehouse.drop())
    const platform = await Platform.create('distributed')
    this.#closing.unshift(() => platform.destroy())
    await this.#startScheduler(platform)
    await platform.startWorker(2, [], {
      CELERIAC_CONNECTION_WAREHOUSE: this.warehouse.url,
      CELERIAC_CONNECTION_GATE: JSON.stringify({ url: await this.#startGate() }),
    })
  }

  async stop(): Promise<void> {
    for (const close of this.#closing) await close()
  }

  async #startGate(): Promise<string> {
    const server = createServer(({ url = '' }, response) => {
      const left = this.failures.get(url) ?? 0
      this.failures.set(url, Math.max(0, left - 1))
      void this.gate.then(() => response.writeHead(left > 0 ? 503 : 204).end())
    })
    await once(server.listen(0, '127.0.0.1'), 'listening')
    this.#closing.unshift(() => server.close().closeAllConnections())
    return `http://127.0.0.1:${(server.address() as AddressInfo).port}`
  }

  async #startScheduler({ databaseUrl, amqpUrl, topology, dataDir }: Platform): Promise<void> {
    const logger = silentLogger()
    const { store, attentionStore } = createPgStores({ url: databaseUrl })
    const broker = createAmqpBroker({ url: amqpUrl, topology, name: 'scheduler', logger })
    for (const service of [store, broker]) {
      await service.start()
      this.#closing.unshift(() => service.stop())
    }
    const scheduler = await startScheduler({
      store: this.#withClock(store),
      attentionStore,
      broker,
      topology,
      algorithms: await loadAlgorithms([builtinAlgorithmsDir()]),
      artifacts: artifactLayout(artifactRootUrl({ artifactUrl: null, dataDir })),
      logger,
      clock: createSteadyClock(),
      retention: keepAll,
      metrics: createMetrics({ processMetrics: false }),
      http: { host: '127.0.0.1', port: 0 },
      limits: { maxOpenRuns: null, maxOpenRunsPerDag: null, maxActiveRuns: null },
      minFreeBytes: 0,
      token: 'the-token-of-the-ledger',
      isRegistrationOpen: false,
      registeredRole: 'viewer',
      isArticlesJsonDouble: false,
      corsOrigins: [],
      isBehindProxy: false,
      version: '0.0.0-test',
    })
    this.#closing.unshift(() => scheduler.stop())
    this.api = new ApiClient(scheduler.url, 'the-token-of-the-ledger')
  }

  /** These two methods are the only ones from which schedules learn the time. */
  #withClock(store: Store): Store {
    return {
      ...store,
      readClock: async () => this.now,
      listDueSchedules: async (query) => {
        const { now } = this
        const { schedules } = await store.listDueSchedules(query)
        const due = schedules.filter(({ nextDueAt }) => nextDueAt !== null && nextDueAt <= now)
        return { now, schedules: due, nextDueAt: now + pollMs }
      },
    }
  }
}
