import {
  checkedNode,
  createMessageCodec,
  defined,
  hasNone,
  planApply,
  planNode,
  type CanvasPlan,
  type ResultTuple,
  type SignatureOptions,
  type TaskObject,
  type TaskValue,
  innerNodes,
  nodeFromDict,
  type CanvasStep,
  type Node,
  type TaskNode,
} from '@celeriac/celery'
import { AppError, type Broker, type Clock } from '@celeriac/core'
import { newId, silentLogger, systemClock } from '@celeriac/runtime'
import { hostname } from 'node:os'
import { signature, Signature, signatureFromDict } from '../canvas/signature.ts'
import { ControlClient } from '../control/control-client.ts'
import { receiveEvents, type EventReceiver, type EventReceiverOptions } from '../events/event-receiver.ts'
import type { ResultBackend } from '../result/result-backend.ts'
import { isSharedBackend, recordRevocations } from '../result/revocation-records.ts'
import { currentHandler } from '../worker/plain/current-task.ts'
import { dictOf, type SignatureLike, type TaskContext } from '../worker/plain/task-context.ts'
import type { TaskApp } from '../worker/plain/task-app.ts'
import { checkOptions, checkTaskOptions, type CeleriacOptions, queueDeclaration } from './app-options.ts'
import type { AnyResult, ResultAccess, RevokeOptions } from './any-result.ts'
import { AsyncResult } from './async-result.ts'
import { OnFirstUse } from './on-first-use.ts'
import { ownConnection } from './own-connection.ts'
import { backendOf } from './app-backend.ts'
import { signatureOptionsOf, type ApplyOptions, type CallOptions } from './call-options.ts'
import { CallPublisher } from './call-publisher.ts'
import { DeclaredTasks } from './declared-tasks.ts'
import { EmbeddedWorkers, type EmbeddedWorker, type EmbeddedWorkerOptions } from './embedded-workers.ts'
import { GroupResult, resultOfTuple } from './group-result.ts'
import { outgoingMessages } from './outgoing-messages.ts'
import type { TaskSchema } from './parameters.ts'
import { Task } from './task.ts'
import { testSeam, type Substitutes, type TestSeam } from './test-seam.ts'
import { TaskDeclaration, type TaskDeclarationOptions, type TaskHandler } from './task-declaration.ts'

type Callable = Signature<never, unknown> | SignatureLike

/**
 * A Celery application declares tasks, calls its own and any other by name, composes them, and asks for results. It
 * connects on first use, and `stop` disconnects. Calls that are made inside one of its handlers are children of that task.
 */
export class Celeriac {
  readonly control: ControlClient
  #options!: CeleriacOptions
  #substitutes: Substitutes | null = null
  readonly #workers = new EmbeddedWorkers()
  readonly #tasks = new DeclaredTasks()
  #broker!: Broker
  #backend!: ResultBackend
  readonly #access: ResultAccess
  readonly #publisher = new OnFirstUse(() => this.#startPublisher())
  readonly #startedBackend = new OnFirstUse(() => this.#startBackend())
  #clock!: Clock
  #hasConnected = false
  #isServed = false

  /** Connects to nothing. @throws AppError CONFIG_INVALID; its details list every problem */
  constructor(options: CeleriacOptions) {
    checkOptions(options)
    const { prefix = '', logger = silentLogger(), clock = systemClock } = options
    this.#configure(options)
    this.control = new ControlClient({
      broker: () => this.#connected(),
      prefix,
      clock,
      logger,
      serializer: controlSerializer(options),
    })
    this.#access = {
      backend: () => this.#startedBackend.get(),
      revoke: (taskIds, revoke) => this.#revoke(taskIds, revoke),
      resultOf: (tuple) => this.resultFrom(tuple),
    }
  }

  /**
   * Declares a task. `schema` says what it takes: `z.tuple([...])` by position, `z.object({...})` by name; the handler gets
   * what the schema gives, and the context.
   * @throws AppError CONFIG_INVALID
   */
  task<const Schema extends TaskSchema, Result>(
    name: string,
    schema: Schema,
    handler: TaskHandler<Schema, Result>,
    options: TaskDeclarationOptions = {},
  ): Task<Schema, Awaited<Result>> {
    checkTaskOptions(name, options)
    const declared = { ...this.#options.taskDefaults, ...options }
    const declaration = new TaskDeclaration<Schema, Awaited<Result>>(
      name,
      schema,
      handler as TaskHandler<Schema, Awaited<Result>>,
      declared,
    )
    this.#tasks.add(declaration as unknown as TaskDeclaration)
    return new Task(declaration, { call: (each, call) => this.#apply(each, call) as Promise<AsyncResult> })
  }

  /** Lists the names of the declared tasks in alphabetical order. */
  get taskNames(): readonly string[] {
    return this.#tasks.names()
  }

  /** Calls a task by its name, wherever it is declared. Resolves when the broker has the call. */
  async sendTask<Result = unknown>(
    name: string,
    args: readonly TaskValue[] = [],
    kwargs: TaskObject = {},
    options: CallOptions = {},
  ): Promise<AsyncResult<Result>> {
    return (await this.#apply(
      signature(name, args, kwargs),
      signatureOptionsOf(options),
    )) as AsyncResult<Result>
  }

  /** Describes a call by name that is not made yet. */
  signature<Args extends readonly unknown[] = readonly unknown[], Result = unknown>(
    name: string,
    { args = [], kwargs = {}, ...options }: ApplyOptions = {},
  ): Signature<Args, Result> {
    return signature(name, args, kwargs, signatureOptionsOf(options))
  }

  /**
   * Calls a signature: a task, a chain, a group or a chord, nested as they are. A group gives a GroupResult, all others an
   * AsyncResult.
   * @throws AppError TASK_CANVAS_INVALID, CONFIG_RESULT_BACKEND, and as `applyAsync` of a task
   */
  async apply<Result>(
    call: Signature<never, Result> | SignatureLike,
    { args = [], kwargs = {}, ...options }: ApplyOptions = {},
  ): Promise<AnyResult<Result>> {
    const given = args.length === 0 && hasNone(kwargs) ? call : withArguments(call, args, kwargs)
    return (await this.#apply(given, signatureOptionsOf(options))) as AnyResult<Result>
  }

  /**
   * Calls many signatures, all messages together: far faster than one after the other. When it rejects, the calls whose ids
   * are not in the details of the error were made.
   */
  async applyMany<Result>(
    calls: readonly (Signature<never, Result> | SignatureLike)[],
  ): Promise<readonly AnyResult<Result>[]> {
    if (this.#ownContext() !== null) return Promise.all(calls.map((call) => this.apply(call)))
    const publisher = await this.#publisher.get()
    const plans = calls.map((call) => this.#plan(call, {}))
    await publisher.run(plans.flatMap(({ steps }) => steps))
    return plans.map(
      ({ result, steps }) =>
        this.#resultOf(result, ignoredResults(steps, this.#isIgnored)) as AnyResult<Result>,
    )
  }

  /** Gives the result of the task with this id, without asking the backend. */
  result<Result = unknown>(taskId: string): AsyncResult<Result> {
    return new AsyncResult(taskId, this.#access)
  }

  /** Restores a result from its JSON, with the steps before it. */
  resultFrom<Result = unknown>(tuple: ResultTuple): AnyResult<Result> {
    return resultOfTuple(tuple, this.#access) as AnyResult<Result>
  }

  /** Restores a saved group, or gives null when there is none of this id. @throws AppError CONFIG_RESULT_BACKEND */
  async restoreGroup<Result = unknown>(groupId: string): Promise<GroupResult<Result> | null> {
    const tuple = await (await this.#startedBackend.get()).findGroup(groupId)
    const result = tuple === null ? null : this.resultFrom<Result>(tuple)
    return result instanceof GroupResult ? result : null
  }

  /** Listens to the events of workers and tasks until it is stopped. */
  async events(options: Omit<EventReceiverOptions, 'broker' | 'prefix'>): Promise<EventReceiver> {
    return receiveEvents({ ...options, broker: await this.#connected(), prefix: this.#options.prefix ?? '' })
  }

  /** Drops the messages that wait in queues (default: the default queue) and tells how many. */
  async purge(queues: readonly string[] = [this.#defaultQueue]): Promise<number> {
    const broker = await this.#connected()
    const counts = await Promise.all(queues.map((queue) => broker.purge(queue)))
    return counts.reduce((sum, count) => sum + count, 0)
  }

  /** Connects, if that was not done yet. @throws AppError BROKER_UNAVAILABLE, STORE_UNAVAILABLE, CONFIG_INVALID */
  async start(): Promise<void> {
    await this.#publisher.get()
  }

  /**
   * Starts a worker in this process, and resolves when it consumes its queues.
   * @throws AppError CONFIG_INVALID, BROKER_UNAVAILABLE, STORE_UNAVAILABLE, EXECUTOR_UNAVAILABLE
   */
  worker(options: EmbeddedWorkerOptions = {}): Promise<EmbeddedWorker> {
    return this.#substitutes?.startWorker() ?? this.#workers.start(this, this.#options, options)
  }

  /** Stops its workers and disconnects; whatever waits for results ends without one. Idempotent; a later call connects again. */
  async stop(): Promise<void> {
    if (this.#workers.isUsed) await this.#workers.stop()
    const [backend, hasConnected] = [this.#startedBackend.take(), this.#hasConnected]
    void this.#publisher.take()
    this.#hasConnected = false
    await backend?.then(
      (started) => started.stop(),
      () => undefined,
    )
    await this.control.stop()
    if (hasConnected) await this.#broker.stop()
  }

  /** Gives what a worker needs to run the tasks. The worker starts and stops the backend. */
  async forWorker(): Promise<TaskApp> {
    const { controlCommands = {}, resultExtended = false, inheritPriority = false } = this.#options
    const { delayQueueType = 'quorum', queues = [] } = this.#options
    const { broker, prefix = '' } = this.#options
    const codec = await this.#codec()
    this.#isServed = true
    return {
      ...(typeof broker === 'string' ? { broker: { url: broker, prefix } } : {}),
      tasks: this.#tasks,
      backend: this.#backend,
      codec,
      messageOf: this.#messages(codec),
      queueDeclarations: new Map(queues.map((queue) => [queue.name, queueDeclaration(queue)])),
      delayQueueType,
      controlCommands: new Map(Object.entries(controlCommands)),
      resultExtended,
      inheritPriority,
      conf: {
        task_default_queue: this.#defaultQueue,
        task_serializer: this.#options.serializer ?? 'json',
        result_backend: this.#backend.name,
        result_extended: resultExtended,
        task_inherit_parent_priority: inheritPriority,
      },
    }
  }

  /** @internal */
  [testSeam](): TestSeam {
    return {
      options: this.#options,
      isInUse:
        this.#hasConnected || this.#publisher.isUsed || this.#startedBackend.isUsed || this.#workers.isUsed,
      reconfigure: (options, substitutes) => {
        this.#configure(options)
        this.#substitutes = substitutes
      },
    }
  }

  /** Builds everything that reaches a server, so that a test can replace all of it. Connects to nothing. */
  #configure(options: CeleriacOptions): void {
    const { broker, name = 'celeriac-app', logger = silentLogger(), clock = systemClock } = options
    this.#options = options
    this.#clock = clock
    this.#broker = typeof broker === 'string' ? ownConnection(broker, name, logger) : broker
    this.#backend = backendOf(options, this.#broker, logger)
  }

  get #defaultQueue(): string {
    return this.#options.defaultQueue ?? `${this.#options.prefix ?? ''}celery`
  }

  /** The context of the running handler if it belongs to this application. Any other application uses its own broker. */
  #ownContext(): TaskContext | null {
    const handler = currentHandler()
    if (handler === undefined || handler.isDetached === true || !this.#isServed) return null
    const { task, context } = handler
    // Built-in tasks such as `celery.map` run this application's handlers.
    return this.#tasks.find(task.name) === task || task.name.startsWith('celery.') ? context : null
  }

  async #revoke(taskIds: readonly string[], options: RevokeOptions): Promise<void> {
    await this.control.revoke(taskIds, options)
    if (!isSharedBackend(this.#backend)) return
    try {
      await recordRevocations(await this.#startedBackend.get(), taskIds, this.#clock.now())
    } catch (err) {
      this.#options.logger?.warn({ err }, 'a revocation was not stored; only running workers know of it')
    }
  }

  async #apply(call: Callable, options: SignatureOptions): Promise<AnyResult> {
    const context = this.#ownContext()
    // The worker knows the ids that follow from the task, and remembers its children.
    if (context !== null) {
      const dict = dictOf(call)
      const result = await context.apply(dict, options)
      const said = options.ignore_result ?? dict.options.ignore_result
      const isOne = result !== null && dict.subtask_type === null && this.#isIgnored(dict.task, said)
      return this.#resultOf(result, isOne ? new Set([result[0][0]]) : undefined)
    }
    const publisher = await this.#publisher.get()
    const { steps, result } = this.#plan(call, options)
    await publisher.run(steps)
    return this.#resultOf(result, ignoredResults(steps, this.#isIgnored))
  }

  #plan(call: Callable, options: SignatureOptions): CanvasPlan {
    const { replyTo, needsChordMembers } = this.#backend
    const context = { newId, replyTo, needsChordMembers, current: null }
    if (call instanceof Signature) return planNode(checkedNode(call.node), { options }, context)
    return planApply(dictOf(call), { options }, context)
  }

  /** A call cannot undo what its task is declared with: the worker stores nothing then. */
  readonly #isIgnored: IsIgnored = (task, said) => {
    const { ignoreResult } = this.#tasks.find(task)?.declared ?? this.#options.taskDefaults ?? {}
    return said === true || ignoreResult === true
  }

  #resultOf(tuple: ResultTuple | null, ignored?: ReadonlySet<string>): AnyResult {
    if (tuple !== null) return resultOfTuple(tuple, this.#access, ignored)
    throw new AppError('TASK_CANVAS_INVALID', 'an empty chain has no result')
  }

  async #startPublisher(): Promise<CallPublisher> {
    const { publishTimeout = 10, prefix = '', delayQueueType = 'quorum', queues = [] } = this.#options
    const codec = await this.#codec()
    const backend = await this.#startedBackend.get()
    return new CallPublisher({
      broker: await this.#connected(),
      backend,
      messageOf: this.#messages(codec),
      queues,
      clock: this.#clock,
      publishTimeoutMs: publishTimeout * 1_000,
      prefix,
      delayQueueType,
      tracksPending: this.#options.trackPending ?? backend.name === 'postgres',
    })
  }

  #codec(): Promise<TaskApp['codec']> {
    const { serializer, accept, signingKeys, signing, limits, nonFinite } = this.#options
    return createMessageCodec({
      accept: accept ?? [...new Set(['json', serializer ?? 'json'])],
      ...defined({ signingKeys, signing, limits, nonFinite }),
    })
  }

  #messages(codec: TaskApp['codec']): TaskApp['messageOf'] {
    return outgoingMessages({
      app: this.#options,
      tasks: this.#tasks,
      codec,
      defaultQueue: this.#defaultQueue,
      origin: `gen${process.pid}@${hostname()}`,
    })
  }

  async #connected(): Promise<Broker> {
    if (typeof this.#options.broker !== 'string') return this.#broker
    this.#hasConnected = true
    await this.#broker.start()
    return this.#broker
  }

  async #startBackend(): Promise<ResultBackend> {
    if (this.#backend.name === 'rpc') await this.#connected()
    await this.#backend.start()
    return this.#backend
  }
}

/** Workers read control messages in the formats that they read tasks in. */
const controlSerializer = ({ accept, serializer = 'json' }: CeleriacOptions): string =>
  accept === undefined || accept.includes('json') || accept.includes('application/json') ? 'json' : serializer

const withArguments = (call: Callable, args: readonly TaskValue[], kwargs: TaskObject): SignatureLike => {
  const given = call instanceof Signature ? call : signatureFromDict(dictOf(call))
  return given.clone({ args, kwargs })
}

/** Tells whether a result goes unstored. `said` is the choice of the call, or null when it leaves that to the task. */
type IsIgnored = (task: string, said: boolean | null | undefined) => boolean

const none: ReadonlySet<string> = new Set()

/**
 * Finds the tasks of a plan whose results nobody will store, because waiting for them would never end. That is known when
 * the call says so, or when this program declares the task.
 */
function ignoredResults(steps: readonly CanvasStep[], isIgnored: IsIgnored): ReadonlySet<string> {
  let ignored: Set<string> | null = null
  const add = (id: string | null | undefined): void => {
    if (id) (ignored ??= new Set()).add(id)
  }
  for (const step of steps) {
    if (step.kind !== 'publish') continue
    const { id, task, ignoreResult, chain, chord } = step.call
    if (isIgnored(task, ignoreResult)) add(id)
    for (const dict of [...(chain ?? []), ...(chord === null ? [] : [chord])])
      for (const { options, task: name } of tasksOf(nodeFromDict(dict)))
        if (isIgnored(name, options.ignore_result)) add(options.task_id)
  }
  return ignored ?? none
}

const tasksOf = (node: Node): readonly TaskNode[] =>
  node.kind === 'task' ? [node] : innerNodes(node).flatMap(tasksOf)
