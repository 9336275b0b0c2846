import { createMessageCodec, defined, type MessageCodec } from '@celeriac/celery'
import type { Broker, Clock } from '@celeriac/core'
import { silentLogger, systemClock, type Logger } from '@celeriac/runtime'
import { hostname } from 'node:os'
import { listAppQueues } from '../backlog/app-backlog.ts'
import type { DestinationsOptions } from '../destinations.ts'
import { CallerHistory } from '../history/caller-history.ts'
import { Outbox } from '../outbox/outbox.ts'
import type { ResultBackend } from '../result/result-backend.ts'
import { AppRevocations, revocationScope } from '../revocation/app-revocations.ts'
import type { TaskApp } from '../worker/plain/app/task-app.ts'
import { backendOf } from './app-backend.ts'
import { queueDeclaration, type CeleriacOptions } from './app-options.ts'
import { CallPublisher } from './call-publisher.ts'
import type { DeclaredTasks } from './declared-tasks.ts'
import { InProcessServer } from './in-process-server.ts'
import { OnFirstUse } from './on-first-use.ts'
import { outgoingMessages } from './outgoing-messages.ts'
import { ownConnection } from './own-connection.ts'
import { listServedQueues } from './served-queues.ts'
import type { Substitutes } from './test-seam.ts'

/** Everything through which an application reaches a server, so that a test can replace it as a whole. Connects on first use. */
export class Connections {
  readonly options: CeleriacOptions
  readonly substitutes: Substitutes | null
  readonly clock: Clock
  readonly logger: Logger
  readonly defaultQueue: string
  /** It may not be started. Its name, `replyTo` and abilities are known all the same. */
  readonly backend: ResultBackend
  readonly inProcess: InProcessServer | null
  readonly outbox: Outbox | null
  readonly revocations: AppRevocations
  readonly startedBackend = new OnFirstUse(() => this.#startBackend())
  readonly publisher = new OnFirstUse(() => this.#startPublisher())
  readonly encoding = new OnFirstUse(() => this.#loadEncoding())
  readonly #tasks: DeclaredTasks
  readonly #broker: Broker
  #hasConnected = false
  #history: CallerHistory | null = null

  constructor(options: CeleriacOptions, tasks: DeclaredTasks, substitutes: Substitutes | null = null) {
    const { broker, name = 'celeriac-app', logger = silentLogger(), clock = systemClock } = options
    const { prefix = '', outbox } = options
    this.options = options
    this.substitutes = substitutes
    this.clock = clock
    this.logger = logger
    this.defaultQueue = options.defaultQueue ?? `${prefix}celery`
    this.#tasks = tasks
    this.inProcess = broker === 'memory://' ? new InProcessServer(clock, options.logger) : null
    this.#broker = typeof broker === 'string' ? ownConnection(broker, name, logger, this.inProcess) : broker
    this.backend = backendOf(options, this.#broker, logger)
    this.revocations = new AppRevocations(this, (backend) =>
      backendOf({ ...options, backend }, this.#broker, logger),
    )
    this.outbox =
      outbox === undefined || substitutes !== null
        ? null
        : new Outbox(outbox, { ...this.#destinationOptions(), broker, name: `${name}-outbox` })
  }

  get isInUse(): boolean {
    return (
      this.#hasConnected ||
      this.publisher.isUsed ||
      this.startedBackend.isUsed ||
      this.outbox?.isUsed === true
    )
  }

  get declarations(): DestinationsOptions['declarations'] {
    return this.#destinationOptions().declarations
  }

  listQueues(): readonly string[] {
    return listAppQueues(this.options, this.defaultQueue, this.#tasks)
  }

  async connectBroker(): Promise<Broker> {
    if (typeof this.options.broker !== 'string') return this.#broker
    this.#hasConnected = true
    await this.#broker.start()
    return this.#broker
  }

  /** `beforeBroker` ends whatever else uses the broker. A later use connects again. */
  async stop(beforeBroker: () => Promise<void>): Promise<void> {
    const [backend, hasConnected] = [this.startedBackend.take(), this.#hasConnected]
    void this.publisher.take()
    this.#hasConnected = false
    await Promise.all([this.#history?.stop(), this.outbox?.stop(), this.revocations.stop()])
    await backend?.then(
      (started) => started.stop(),
      () => undefined,
    )
    await beforeBroker()
    if (hasConnected) await this.#broker.stop()
  }

  /** The part of a worker's application that follows from the options. */
  async describeForWorker(): Promise<Omit<TaskApp, 'tasks'>> {
    const { controlCommands = {}, resultExtended = false, inheritPriority = false, broker } = this.options
    // Only this process can run the calls of the memory broker.
    const { waitForNewerWorker = this.inProcess === null ? undefined : 0 } = this.options
    const { prefix, declarations, delayQueueType } = this.#destinationOptions()
    return {
      ...(typeof broker === 'string' ? { broker: { url: broker, prefix } } : {}),
      ...(this.outbox === null ? {} : { outbox: this.outbox }),
      ...(await this.encoding.get()),
      ...(waitForNewerWorker === undefined ? {} : { waitForNewerWorkerMs: waitForNewerWorker * 1_000 }),
      backend: this.backend,
      revocations: {
        scope: revocationScope(this.options),
        createOwnBackend: this.revocations.createOwnBackend,
      },
      historySettings: { history: this.options.history, taskDefaults: this.options.taskDefaults },
      schedules: {
        scope: `${prefix}:${this.defaultQueue}`,
        isAlone: this.substitutes !== null,
        watchTasks: (onTask) => this.#tasks.watch(onTask),
      },
      listQueues: () => this.listQueues(),
      listServedQueues: () => listServedQueues(this.options, this.defaultQueue, this.#tasks),
      queueDeclarations: declarations,
      delayQueueType,
      controlCommands: new Map(Object.entries(controlCommands)),
      resultExtended,
      inheritPriority,
      conf: {
        task_default_queue: this.defaultQueue,
        task_serializer: this.options.serializer ?? 'json',
        result_backend: this.backend.name,
        result_extended: resultExtended,
        task_inherit_parent_priority: inheritPriority,
      },
    }
  }

  #destinationOptions(): Omit<DestinationsOptions, 'broker'> & { readonly logger: Logger } {
    const { prefix = '', delayQueueType = 'quorum', queues = [] } = this.options
    const declarations = new Map(queues.map((queue) => [queue.name, queueDeclaration(queue)]))
    return { clock: this.clock, logger: this.logger, prefix, delayQueueType, declarations }
  }

  async #loadEncoding(): Promise<{ readonly codec: MessageCodec; readonly messageOf: TaskApp['messageOf'] }> {
    const { serializer, accept, signingKeys, signing, limits, nonFinite } = this.options
    const codec = await createMessageCodec({
      accept: accept ?? [...new Set(['json', serializer ?? 'json'])],
      ...defined({ signingKeys, signing, limits, nonFinite }),
    })
    const messageOf = outgoingMessages({
      app: this.options,
      tasks: this.#tasks,
      codec,
      defaultQueue: this.defaultQueue,
      origin: `gen${process.pid}@${hostname()}`,
      clock: this.clock,
    })
    return { codec, messageOf }
  }

  async #startPublisher(): Promise<CallPublisher> {
    const { publishTimeout = 10, prefix = '', delayQueueType = 'quorum', queues = [] } = this.options
    const { messageOf, codec } = await this.encoding.get()
    // The relay also picks up what an earlier process has left.
    this.outbox?.start()
    const backend = await this.startedBackend.get()
    const broker = await this.connectBroker()
    const sender = { broker, prefix, clock: this.clock, logger: this.logger }
    return new CallPublisher({
      broker,
      history: (this.#history = new CallerHistory({ ...sender, backend, codec }, this.options, this.#tasks)),
      backend,
      messageOf,
      queues,
      clock: this.clock,
      publishTimeoutMs: publishTimeout * 1_000,
      prefix,
      delayQueueType,
      tracksPending: this.options.trackPending ?? backend.name === 'postgres',
      isExtended: this.options.resultExtended === true,
    })
  }

  async #startBackend(): Promise<ResultBackend> {
    if (this.backend.name === 'rpc') await this.connectBroker()
    await this.backend.start()
    return this.backend
  }
}
