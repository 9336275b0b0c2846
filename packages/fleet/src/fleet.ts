import { isRedisUrl, type Topology } from '@celeriac/broker'
import type { BrokerRole, BrokerView } from '@celeriac/contracts'
import type { Broker, Clock, QueueUses, Store, TaskHistoryStore } from '@celeriac/core'
import { WorkerRegistry, type WorkerInfo } from '@celeriac/engine'
import { ControlClient } from '@celeriac/queue'
import { CachedReading, Loop, type Logger, type Service } from '@celeriac/runtime'
import { directControlOptions, hasControlQueues } from './direct-control.ts'
import { ParkedQueue } from './parked-queue.ts'
import { QueueProbe } from './queue-probe.ts'
import { WorkerSurvey, type Heartbeats } from './worker-survey.ts'

export interface FleetDeps {
  readonly name: string
  readonly store: Store
  readonly history: TaskHistoryStore | null
  readonly broker: Broker
  /** The same as `broker`, unless there is a `taskBrokerUrl`. */
  readonly taskBroker: Broker
  readonly taskBrokerUrl?: string | null
  readonly topology: Topology
  /** Workers compare the times in commands with their own clocks, so this must be the wall clock. */
  readonly clock: Clock
  readonly logger: Logger
  /** The workers on the engine's broker. */
  readonly workers: Heartbeats
  readonly engine: {
    readonly servedPartitions: readonly number[]
    ownerOf(partition: number): string | null
  }
}

/** One broker with its workers and queues. */
export interface Site {
  readonly role: BrokerRole
  readonly kind: BrokerView['kind']
  readonly broker: Broker
  readonly control: ControlClient
  /** Never broadcasts a command that has a destination. It is absent on Redis, which can only broadcast. */
  readonly direct: ControlClient | undefined
  readonly survey: WorkerSurvey
  readonly queues: QueueProbe
  readonly parked: ParkedQueue
}

const retryMs = 5_000
/** A worker whose clock is ahead by up to this much still takes a command for current. */
const clockSkewS = 30

/** Holds what the routes of workers, queues and parked messages share. It asks brokers only while somebody looks. */
export class Fleet implements Service {
  readonly name = 'fleet'
  readonly deps: FleetDeps
  /** The engine's broker comes first. The last one carries plain tasks. */
  readonly sites: readonly Site[]
  readonly taskSite: Site
  /** Null while the database is unreachable. */
  readonly queueUses: CachedReading<QueueUses>
  readonly #taskWorkers: WorkerRegistry | null = null
  readonly #loop = new Loop()

  constructor(deps: FleetDeps) {
    const { store, broker, taskBroker, taskBrokerUrl = null, clock, logger } = deps
    this.deps = deps
    const sites = [createSite('engine', broker.isDurable ? 'rabbitmq' : 'memory', deps.workers, deps)]
    if (taskBrokerUrl !== null) {
      // It has a queue name of its own, in case both URLs lead to the same virtual host.
      this.#taskWorkers = new WorkerRegistry({ ...deps, broker: taskBroker, name: `${deps.name}-tasks` })
      sites.push(
        createSite('tasks', isRedisUrl(taskBrokerUrl) ? 'redis' : 'rabbitmq', this.#taskWorkers, deps),
      )
    }
    this.sites = sites
    this.taskSite = sites.at(-1) as Site
    const read = (): Promise<QueueUses> =>
      store.listQueueUses().catch((err: unknown) => {
        logger.warn({ err }, 'the queues of DAGs, schedules and calls cannot be read')
        throw err
      })
    this.queueUses = new CachedReading({ read, clock, freshMs: 3_000, waitMs: 3_000, staleMs: 120_000 })
  }

  get reachableSites(): Site[] {
    return this.sites.filter(isReachable)
  }

  get brokers(): BrokerView[] {
    return this.sites.map((site) => ({ broker: site.role, kind: site.kind, reachable: isReachable(site) }))
  }

  /** Finds a worker by its name. A live one takes precedence over one that fell silent. */
  async findWorker(name: string, role?: BrokerRole): Promise<{ site: Site; worker: WorkerInfo } | null> {
    const sites = this.sites.filter((site) => role === undefined || site.role === role)
    const known = await Promise.all(
      sites.map(async (site) => (await site.survey.list()).map((worker) => ({ site, worker }))),
    )
    const named = known.flat().filter(({ worker }) => worker.name === name)
    return named.find(({ worker }) => worker.alive) ?? named[0] ?? null
  }

  /** Never fails: runs do not need the task broker. */
  async start(): Promise<void> {
    const { taskBroker, clock, logger } = this.deps
    const registry = this.#taskWorkers
    if (registry === null) return
    const listen = async (): Promise<void> => {
      await registry.start()
      void this.#loop.stop()
    }
    this.#loop.start(clock, 0, async () => {
      if (taskBroker.state === 'open')
        await listen().catch((err: unknown) => logger.warn({ err }, 'task workers cannot be heard; retrying'))
      return retryMs
    })
  }

  async stop(): Promise<void> {
    // A pass may wait for the broker, which is stopped after this service.
    void this.#loop.stop()
    await Promise.all(
      this.reachableSites.flatMap(({ control, direct = control }) => [control.stop(), direct.stop()]),
    )
  }
}

/** A blocked RabbitMQ still reports its queues, and that is when they matter most. */
const isReachable = ({ broker }: Site): boolean => broker.state === 'open' || broker.state === 'blocked'

function createSite(role: BrokerRole, kind: Site['kind'], heartbeats: Heartbeats, deps: FleetDeps): Site {
  const { topology, clock, logger } = deps
  const broker = role === 'engine' ? deps.broker : deps.taskBroker
  const createClient = (whenUnreached: 'broadcast' | 'skip'): ControlClient =>
    new ControlClient({
      ...directControlOptions({ ...deps, broker }, whenUnreached),
      expiryMarginS: clockSkewS,
    })
  const control = createClient('broadcast')
  const direct = hasControlQueues(broker) ? createClient('skip') : undefined
  return {
    role,
    kind,
    broker,
    control,
    direct,
    survey: new WorkerSurvey({ broker, control, direct, heartbeats, clock, logger }),
    queues: new QueueProbe(broker, clock),
    parked: new ParkedQueue(broker, topology, clock),
  }
}
