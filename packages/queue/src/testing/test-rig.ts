import { buildTopology, isRedisUrl, parseRedisUrl } from '@celeriac/broker'
import { createMessageCodec, defined, readTask, ResultTimeoutError, serializerNames } from '@celeriac/celery'
import { AppError, type LineEntry, type OutgoingMessage } from '@celeriac/core'
import { createMetrics, silentLogger, type Logger } from '@celeriac/runtime'
import { queueDeclaration, type CeleriacOptions } from '../app/app-options.ts'
import type { Celeriac } from '../app/celeriac.ts'
import { declareWorkerTopology } from '../app/embedded-worker.ts'
import type { EmbeddedWorker } from '../app/embedded-worker-options.ts'
import { testSeam, type Substitutes } from '../app/test-seam.ts'
import { Destinations } from '../destinations.ts'
import type { CallNote } from '../limits/call-note.ts'
import { MemoryLimitStore } from '../limits/memory-limit-store.ts'
import { decodeMessage } from '../limits/stored-call.ts'
import { MemoryResults } from '../result/memory/memory-results.ts'
import type { PlainWorker } from '../worker/plain/plain-worker.ts'
import type { RegisteredTask, TaskRegistry } from '../worker/plain/app/registered-task.ts'
import { createWorkerNode, Worker } from '../worker/worker.ts'
import type { WorkerOptions } from '../worker/worker-options.ts'
import { AttemptLog } from './attempt-log.ts'
import { Driver, list } from './driver.ts'
import { TestBackend } from './test-backend.ts'
import { TestBroker, type HeldCall } from './test-broker.ts'
import { TestClock } from './test-clock.ts'

export interface TestQueueOptions {
  /** Where the test clock starts. @default the real time */
  readonly now?: Date
  /** Tasks at a time. @default 10 */
  readonly concurrency?: number
  /** One `drain` or `advance` gives up after this many runs of handlers. @default 1,000 */
  readonly maxAttempts?: number
  /** Real seconds to wait for a running handler. @default 4 */
  readonly timeout?: number
  /** Run the middleware's `onWorkerStart` and `onWorkerStop`. @default true */
  readonly hooks?: boolean
  /** Fire the tasks' schedules as the clock moves. @default true */
  readonly schedules?: boolean
  /** @default the application's */
  readonly logger?: Logger
}

/** The parts that stand in for an application's servers and workers. */
export interface TestRig {
  readonly clock: TestClock
  readonly broker: TestBroker
  readonly log: AttemptLog
  readonly driver: Driver
  readonly worker: PlainWorker
  readonly declared: TaskRegistry
  readonly stubs: Map<string, RegisteredTask>
  /** The calls that wait for a limit. */
  listLimited(): readonly HeldCall[]
  stop(): Promise<void>
}

/** Disconnects the application and rebuilds its connections from these options. */
export async function reconfigure(
  app: Celeriac,
  options: CeleriacOptions,
  substitutes: Substitutes | null,
): Promise<void> {
  // A call that is made while the application stops would connect it again.
  do await app.stop()
  while (app[testSeam]().isInUse)
  app[testSeam]().reconfigure(options, substitutes)
}

/** Moves the application from the servers of `original` to memory, and starts a worker for it. */
export async function startRig(
  app: Celeriac,
  original: CeleriacOptions,
  options: TestQueueOptions,
): Promise<TestRig> {
  const { now = new Date(), concurrency = 10, maxAttempts = 1_000, timeout = 4, hooks = true } = options
  const { prefix = '', queues = [], broker: real, signingKeys, signing, limits, nonFinite } = original
  const prioritySteps =
    typeof real === 'string' && isRedisUrl(real) ? parseRedisUrl(real).transport.prioritySteps : null
  const canKeepOrder =
    typeof real === 'string' ? prioritySteps !== null || real === 'memory://' : real.canKeepOrder === true
  const { logger = original.logger ?? silentLogger() } = options
  const clock = new TestClock(now.getTime())
  const log = new AttemptLog(clock)
  const topology = { ...buildTopology({ prefix }), exchanges: [], queues: [], bindings: [] }
  const accept = [...serializerNames]
  const codec = await createMessageCodec({ accept, ...defined({ signingKeys, signing, limits, nonFinite }) })
  const broker = new TestBroker({
    topology,
    clock,
    codec,
    prioritySteps,
    canKeepOrder,
    onCall: (held) => log.noteCall(held),
  })
  const { connection } = broker
  await connection.start()
  await declareWorkerTopology(connection, topology)

  const limitStore = new MemoryLimitStore({ clock })
  const listLimited = (): readonly HeldCall[] =>
    limitStore
      .listWaiting()
      .filter(({ id }) => !isParked(id))
      // Such a call only holds the place of its retry, which is at the broker.
      .filter(({ note }) => (JSON.parse(note) as CallNote).awayUntil === undefined)
      .map(({ message: text, queue, dueAt }) => {
        const message = decodeMessage(text)
        const call = readTask(message, codec.decodeBody(message))
        return { call, queues: [queue], dueAt: Math.max(dueAt, clock.now()) }
      })
  const results = new MemoryResults()
  const createBackend = (): TestBackend =>
    new TestBackend({
      results,
      clock,
      // A chord must not pass its test and then fail in production.
      hasChords: original.backend !== 'rpc://',
      onStored(meta) {
        driver.stores += 1
        log.noteStored(meta)
      },
      onWait: (missing) => awaitResults(missing, driver, broker),
    })
  const declarations = new Map(queues.map((queue) => [queue.name, queueDeclaration(queue)]))
  const destinations = new Destinations({
    broker: connection,
    clock,
    prefix,
    declarations,
    delayQueueType: 'classic',
  })
  const storesNothing = original.backend === 'disabled://'
  await reconfigure(
    app,
    {
      // No newer worker can come.
      waitForNewerWorker: 0,
      ...original,
      broker: connection,
      backend: storesNothing ? 'disabled://' : createBackend(),
      limitStore,
      clock,
      logger,
    },
    {
      writeOutbox: (tx, messages) => writeOutbox(tx, messages, broker, destinations),
      startWorker: async () => createIdleHandle(worker, workerOptions),
    },
  )

  const { hooks: appHooks, ...taskApp } = await app.forWorker()
  if (options.schedules === false) delete taskApp.schedules
  const journal = taskApp.limits?.journal.inMemory ?? null
  const isParked = (id: string): boolean =>
    journal?.listWaits().some(({ message }) => (JSON.parse(message) as LineEntry).id === id) === true
  const stubs = new Map<string, RegisteredTask>()
  const tasks: TaskRegistry = {
    find: (name) => stubs.get(name) ?? taskApp.tasks.find(name),
    names: () => [...new Set([...stubs.keys(), ...taskApp.tasks.names()])].toSorted(),
    watch: (onTask) => taskApp.tasks.watch?.(onTask) ?? (() => {}),
  }
  // The worker has its own backend, so that the code under test may call `app.stop()`.
  const own = { tasks, ...(storesNothing ? {} : { backend: createBackend() }) }
  const workerOptions = {
    broker: connection,
    topology,
    concurrency,
    nodeName: 'test@localhost',
    logger,
    clock,
    metrics: createMetrics({ processMetrics: false }),
    sendsHeartbeats: false,
    plain: {
      app: { ...taskApp, ...own, ...defined({ hooks: hooks ? appHooks : undefined }) },
      queues: [],
      pools: [log],
      prefetchMultiplier: 1_000,
    },
  } satisfies WorkerOptions
  const worker = new Worker(createWorkerNode(workerOptions), workerOptions, [])
  const plain = worker.plain as PlainWorker
  // Its timer would move the test's clock for as long as a handler waits.
  plain.overdue.stop()
  const driver: Driver = new Driver({
    clock,
    broker,
    log,
    worker: plain,
    journal,
    firesSchedules: options.schedules !== false,
    maxAttempts,
    timeoutMs: timeout * 1_000,
  })
  const stop = async (): Promise<void> => {
    await driver.stop(worker.abort())
    await app.stop()
    await connection.stop()
  }
  await worker.start().catch(async (error: unknown) => {
    await stop()
    throw error
  })
  return { clock, broker, log, driver, worker: plain, declared: taskApp.tasks, stubs, listLimited, stop }
}

/** A handler simply waits. Anyone else runs the queue until the results are there, or nothing else would. */
async function awaitResults(missing: ReadonlySet<string>, driver: Driver, broker: TestBroker): Promise<void> {
  if (driver.noteWait(() => missing.size > 0)) return
  await driver.drive(() => ({ isReached: () => missing.size === 0 }))
  if (missing.size === 0) return
  const left = broker.held.map(({ call }) => call.task)
  const hint = left.length === 0 ? '' : `; ${list(left)} has no handler and needs stub()`
  throw new ResultTimeoutError(`the test queue is drained, and a task has no result${hint}`)
}

async function writeOutbox(
  tx: unknown,
  messages: readonly OutgoingMessage[],
  broker: TestBroker,
  destinations: Destinations,
): Promise<void> {
  for (const given of messages) {
    const message = await destinations.prepareMessage(given)
    await destinations.createQueuesFor(message)
    const [outcome] = await broker.publish([message], tx)
    if (outcome !== 'confirmed')
      throw new AppError('BROKER_UNROUTABLE', 'the call could not be routed to any queue')
  }
}

/** Answers `app.worker()` in the code under test. A second worker would run tasks behind the test's back. */
function createIdleHandle(
  worker: Worker,
  { metrics }: Required<Pick<WorkerOptions, 'metrics'>>,
): EmbeddedWorker {
  let isReady = true
  let onStopped = (): void => {}
  const stop = async (): Promise<void> => {
    isReady = false
    onStopped()
  }
  return {
    name: worker.nodeName,
    get isReady() {
      return isReady
    },
    stopped: new Promise((resolve) => (onStopped = resolve)),
    counts: () => worker.counts(),
    metrics: () => metrics.expose(),
    stop,
    abort: stop,
  }
}
