import { pythonRepr, returnsHeader, type ResultTuple, type TaskCall } from '@celeriac/celery'
import type { CallPlace, Delivery, JsonObject, JsonValue } from '@celeriac/core'
import { ReceivedTask } from '../delivery/received-task.ts'
import { notedReturns, returnsOf } from '../delivery/redelivery.ts'
import type { RunningJob, TaskPool } from '../pool/task-pool.ts'
import type { RegisteredTask } from './app/registered-task.ts'
import type { TaskRequest } from './app/task-context.ts'
import { isUnread } from './settling/settler.ts'

/** How the worker starts a task that has limits across the fleet. */
export interface TaskLimitState {
  /** How often the task has waited at the broker. */
  readonly waits: number
  /** The group that it leads in the store, or ''. */
  readonly group: string
  findPlace(): CallPlace
  /** Calls `run` if the limits let the task start. Otherwise frees its slot and lets it wait. */
  start(run: () => void | Promise<void>): Promise<void>
  /** Wraps the pool, so that the handler runs under the task's leases. `limitS` is its hard time limit. */
  guard(pool: TaskPool, limitS: number | null): TaskPool
}

/** A call of a registered task that this worker holds. */
export class PlainTask extends ReceivedTask {
  readonly id: string
  readonly name: string
  readonly call: TaskCall
  readonly task: RegisteredTask
  readonly children: ResultTuple[] = []
  running: RunningJob | null = null
  /** It runs in a child process because it may have killed a worker. */
  isQuarantined = false
  /** It has run far longer than its task usually does. */
  isOverdue = false
  /** Null for a task without limits across the fleet. */
  limited: TaskLimitState | null = null
  /** The value of `leftHeader`, if this worker leaves the durable call to a worker with other code. */
  left: string | null = null
  /** The id of the call whose outcome this unique or debounced call has got instead of running. */
  mergedWith: string | null = null
  /** Its durable handler has not started, so its failure is no answer for its duplicates. */
  isRefused = false
  /** This worker does not know its task, or does not accept its arguments. */
  isUnfit = false
  /** No newer worker has come for it, so its message is parked when it has failed. */
  isParked = false
  /** Its outcome comes from another run, and may repeat secrets that its own arguments do not hold. */
  hasPrivateOutcome = false
  /** It was sent ahead, and its child has begun it. */
  isAhead = false
  /** A revocation has asked for its end, perhaps before its pool had it. */
  isTerminated = false
  /** It was ended because the broker has taken its message back, so it needs no copy. */
  isCancelled = false
  /** A delayed copy was sent in its place. That copy can arrive before the broker has confirmed it. */
  isSentBack = false

  constructor(call: TaskCall, task: RegisteredTask, delivery: Delivery, worker: string, key: string) {
    super(key, delivery, worker)
    this.id = call.id
    this.name = call.task
    this.call = call
    this.task = task
  }

  /** How often it was in the hands of a worker before, as far as its queue or its sender knows. */
  get returns(): number {
    let most = 0
    for (const delivery of this.deliveries) most = Math.max(most, returnsOf(delivery, returnsHeader))
    return most
  }

  get storesResult(): boolean {
    return !this.call.ignoreResult && this.task.options.ignoreResult !== true
  }

  /** Its success is told to nobody: no result is stored, nothing follows, and no chord waits for it. */
  get succeedsSilently(): boolean {
    const { callbacks, chain, chord } = this.call
    return !this.storesResult && !callbacks?.length && !chain?.length && chord === null
  }

  terminate(): void {
    this.isTerminated = true
    this.running?.kill('terminated')
  }

  handBack(): void {
    this.running?.kill('handed_back')
  }

  /** The fields are listed, because a spread with further keys adds them one by one, which is slow. */
  request(): Required<TaskRequest> {
    const { call, queue } = this
    return {
      hostname: this.worker,
      redelivered: this.returns > 0,
      deliveryInfo: { exchange: this.deliveries[0].exchange, routingKey: queue, queue },
      id: call.id,
      task: call.task,
      args: call.args,
      kwargs: call.kwargs,
      rootId: call.rootId,
      parentId: call.parentId,
      group: call.group,
      groupIndex: call.groupIndex,
      retries: call.retries,
      eta: call.eta,
      expires: call.expires,
      timelimit: call.timelimit,
      shadow: call.shadow,
      origin: call.origin,
      argsrepr: call.argsrepr ?? null,
      kwargsrepr: call.kwargsrepr ?? null,
      ignoreResult: call.ignoreResult,
      replacedTaskNesting: call.replacedTaskNesting,
      stampedHeaders: call.stampedHeaders,
      stamps: call.stamps,
      headers: call.headers,
      replyTo: call.replyTo,
      priority: call.priority,
      properties: call.properties,
      callbacks: call.callbacks,
      errbacks: call.errbacks,
      chain: call.chain,
      chord: call.chord,
    }
  }

  /** Gives the fields of Celery's event `task-received`. */
  describeReceipt(): JsonObject {
    const { call, task } = this
    return {
      name: call.task,
      args: task.options.sensitive ? '(...)' : (call.argsrepr ?? pythonRepr(call.args, { isTuple: true })),
      kwargs: task.options.sensitive ? '{...}' : (call.kwargsrepr ?? pythonRepr(call.kwargs)),
      retries: call.retries,
      eta: call.eta,
      expires: call.expires,
      root_id: call.rootId,
      parent_id: call.parentId,
    }
  }

  /** The task as Celery's `inspect scheduled` shows it. The priority is that of Celery's timer. */
  scheduledInfo(): JsonObject {
    return { eta: this.call.eta, priority: 6, request: this.info() }
  }

  override info(): JsonObject {
    const { args, kwargs, priority } = this.call
    const [{ exchange }] = this.deliveries
    return {
      ...super.info(),
      args: jsonOr(args, () => pythonRepr(args, { isTuple: true })),
      kwargs: jsonOr(kwargs, () => pythonRepr(kwargs)),
      ...(isUnread(this.call) && { args: this.call.argsrepr ?? null, kwargs: this.call.kwargsrepr ?? null }),
      delivery_info: { exchange, routing_key: this.queue, priority, redelivered: this.returns > 0 },
      worker_pid: this.running?.pid ?? null,
      ...(this.isOverdue && { overdue: true }),
    }
  }
}

/**
 * The key tells one attempt from another. A retry has the id of its task, and so has whatever replaces it: without the nesting,
 * the replacement would count as one more delivery of the task that it replaces, and be acknowledged with it.
 */
export const keyOf = (call: TaskCall): string => `${call.id}/${call.retries}/${call.replacedTaskNesting}`

/** A copy by which a task was sent back has a key of its own, because it may come before its predecessor is settled. */
export function attemptOf(delivery: Delivery, call: TaskCall): string {
  const noted = notedReturns(delivery, returnsHeader)
  return noted === 0 ? keyOf(call) : `${keyOf(call)}/${noted}`
}

/** Values that JSON has no form for are shown as Python would. */
function jsonOr(value: unknown, text: () => string): JsonValue {
  try {
    return JSON.parse(JSON.stringify(value)) as JsonValue
  } catch {
    return text()
  }
}
