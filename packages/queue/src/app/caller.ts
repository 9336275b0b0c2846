import {
  checkedNode,
  createInstance,
  innerNodes,
  nodeFromDict,
  planNode,
  type CallInstance,
  type CanvasPlan,
  type CanvasStep,
  type CurrentTask,
  type Node,
  type ResultTuple,
  type SignatureOptions,
  type TaskMeta,
  type TaskNode,
} from '@celeriac/celery'
import { AppError, type Instant, type MarkedTransaction } from '@celeriac/core'
import { activeTracer, newId, systemClock, tracePublishing, within } from '@celeriac/runtime'
import { Signature } from '../canvas/signature.ts'
import type { ControlClient } from '../control/control-client.ts'
import { hasChosenId, identifyCanvas } from '../identity/identify-canvas.ts'
import { deferToCommit } from '../identity/identify-calls.ts'
import { markTransaction, type Transaction } from '../outbox/transaction.ts'
import { viewOfCall } from '../result/call-view.ts'
import { clearIds } from '../result/own-results.ts'
import { CallBatcher } from '../result/postgres/call-batcher.ts'
import { isSharedBackend } from '../result/revocation-records.ts'
import { madeHeader, replacesHeader } from '../revocation/call-time.ts'
import { currentHandler } from '../worker/plain/app/current-task.ts'
import { dictOf, type SignatureLike, type TaskContext } from '../worker/plain/app/task-context.ts'
import type { AnyResult, ResultAccess } from './any-result.ts'
import { prepareChord } from './call-publisher.ts'
import type { Connections } from './connections.ts'
import type { DeclaredTasks } from './declared-tasks.ts'
import { resultOfTuple } from './group-result.ts'
import type { MiddlewareStack } from './middleware.ts'
import { checkPriority } from './priorities.ts'

export type Callable = Signature<never, unknown> | SignatureLike

export interface CallerDeps {
  readonly connections: Connections
  readonly tasks: DeclaredTasks
  readonly middleware: MiddlewareStack
  readonly access: ResultAccess
  readonly control: () => ControlClient
}

/** A call that is ready to be planned. */
interface Prepared {
  readonly call: Callable
  readonly node: Node
  readonly options: SignatureOptions
  readonly access: ResultAccess
  /** The states that earlier calls have left under the ids that the program has chosen. */
  readonly earlier?: Promise<readonly (TaskMeta | undefined)[]>
}

const clearingMs = 2_000

type PreparedPlan = Pick<CanvasPlan, 'steps' | 'result'> & Pick<Prepared, 'access'>

/** Takes a call through the middleware, and then into a transaction, to the running handler's worker, or to the broker. */
export class Caller {
  /** A worker runs this application's handlers in this process. */
  isServed = false
  readonly #deps: CallerDeps
  readonly #states = new CallBatcher<string, TaskMeta | undefined>(async (ids) => {
    const found = await (await this.#deps.access.backend()).find(ids)
    return ids.map((id) => found.get(id))
  }, 1_000)
  #lastClearing: Promise<void> | undefined

  constructor(deps: CallerDeps) {
    this.#deps = deps
  }

  apply(call: Callable, options: SignatureOptions, tx?: Transaction): Promise<AnyResult> {
    return this.#apply(call, options, this.#mark(tx))
  }

  async applyMany(calls: readonly Callable[], given?: Transaction): Promise<readonly AnyResult[]> {
    const { middleware, connections } = this.#deps
    const tx = this.#mark(given)
    if (tx !== undefined && middleware.wrapsCalls) {
      // A transaction runs one statement at a time.
      const results: AnyResult[] = []
      for (const call of calls) results.push(await this.#apply(call, {}, tx))
      return results
    }
    if (tx !== undefined) return this.#sendOnCommit(calls, {}, tx)
    if (middleware.wrapsCalls || this.#ownContext() !== null || calls.some((call) => isReplacing(call, {})))
      return Promise.all(calls.map((call) => this.apply(call, {})))
    const publisher = await connections.publisher.get()
    const prepared = calls.map((call) => this.#prepare(call, {}))
    const plans = prepared.map((each) => this.#plan(each))
    if (prepared.some(({ earlier }) => earlier !== undefined)) await this.#clearIds(prepared)
    await publisher.run(plans.flatMap(({ steps }) => steps))
    return plans.map((plan) => this.#resultOfPlan(plan))
  }

  /** A test's transaction is a mere token, which gets no statement. */
  #mark(tx: Transaction | undefined): MarkedTransaction | undefined {
    if (tx === undefined) return undefined
    if (this.#deps.connections.outbox === null) return { client: tx, id: Promise.resolve(''), serial: 0 }
    return markTransaction(tx)
  }

  #apply(call: Callable, options: SignatureOptions, tx: MarkedTransaction | undefined): Promise<AnyResult> {
    const { middleware } = this.#deps
    if (!middleware.wrapsCalls) return this.#send(call, options, tx)
    const parent = this.#ownContext()?.request ?? null
    return middleware.call(dictOf(call), options, parent, (...wrapped) => this.#send(...wrapped, tx))
  }

  async #send(
    call: Callable,
    options: SignatureOptions,
    tx: MarkedTransaction | undefined,
  ): Promise<AnyResult> {
    if (tx !== undefined) return (await this.#sendOnCommit([call], options, tx))[0] as AnyResult
    if (!isReplacing(call, options)) return this.#sendNow(this.#prepare(call, options))
    const id = chosenId(call, options)
    if (id === null)
      throw new AppError(
        'CONFIG_INVALID',
        'replace needs a taskId, and a single task instead of a chain or group',
      )
    return this.#deps.connections.revocations.replace(
      id,
      (at) => this.#sendNow(this.#prepare(call, options, at)),
      (given) => this.#deps.control().broadcast('revoke', given),
    )
  }

  /** The instance tells a call from the earlier ones with its id, and keeps their revocations from covering it. */
  #prepare(call: Callable, options: SignatureOptions, replacesAt?: Instant): Prepared {
    const node = call instanceof Signature ? checkedNode(call.node) : nodeFromDict(dictOf(call))
    this.#checkPriorities(node, options)
    if (!hasChosenId(node, options)) return { call, node, options, access: this.#deps.access }
    const instance = createInstance(
      replacesAt ?? this.#deps.connections.revocations.now(),
      replacesAt !== undefined,
    )
    const [dict, identified] = identifyCanvas([dictOf(call), options], instance)
    const ids = [options, ...tasksOf(node).map((task) => task.options)].flatMap(({ task_id: id }) => id ?? [])
    const { backend } = this.#deps.connections
    const earlier = Promise.all(isSharedBackend(backend) ? ids.map((id) => this.#states.add(id)) : []).catch(
      () => [],
    )
    const access = this.#accessFor(instance, earlier)
    return { call: dict, node: nodeFromDict(dict), options: identified, access, earlier }
  }

  #checkPriorities(node: Node, options: SignatureOptions): void {
    checkPriority(options.priority ?? node.options.priority, this.#deps.connections.options)
    if (node.kind !== 'task') for (const inner of innerNodes(node)) this.#checkPriorities(inner, {})
  }

  /**
   * Deletes the ends of earlier calls, because a lookup would show them, and Celery's workers would not replace them.
   * Calls go on in their order. If the backend is unreachable, they are sent all the same.
   */
  #clearIds(prepared: readonly Prepared[]): Promise<void> {
    const read = within(
      clearingMs,
      Promise.all(prepared.map(async ({ earlier = [] }) => earlier)),
      systemClock,
    )
    const cleared = read.then(async (states) => {
      const stored = (states ?? []).flat().filter((meta) => meta !== undefined)
      if (stored.length > 0) await clearIds(await this.#deps.access.backend(), stored)
    })
    return (this.#lastClearing = Promise.allSettled([this.#lastClearing, cleared]).then(() => undefined))
  }

  /** The handle ignores the earlier states, which stay until the call ends if it is made in a transaction. */
  #accessFor(instance: CallInstance, earlier: NonNullable<Prepared['earlier']>): ResultAccess {
    const { access } = this.#deps
    return {
      ...access,
      backend: async () => viewOfCall(await access.backend(), instance, await earlier),
      findRetry: async (id) => access.findRetry?.(id, instance),
    }
  }

  async #sendNow(prepared: Prepared): Promise<AnyResult> {
    const { call, options, access } = prepared
    const context = this.#ownContext()
    if (prepared.earlier !== undefined) await this.#clearIds([prepared])
    // The worker knows the ids that follow from the task, and remembers its children.
    if (context !== null) {
      const dict = dictOf(call)
      const result = await context.apply(dict, options)
      const said = options.ignore_result ?? dict.options.ignore_result
      const isOne = result !== null && dict.subtask_type === null && this.#isIgnored(dict.task, said)
      return this.#resultOf(result, access, isOne ? new Set([result[0][0]]) : undefined)
    }
    const publisher = await this.#deps.connections.publisher.get()
    const plan = this.#plan(prepared)
    await publisher.run(plan.steps)
    return this.#resultOfPlan(plan)
  }

  /** A chord's counter is written at once. After a rollback it merely expires. */
  async #sendOnCommit(
    calls: readonly Callable[],
    options: SignatureOptions,
    tx: MarkedTransaction,
  ): Promise<readonly AnyResult[]> {
    const {
      options: app,
      outbox,
      substitutes,
      backend,
      startedBackend,
      encoding,
      clock,
    } = this.#deps.connections
    if (app.outbox === undefined)
      throw new AppError(
        'CONFIG_INVALID',
        'a call with tx needs the option `outbox`: the URL of its database',
      )
    if (calls.some((call) => isReplacing(call, options)))
      throw new AppError(
        'CONFIG_INVALID',
        'replace cannot be rolled back; make the call after the commit, without tx',
      )
    const request = this.#ownContext()?.request
    const current = request && {
      ...request,
      priority: app.inheritPriority === true ? request.priority : null,
    }
    // The reply queue must exist before the task can answer.
    if (backend.name === 'rpc') await startedBackend.get()
    const plans = calls.map((call) => this.#plan(this.#prepare(call, options), current))
    const results = plans.map((plan) => this.#resultOfPlan(plan))
    const steps = plans.flatMap((plan) => plan.steps)
    const { messageOf } = await encoding.get()
    const messages = steps
      .filter((step) => step.kind === 'publish')
      .map((step) => messageOf(deferToCommit(step, clock.now()), clock.now()))
    for (const step of steps)
      if (step.kind !== 'publish') await prepareChord(await startedBackend.get(), step)
    const write = async (): Promise<void> =>
      substitutes?.writeOutbox(tx.client, messages) ?? outbox?.add(tx, messages)
    const tracer = activeTracer()
    await (tracer === null ? write() : tracePublishing(tracer, messages, write))
    return results
  }

  /** The context of the running handler if it belongs to this application. Any other application uses its own broker. */
  #ownContext(): TaskContext | null {
    const handler = currentHandler()
    if (handler === undefined || handler.isDetached === true || !this.isServed) return null
    const { task, context } = handler
    // Built-in tasks such as `celery.map` run this application's handlers.
    return this.#deps.tasks.find(task.name) === task || task.name.startsWith('celery.') ? context : null
  }

  #plan({ node, options, access }: Prepared, current: CurrentTask | null = null): PreparedPlan {
    const { replyTo, needsChordMembers } = this.#deps.connections.backend
    const context = { newId, replyTo, needsChordMembers, current }
    const { steps, result } = planNode(node, { options }, context)
    return { steps, result, access }
  }

  /** A call cannot undo what its task is declared with: the worker stores nothing then. */
  readonly #isIgnored: IsIgnored = (task, said) => {
    const { tasks, connections } = this.#deps
    const { ignoreResult } = tasks.find(task)?.declared ?? connections.options.taskDefaults ?? {}
    return said === true || ignoreResult === true
  }

  #resultOfPlan({ result, steps, access }: PreparedPlan): AnyResult {
    return this.#resultOf(result, access, ignoredResults(steps, this.#isIgnored))
  }

  #resultOf(tuple: ResultTuple | null, access: ResultAccess, ignored?: ReadonlySet<string>): AnyResult {
    if (tuple !== null) return resultOfTuple(tuple, access, ignored)
    throw new AppError('TASK_CANVAS_INVALID', 'an empty chain has no result')
  }
}

const ownOptions = (call: Callable): SignatureOptions =>
  (call instanceof Signature ? call.node : dictOf(call)).options ?? {}

/** Headers that have a time already are those of another call, which a handler has passed on. */
const isReplacing = (call: Callable, options: SignatureOptions): boolean => {
  const headers = options.headers ?? ownOptions(call).headers
  return headers?.[replacesHeader] === true && headers[madeHeader] === undefined
}

/** The id that the program has chosen for the call of a single task. */
function chosenId(call: Callable, options: SignatureOptions): string | null {
  const id = options.task_id ?? ownOptions(call).task_id ?? null
  if (id === null) return null
  return (call instanceof Signature ? call.node.kind === 'task' : !dictOf(call).subtask_type) ? id : null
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
