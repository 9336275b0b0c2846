import {
  hasNone,
  type ResultTuple,
  type SignatureOptions,
  type TaskObject,
  type TaskValue,
} from '@celeriac/celery'
import { exposeBacklog } from '../backlog/app-backlog.ts'
import { signature, Signature, signatureFromDict } from '../canvas/signature.ts'
import { ControlClient } from '../control/control-client.ts'
import { purgeQueue, type PurgeOptions } from '../control/purge-queue.ts'
import { QueueHandle } from '../control/queue-handle.ts'
import { listCallingFiles } from '../durable/declaring-files.ts'
import type { Arrived, DurableContext } from '../durable/durable-context.ts'
import { emitEvent } from '../durable/events.ts'
import { receiveEvents, type EventReceiver, type EventReceiverOptions } from '../events/event-receiver.ts'
import type { FailedCall, FailureFilter } from '../failures/failed-call.ts'
import { cancelFailures, findRetryResult } from '../failures/retry/retry-marks.ts'
import { HistoryPolicies } from '../history/history-options.ts'
import { AppLimits } from '../limits/app-limits.ts'
import type { LookupDeps } from '../lookup/find-calls.ts'
import type { FoundCall, WaitingFilter } from '../lookup/found-call.ts'
import { dictOf, type SignatureLike, type TaskContext } from '../worker/plain/app/task-context.ts'
import type { TaskApp } from '../worker/plain/app/task-app.ts'
import { checkOptions, checkTaskOptions, type CeleriacOptions } from './app-options.ts'
import type { AnyResult, ResultAccess, RevokeOptions } from './any-result.ts'
import { defaultBackendUrl } from './app-backend.ts'
import { AsyncResult } from './async-result.ts'
import {
  refuseArgumentList,
  signatureOptionsOf,
  type ApplyOptions,
  type CallOptions,
  type InTransaction,
} from './call-options.ts'
import { Caller, type Callable } from './caller.ts'
import { Connections } from './connections.ts'
import { DeclaredTasks } from './declared-tasks.ts'
import { EmbeddedWorkers, type EmbeddedWorker, type EmbeddedWorkerOptions } from './embedded-workers.ts'
import { GroupResult, resultOfTuple } from './group-result.ts'
import { MiddlewareStack, type Middleware } from './middleware.ts'
import { checkNamedCall } from './named-calls.ts'
import { checkDefaultPriorities, checkPriority } from './priorities.ts'
import type { Sendable, SendableKwargs } from './sendable.ts'
import { Task } from './task.ts'
import { TaskDeclaration, type TaskDeclarationOptions, type TaskHandler } from './task-declaration.ts'
import { andThen, type OutputOf, type TaskSchema } from './task-schema.ts'
import { testSeam, type Substitutes, type TestSeam } from './test-seam.ts'

/**
 * A Celery application declares tasks, calls its own and any other by name, composes them, and asks for results. It
 * connects on first use, and `stop` disconnects. Calls that are made inside one of its handlers are children of that task.
 */
export class Celeriac {
  readonly control: ControlClient
  readonly #tasks = new DeclaredTasks()
  readonly #middleware = new MiddlewareStack()
  readonly #workers = new EmbeddedWorkers()
  readonly #limits = new AppLimits(() => ({
    ...this.#options,
    backend: this.#options.backend ?? defaultBackendUrl(this.#options),
  }))
  readonly #access: ResultAccess = {
    backend: () => this.#connections.startedBackend.get(),
    revoke: (taskIds, revoke) => this.#revoke(taskIds, revoke),
    resultOf: (tuple) => this.resultFrom(tuple),
    findRetry: (id, instance) => findRetryResult(this.#limits.journal, id, instance),
  }
  #connections!: Connections
  #caller!: Caller

  /** Connects to nothing. @throws AppError CONFIG_INVALID; its details list every problem */
  constructor(options: CeleriacOptions) {
    checkOptions(options)
    checkDefaultPriorities(options)
    this.#configure(options, null)
    const { clock, logger } = this.#connections
    this.control = new ControlClient(
      {
        broker: () => this.#connections.connectBroker(),
        prefix: options.prefix ?? '',
        // Requests expire by the workers' clock, which the test kit replaces. Their timeouts stay real.
        clock: { now: () => this.#connections.clock.now(), after: (ms, run) => clock.after(ms, run) },
        logger,
        serializer: controlSerializer(options),
      },
      async (given, send) => {
        const ids = await cancelFailures(this.#limits.journal, given, clock)
        const sent = await this.#connections.revocations.revoke(ids, (further) =>
          send({ task_id: ids, ...further }),
        )
        // Running workers do this themselves, and a call that is not woken is still refused when its turn comes.
        if (this.#limits.isUsed) await this.#limits.withdraw(ids).catch(() => 0)
        return sent
      },
    )
  }

  /**
   * Declares a task. `schema` is any Standard Schema: a tuple takes arguments by position, and any other one value. The
   * handler gets what the schema gives, and the context.
   * @throws AppError CONFIG_INVALID
   */
  task<const Schema extends TaskSchema, Result, const Durable extends boolean = false>(
    name: string,
    schema: Schema,
    handler: (
      args: OutputOf<Schema>,
      context: Durable extends true ? DurableContext : TaskContext,
    ) => Result | Promise<Result>,
    options: TaskDeclarationOptions<OutputOf<Schema>> & { readonly durable?: Durable } = {},
  ): Task<Schema, Awaited<Result>> {
    checkTaskOptions(name, options)
    checkPriority(options.priority, this.#options)
    const declared = { ...this.#options.taskDefaults, ...options }
    const declaration = new TaskDeclaration<Schema, Awaited<Result>>(
      name,
      schema,
      handler as TaskHandler<Schema, Awaited<Result>>,
      declared,
      this.#middleware,
    )
    // oxlint-disable-next-line typescript/unbound-method -- It only marks a place in the stack.
    if (declared.durable === true) declaration.declaringFiles = listCallingFiles(this.task)
    this.#limits.check(declaration)
    this.#tasks.add(declaration as unknown as TaskDeclaration)
    this.#limits.add(declaration)
    return new Task(declaration, {
      call: (each, call, tx) => this.#caller.apply(each, call, tx) as Promise<AsyncResult>,
    })
  }

  /** Adds middleware around calls and runs, and hooks for a worker's start and stop. @throws AppError CONFIG_INVALID */
  use(middleware: Middleware): this {
    this.#middleware.add(middleware)
    return this
  }

  /** Lists the names of the declared tasks in alphabetical order. */
  get taskNames(): readonly string[] {
    return this.#tasks.names()
  }

  /** Calls a task by its name, wherever it is declared. Resolves when the broker has the call. */
  async sendTask<Result = unknown>(
    name: string,
    args: readonly Sendable[] = [],
    kwargs: SendableKwargs = {},
    { tx, ...options }: CallOptions & InTransaction = {},
  ): Promise<AsyncResult<Result>> {
    return (await this.#checkAndApply(
      signature(name, args, kwargs),
      signatureOptionsOf(options),
      tx,
    )) as AsyncResult<Result>
  }

  /** Describes a call by name that is not made yet. */
  signature<Args extends readonly unknown[] = readonly unknown[], Result = unknown>(
    name: string,
    given: ApplyOptions = {},
  ): Signature<Args, Result> {
    refuseArgumentList(given, 'signature(name, { args, kwargs, ...options })')
    const { args = [], kwargs = {}, ...options } = given
    const call = signature<Args, Result>(name, args, kwargs, signatureOptionsOf(options))
    const checked = checkNamedCall({ call, options: {} }, this.#tasks)
    return checked instanceof Promise ? call : (checked.call as Signature<Args, Result>)
  }

  /**
   * Calls a signature: a task, a chain, a group or a chord, nested as they are. A group gives a GroupResult, all others an
   * AsyncResult.
   * @throws AppError TASK_CANVAS_INVALID, CONFIG_RESULT_BACKEND, and as `applyAsync` of a task
   */
  async apply<Result>(
    call: Signature<never, Result> | SignatureLike,
    applyOptions: ApplyOptions & InTransaction = {},
  ): Promise<AnyResult<Arrived<Result>>> {
    refuseArgumentList(applyOptions, 'apply(signature, { args, kwargs, ...options })')
    const { args = [], kwargs = {}, tx, ...options } = applyOptions
    const given = args.length === 0 && hasNone(kwargs) ? call : withArguments(call, args, kwargs)
    return (await this.#checkAndApply(given, signatureOptionsOf(options), tx)) as AnyResult<Arrived<Result>>
  }

  /**
   * Calls many signatures, all messages together: far faster than one after the other. When it rejects, the calls whose ids
   * are not in the details of the error were made.
   */
  async applyMany<Result>(
    calls: readonly (Signature<never, Result> | SignatureLike)[],
    { tx }: InTransaction = {},
  ): Promise<readonly AnyResult<Arrived<Result>>[]> {
    return (await this.#caller.applyMany(calls, tx)) as readonly AnyResult<Arrived<Result>>[]
  }

  /** Gives the result of the task with this id, without asking the backend. */
  result<Result = unknown>(taskId: string): AsyncResult<Result> {
    return new AsyncResult(taskId, this.#access)
  }

  /**
   * Reads the state, task, tags and arguments of the latest call with this id. It needs no scheduler.
   * @throws AppError CONFIG_INVALID, BROKER_UNAVAILABLE, STORE_UNAVAILABLE
   */
  async findCall<Input = unknown>(taskId: string): Promise<FoundCall<Input>> {
    const { findCall } = await import('../lookup/find-calls.ts')
    return (await findCall(taskId, this.#lookupDeps)) as FoundCall<Input>
  }

  /** Lists the durable calls that wait in their journals, in no particular order. @throws AppError CONFIG_INVALID, STORE_UNAVAILABLE */
  async *waiting(filter: WaitingFilter = {}): AsyncGenerator<FoundCall, void> {
    const { listWaitingCalls } = await import('../lookup/find-calls.ts')
    yield* listWaitingCalls(filter, this.#lookupDeps)
  }

  /** Lists the calls that have failed and were not retried, by default newest first. @throws AppError CONFIG_INVALID, STORE_UNAVAILABLE */
  async *failures(filter: FailureFilter = {}): AsyncGenerator<FailedCall, void> {
    const { listFailedCalls } = await import('../failures/app-failures.ts')
    const policies = new HistoryPolicies(this.#options, this.#tasks)
    yield* listFailedCalls(filter, this.#connections, this.#limits.journal, (id) => this.result(id), policies)
  }

  /** Restores a result from its JSON, with the steps before it. */
  resultFrom<Result = unknown>(tuple: ResultTuple): AnyResult<Result> {
    return resultOfTuple(tuple, this.#access) as AnyResult<Result>
  }

  /** Restores a saved group, or gives null when there is none of this id. @throws AppError CONFIG_RESULT_BACKEND */
  async restoreGroup<Result = unknown>(groupId: string): Promise<GroupResult<Result> | null> {
    const tuple = await (await this.#connections.startedBackend.get()).findGroup(groupId)
    const result = tuple === null ? null : this.resultFrom<Result>(tuple)
    return result instanceof GroupResult ? result : null
  }

  /**
   * Gives a value to every `ctx.waitFor` of this event, in the calls that are open or begin within seven days. Resolves with false if the event
   * already has one. @throws AppError CONFIG_INVALID, BROKER_MESSAGE_UNENCODABLE, STORE_UNAVAILABLE
   */
  emit(event: string, value?: Sendable): Promise<boolean> {
    return emitEvent(this.#limits.journal, event, value)
  }

  /** Listens to the events of workers and tasks until it is stopped. */
  async events(options: Omit<EventReceiverOptions, 'broker' | 'prefix'>): Promise<EventReceiver> {
    return receiveEvents({
      ...options,
      broker: await this.#connections.connectBroker(),
      prefix: this.#options.prefix ?? '',
    })
  }

  /**
   * Drops the messages that wait in queues (default: the default queue) and returns their number. That includes delayed
   * calls, and those that wait for a limit or in the outbox.
   */
  async purge(
    queues: readonly string[] = [this.#connections.defaultQueue],
    options: PurgeOptions = {},
  ): Promise<number> {
    const broker = await this.#connections.connectBroker()
    const deps = {
      broker,
      prefix: this.#options.prefix ?? '',
      limits: this.#limits,
      outbox: this.#connections.outbox,
      declarations: this.#connections.declarations,
    }
    let total = 0
    // One at a time, because each holds the delayed calls of the others while it reads them.
    for (const queue of queues) total += await purgeQueue(queue, options, deps)
    return total
  }

  /** Measures the backlog of queues (default: all that the application names), in Prometheus's text format. It needs no worker. */
  metrics(queues: readonly string[] = this.#connections.listQueues()): Promise<string> {
    const mayBeLimited = this.#limits.isUsed || this.taskNames.length === 0
    return exposeBacklog(queues, this.#connections, mayBeLimited ? this.#limits : null, this.#limits.journal)
  }

  /** Gives a handle that counts, pauses and resumes a queue (default: the default queue), and removes calls from it. */
  queue(name: string = this.#connections.defaultQueue): QueueHandle {
    const { limitStore, backend = 'disabled://' } = this.#options
    const namesStore = this.#limits.hasStore && (limitStore !== undefined || backend !== 'disabled://')
    // The workers may have another store than the broker, so finding nothing there proves nothing.
    const none = this.taskNames.length > 0 || namesStore ? 0 : null
    return new QueueHandle(name, {
      broker: () => this.#connections.connectBroker(),
      control: this.control,
      prefix: this.#options.prefix ?? '',
      countLimited: async (queue) => (await this.#limits.countWaiting(queue)) || none,
      releaseLimited: async (...args) => (await this.#limits.release(...args)) || none,
      countOutbox: async (queue) => this.#connections.outbox?.count(queue),
      countSleeping: (queue) => this.#limits.journal.countSleeping(queue),
      workers: this.#connections.substitutes === null ? undefined : 1,
    })
  }

  /** Connects, if that was not done yet. @throws AppError BROKER_UNAVAILABLE, STORE_UNAVAILABLE, CONFIG_INVALID */
  async start(): Promise<void> {
    await this.#connections.publisher.get()
  }

  /**
   * Starts a worker in this process, and resolves when it consumes its queues.
   * @throws AppError CONFIG_INVALID, BROKER_UNAVAILABLE, STORE_UNAVAILABLE, EXECUTOR_UNAVAILABLE
   */
  worker(options: EmbeddedWorkerOptions = {}): Promise<EmbeddedWorker> {
    return (
      this.#connections.substitutes?.startWorker() ?? this.#workers.start(this, this.#connections, options)
    )
  }

  /** Stops its workers and disconnects; whatever waits for results ends without one. Idempotent; a later call connects again. */
  async stop(): Promise<void> {
    if (this.#workers.isUsed) await this.#workers.stop()
    await this.#connections.stop(() => this.control.stop())
    await this.#limits.stop()
  }

  /** Gives what a worker needs to run the tasks. The worker starts and stops the backend. */
  async forWorker(): Promise<TaskApp> {
    const described = {
      ...(await this.#connections.describeForWorker()),
      controlSerializer: controlSerializer(this.#options),
    }
    this.#caller.isServed = true
    return { ...described, tasks: this.#tasks, limits: this.#limits, hooks: this.#middleware.createHooks() }
  }

  /** @internal */
  [testSeam](): TestSeam {
    return {
      options: this.#options,
      isInUse: this.#connections.isInUse || this.#workers.isUsed,
      reconfigure: (options, substitutes) => this.#configure(options, substitutes),
    }
  }

  get #options(): CeleriacOptions {
    return this.#connections.options
  }

  get #lookupDeps(): LookupDeps {
    return { connections: this.#connections, tasks: this.#tasks, limits: this.#limits, control: this.control }
  }

  #configure(options: CeleriacOptions, substitutes: Substitutes | null): void {
    const connections = (this.#connections = new Connections(options, this.#tasks, substitutes))
    this.#caller = new Caller({
      connections,
      tasks: this.#tasks,
      middleware: this.#middleware,
      access: this.#access,
      control: () => this.control,
    })
  }

  async #checkAndApply(
    call: Callable,
    options: SignatureOptions,
    tx: InTransaction['tx'],
  ): Promise<AnyResult> {
    if (!(call instanceof Signature)) return this.#caller.apply(call, options, tx)
    const checked = checkNamedCall({ call, options }, this.#tasks)
    return andThen(checked, (sent) => this.#caller.apply(sent.call, sent.options, tx))
  }

  async #revoke(taskIds: readonly string[], options: RevokeOptions): Promise<void> {
    await this.control.revoke(taskIds, options)
  }
}

/** Workers read control messages in the formats that they read tasks in. */
const controlSerializer = ({ accept, serializer = 'json' }: CeleriacOptions): string =>
  accept === undefined || accept.includes('json') || accept.includes('application/json') ? 'json' : serializer

const withArguments = (call: Callable, args: readonly TaskValue[], kwargs: TaskObject): SignatureLike => {
  const given = call instanceof Signature ? call : signatureFromDict(dictOf(call))
  return given.clone({ args, kwargs })
}
