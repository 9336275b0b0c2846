import {
  decodeMeta,
  encodeException,
  encodeMeta,
  exceptionOf,
  isStepAnswer,
  TimeLimitExceeded,
  toTaskError,
} from '@celeriac/celery'
import type { TaskFailure, TaskMeta, TaskObject, TaskValue } from '@celeriac/celery'
import type { Clock } from '@celeriac/core'
import { Suspended } from '../durable/step-protocol.ts'
import { runAsCurrentTask } from '../worker/plain/app/current-task.ts'
import type { RegisteredTask } from '../worker/plain/app/registered-task.ts'
import { InlinePool } from '../worker/pool/inline-pool.ts'
import type { Job, JobEnd, JobHost, RunningJob } from '../worker/pool/task-pool.ts'
import { describeCall, type EnqueuedCall, type HeldCall } from './test-broker.ts'

/** One run of a handler. */
export interface TaskAttempt<Result = unknown> {
  readonly id: string
  readonly name: string
  readonly args: readonly TaskValue[]
  readonly kwargs: TaskObject
  readonly queue: string
  readonly retries: number
  readonly startedAt: Date
  /** A task that has replaced itself is `IGNORED`, as in Celery. The run of a durable task that ends in a wait stays `STARTED`. */
  readonly state: 'STARTED' | 'SUCCESS' | 'FAILURE' | 'RETRY' | 'REVOKED' | 'IGNORED' | 'REJECTED'
  /** The return value, as a caller would receive it. */
  readonly result: Result | undefined
  /** The handler's own error object where there is one. After `ctx.retry`, it is the `cause`. */
  readonly error: unknown
  /** The handler's calls of `updateState`. */
  readonly updates: readonly { readonly state: string; readonly meta: TaskValue }[]
  /** The calls that the handler made, and the steps of a canvas that followed it. */
  readonly calls: readonly EnqueuedCall[]
  /** The next attempt, if the state is `RETRY`. */
  readonly retry: EnqueuedCall | null
}

type Attempt = { -readonly [Key in keyof TaskAttempt]: TaskAttempt[Key] }

/** The pool of a test. It runs every handler inline, and records what each run does. */
export class AttemptLog extends InlinePool {
  readonly attempts: TaskAttempt[] = []
  /** Grows when a handler starts or ends. */
  progress = 0
  /** A further abort signal for the runs of a task id. */
  readonly signals = new Map<string, AbortSignal>()
  readonly #clock: Clock
  readonly #latest = new Map<string, Attempt>()
  readonly #seenCalls = new Set<string>()

  constructor(clock: Clock) {
    super()
    this.#clock = clock
  }

  override run(job: Job): RunningJob {
    if (isStepAnswer(job.task.name)) return super.run(job)
    const { id, task: name, args, kwargs, retries, deliveryInfo, timelimit } = job.request
    const attempt: Attempt = {
      id,
      name,
      args,
      kwargs,
      queue: deliveryInfo.queue,
      retries,
      startedAt: new Date(this.#clock.now()),
      state: 'STARTED',
      result: undefined,
      error: undefined,
      updates: [],
      calls: [],
      retry: null,
    }
    this.attempts.push(attempt)
    this.#latest.set(id, attempt)
    this.progress += 1
    const thrown: unknown[] = []
    const task = observeTask(job.task, thrown, this.signals.get(id))
    const running = super.run({ ...job, task, host: observeHost(job.host, attempt) })
    const onEnd = (end: JobEnd): void => {
      Object.assign(attempt, describeEnd(end, thrown[0], timelimit[0] ?? task.options.timeLimit ?? null))
      this.progress += 1
    }
    if (running.end instanceof Promise) void running.end.then(onEnd)
    else onEnd(running.end)
    return running
  }

  /** Attributes a call to the attempt that made it. A message that a worker has postponed comes by again. */
  noteCall(held: HeldCall): void {
    const { id, task, retries, parentId, replacedTaskNesting } = held.call
    const key = JSON.stringify([id, task, retries, replacedTaskNesting])
    if (this.#seenCalls.has(key) || isStepAnswer(task)) return
    this.#seenCalls.add(key)
    const calls = describeCall(held, this.#clock.now())
    const own = this.#latest.get(id)
    const parent = own?.state === 'IGNORED' ? own : this.#latest.get(parentId ?? '')
    if (own?.state === 'RETRY') own.retry = calls[0] ?? null
    else if (parent !== undefined) parent.calls = [...parent.calls, ...calls]
  }

  /** A task can still fail after its handler has ended, for example when its result cannot be serialized. */
  noteStored(meta: TaskMeta): void {
    const attempt = this.#latest.get(meta.task_id)
    if (attempt === undefined || attempt.retry !== null) return
    if (attempt.state !== 'SUCCESS' && attempt.state !== 'RETRY') return
    if (meta.status === 'SUCCESS') attempt.result = decodeMeta(encodeMeta(meta)).result
    if (meta.status !== 'FAILURE') return
    const error = toTaskError(exceptionOf(meta), meta.traceback)
    Object.assign(attempt, { state: 'FAILURE', result: undefined, error })
  }
}

/** Keeps the error object, of which a worker keeps only the encoded form. */
function observeTask(task: RegisteredTask, thrown: unknown[], signal?: AbortSignal): RegisteredTask {
  const keep = (error: unknown): never => {
    thrown.push(error)
    throw error
  }
  return {
    name: task.name,
    options: task.options,
    onFailure: task.onFailure,
    run(args, kwargs, given) {
      const context = signal ? { ...given, signal: AbortSignal.any([given.signal, signal]) } : given
      // The application knows its own handlers by the identity of the current task.
      const run = async (): Promise<unknown> =>
        runAsCurrentTask({ task, context }, () => task.run(args, kwargs, context))
      return run().catch(keep)
    },
  }
}

const observeHost = (host: JobHost, attempt: Attempt): JobHost => ({
  get logger() {
    return host.logger
  },
  apply: (signature, options) => host.apply(signature, options),
  askJournal: host.askJournal,
  addToChord: (signature) => host.addToChord(signature),
  async updateState(state, meta) {
    await host.updateState(state, meta)
    // The handler may change the object before its next update.
    const stored = { task_id: attempt.id, status: state, traceback: null, children: [], date_done: null }
    const copy = decodeMeta(encodeMeta({ ...stored, result: meta })).result
    attempt.updates = [...attempt.updates, { state, meta: copy }]
  },
})

function describeEnd(end: JobEnd, thrown: unknown, limitS: number | null): Partial<Attempt> {
  switch (end.kind) {
    case 'returned':
      return { state: 'SUCCESS', result: end.value }
    case 'failed':
      return { state: 'FAILURE', error: chooseError(end.failure, thrown) }
    case 'retry':
      return { state: 'RETRY', error: end.failure === null ? undefined : chooseError(end.failure, thrown) }
    case 'rejected':
      return { state: 'REJECTED', error: thrown }
    case 'replaced':
    case 'ignored':
      return thrown instanceof Suspended ? {} : { state: 'IGNORED' }
    case 'waiting':
    case 'settled':
      return {}
    case 'lost':
      return { state: 'REJECTED' }
    case 'killed':
      if (end.reason === 'time_limit') return { state: 'FAILURE', error: new TimeLimitExceeded([limitS]) }
      return { state: end.reason === 'terminated' ? 'REVOKED' : 'REJECTED' }
  }
}

/** A `Retry` or an `AbortError` stands for another error, which the worker has put in the failure. */
function chooseError({ exception, traceback }: TaskFailure, thrown: unknown): unknown {
  const candidates = [thrown, (thrown as Partial<Error> | null)?.cause]
  const own = candidates.find((each) => encodeException(each).exc_type === exception.exc_type)
  return own ?? toTaskError(exception, traceback)
}
