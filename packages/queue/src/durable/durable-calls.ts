import type { TaskCall } from '@celeriac/celery'
import { retryOfHeader } from '@celeriac/contracts/task-messages'
import { isAppError, type Delivery } from '@celeriac/core'
import { backoffMs } from '@celeriac/runtime'
import { ControlClient } from '../control/control-client.ts'
import type { AppLimits } from '../limits/app-limits.ts'
import type { Limiter } from '../limits/limiter.ts'
import type { StoredRevocations } from '../revocation/stored-revocations.ts'
import { StoredCall } from '../limits/stored-call.ts'
import { refuseEviction } from '../schedules/refuse-eviction.ts'
import { Abandoned, retryBackoff } from '../worker/delivery/patience.ts'
import type { TaskOutcome } from '../worker/plain/metrics.ts'
import { isUnknownTask, willWait } from '../worker/plain/newer-worker.ts'
import type { PlainTask } from '../worker/plain/plain-task.ts'
import type { RegisteredTask } from '../worker/plain/app/registered-task.ts'
import type { TaskEnd } from '../worker/plain/settling/settlement.ts'
import type { TaskRunDeps } from '../worker/plain/task-run.ts'
import type { Job, RunningJob, TaskPool } from '../worker/pool/task-pool.ts'
import { CallJournal } from './call-journal.ts'
import { answerExchangeOf, createAnswerTask } from './children.ts'
import { CodeVersions } from './code-versions.ts'
import { DueFeed } from './due-feed.ts'
import type { DurableDeps } from './durable-deps.ts'
import { DurableRun } from './durable-run.ts'
import { recordEnd } from './end-call.ts'
import { sweepEvents } from './event-archive.ts'
import { hasRunBefore, journalPrefixOf, keptMs, mergedKeyOf } from './journal-records.ts'
import { hasWaited, measureWait } from './left-calls.ts'

const warningIntervalMs = 60_000
const sweepIntervalMs = 3_600_000

/** The durable calls of one worker. It touches no server unless the application has a durable task. */
export class DurableCalls {
  readonly #limits: AppLimits
  readonly #limiter: Limiter
  readonly #deps: DurableDeps
  readonly #feeds = new Map<string, DueFeed>()
  readonly #runs = new WeakMap<PlainTask, DurableRun>()
  readonly #queues = new Set<string>()
  #stopWatchingTasks: (() => void) | undefined
  #stopWatching: (() => void) | undefined
  #isStopped = false
  #sweptAt = Number.NEGATIVE_INFINITY
  #warnedAt = Number.NEGATIVE_INFINITY

  constructor(limits: AppLimits, limiter: Limiter, revocations: StoredRevocations, deps: TaskRunDeps) {
    this.#limits = limits
    this.#limiter = limiter
    this.#deps = {
      ...deps,
      journal: limits.journal,
      versions: new CodeVersions(limits.journal),
      leases: limiter.leaseDeps,
      insist: (work) => this.#insist(work),
      reportStore: (err) => this.#reportStore(err),
      revoke: (ids, terminate = false) => this.#revoke(ids, terminate, revocations),
      cleanUp: () => this.#cleanUp(),
      poll: (queue) => this.#feeds.get(queue)?.request(),
      standBack: (queue, now, forMs) => this.#feeds.get(queue)?.standBack(now, forMs) ?? false,
    }
  }

  get isBusy(): boolean {
    return [...this.#feeds.values()].some(({ isBusy }) => isBusy)
  }

  /** An unreachable store does not stop the other tasks. @throws AppError CONFIG_INVALID, STORE_SCHEMA_OLDER */
  async start(): Promise<void> {
    const { app, leases } = this.#deps
    this.#stopWatchingTasks ??= app.tasks.watch?.((name) => {
      if (app.tasks.find(name)?.options.durable === true) leases.track(this.#addLateTask())
    })
    if (!this.#limits.hasDurable) return
    try {
      await refuseEviction(this.#limits.address, 'durable tasks')
      await this.#deps.journal.open()
      // Versions are ordered by the start of their workers, not by their first calls.
      const tasks = app.tasks.names().flatMap((name) => app.tasks.find(name) ?? [])
      await Promise.all(
        tasks.filter(({ options }) => options.durable).map((task) => this.#deps.versions.find(task)),
      )
    } catch (error) {
      if (!isAppError(error) || !error.retryable) throw error
    }
  }

  /** Rejects with BROKER_UNAVAILABLE. */
  async addQueue(queue: string): Promise<void> {
    this.#queues.add(queue)
    if (this.#limits.hasDurable) await this.#serve(queue)
  }

  async #addLateTask(): Promise<void> {
    // The application registers the task's limits after it has reported the task.
    await Promise.resolve()
    const { logger, patience } = this.#deps
    await this.start().catch((err: unknown) => logger.error({ err }, 'the limit store cannot keep journals'))
    for (const queue of this.#queues)
      if (!this.#feeds.has(queue))
        await patience.call(() => Promise.all([this.#serve(queue), this.#limiter.addQueue(queue)]))
  }

  async #serve(queue: string): Promise<void> {
    const { broker, topology, journal } = this.#deps
    const exchange = answerExchangeOf(topology.prefix)
    await broker.declare({
      exchanges: [{ name: exchange, type: 'direct', isDurable: true }],
      bindings: [{ exchange, queue, routingKey: queue }],
    })
    if (this.#isStopped || this.#feeds.has(queue)) return
    this.#feeds.set(queue, new DueFeed(queue, this.#deps, () => this.#limiter.poll()))
    this.#stopWatching ??= journal.inMemory?.watchWaits(() => this.#poll())
    this.#deps.poll(queue)
  }

  stopTaking(): void {
    this.#isStopped = true
    this.#stopWatchingTasks?.()
    this.#stopWatching?.()
    for (const feed of this.#feeds.values()) feed.stop()
  }

  /** Finds the built-in tasks by which children answer. */
  findTask(name: string): RegisteredTask | null {
    return createAnswerTask(name, async (write) => {
      await this.#insist(() => this.#deps.journal.write(write))
      this.#poll()
    })
  }

  /** Wraps the pool of a durable task, so that its handler has a journal. */
  guard(task: PlainTask, pool: TaskPool): TaskPool {
    if (task.task.options.durable !== true) return pool
    const { isolation, children } = pool
    const durable = new DurableRun(task, this.#deps)
    this.#runs.set(task, durable)
    const run = (job: Job): RunningJob => durable.start(pool, job)
    return { isolation, children, run, resize: (size) => pool.resize(size), stop: () => pool.stop() }
  }

  onEnded(task: PlainTask, outcome: TaskOutcome): void {
    const run =
      task.task.options.durable === true && outcome !== 'returned' ? this.#runs.get(task) : undefined
    if (run !== undefined) this.#deps.leases.track(run.release())
  }

  /** Tells whether the call has waited as a durable one, and still waits for code in which its task is durable. */
  awaitsOtherCode(task: RegisteredTask | null, call: TaskCall, delivery: Delivery): boolean {
    if (task?.options.durable === true || !hasWaited(call)) return false
    const { app, clock, journal } = this.#deps
    // An entry with `awayUntil` never runs. It only holds the place of its retry.
    if (!journal.isAvailable || StoredCall.of(delivery)?.note.awayUntil !== undefined) return false
    return measureWait(call, app, clock.now(), true).leftMs > 0
  }

  /** Gives the end of a call that `awaitsOtherCode`. */
  async leave(task: PlainTask): Promise<TaskEnd> {
    try {
      if (!this.#feeds.has(task.queue)) await this.#serve(task.queue)
      return await new DurableRun(task, this.#deps).leaveUnrun()
    } catch {
      return { kind: 'killed', reason: 'handed_back' }
    }
  }

  /** Settles a call that does not run. One that has run before ends its journal and its children first. */
  async endUnrun(task: PlainTask, end: TaskEnd, settle: () => Promise<void>): Promise<void> {
    const deps = this.#deps
    if (end.kind === 'failed' && task.mergedWith && task.task.options.durable === true)
      await this.#noteMerged(task.id, task.mergedWith)
    const isRetriable = end.kind === 'refused' || (end.kind === 'failed' && hasRunBefore(task.call, false))
    // The retry of a task that is unknown here may be durable, and must pass its steps on like any other.
    const isUnknownRetry =
      isUnknownTask(end) && retryOfHeader in task.call.headers && deps.journal.isAvailable
    const isDurable = isUnknownRetry || deps.tasks.find(task.name)?.options.durable === true
    if (!isRetriable || !isDurable || (await willWait(task, end, deps))) return settle()
    const journal = new CallJournal(task, deps)
    const report = (err: unknown): void => {
      if (!(err instanceof Abandoned))
        deps.logger.warn(
          { err, task: task.name, task_id: task.id },
          'the journal of a call that did not run was not closed',
        )
    }
    const close = async (): Promise<void> => {
      if ((await deps.journal.read(journal.key)).entries.length > 0) await journal.take()
      // A retry that never ran must still pass the finished steps on to the next one.
      else if (retryOfHeader in task.call.headers) await journal.open()
      else return
      await recordEnd(journal, task, end, [], deps)
    }
    await this.#insist(close).catch(report)
    await settle()
    if (journal.state.end !== null)
      await journal.write({ action: 'release', keepMs: keptMs.failed }).catch(report)
  }

  /** Wakes these calls, so that revoked ones end now. */
  withdraw(taskIds: Iterable<string>): void {
    if (this.#feeds.size === 0) return
    const prefixes = [...taskIds].map(journalPrefixOf)
    const woken = this.#insist(() => this.#deps.journal.wake(prefixes))
    // A call that is not woken is still refused when it is due.
    this.#deps.leases.track(
      woken.then(
        () => this.#poll(),
        () => undefined,
      ),
    )
  }

  /** Its retry must go on from the steps of the call that ran, or a double click could be charged twice. */
  async #noteMerged(id: string, leaderId: string): Promise<void> {
    const write = { key: mergedKeyOf(id), entries: [{ name: leaderId, value: '' }], keepMs: keptMs.failed }
    await this.#insist(() => this.#deps.journal.write({ ...write, action: 'put' })).catch((err: unknown) =>
      this.#reportStore(err),
    )
  }

  #cleanUp(): void {
    const { clock, journal, logger } = this.#deps
    journal.cleanUp()
    if (clock.now() - this.#sweptAt < sweepIntervalMs) return
    this.#sweptAt = clock.now()
    // The next sweep makes up for a failure.
    sweepEvents(journal).catch((err: unknown) => logger.debug({ err }, 'old events were not deleted'))
  }

  #poll(): void {
    for (const feed of this.#feeds.values()) feed.request()
  }

  async #revoke(ids: readonly string[], terminate: boolean, revocations: StoredRevocations): Promise<void> {
    const { app, broker, topology, clock, logger, patience } = this.#deps
    const { controlSerializer: serializer = 'json' } = app
    const control = new ControlClient({
      broker: async () => broker,
      prefix: topology.prefix,
      clock,
      logger,
      serializer,
    })
    // Every worker gets the same time, so that none takes the step's next attempt for revoked.
    const at = this.#deps.revoked.timeOfNewCall()
    await revocations.keep(ids, at)
    try {
      await patience.call(() =>
        control.broadcast('revoke', { task_id: ids, terminate, signal: 'SIGTERM', revoked_at: at }),
      )
    } finally {
      await control.stop()
    }
  }

  async #insist<Result>(work: () => Promise<Result>): Promise<Result> {
    const { patience } = this.#deps
    for (let tries = 0; !patience.isAbandoned; tries++) {
      try {
        return await work()
      } catch (error) {
        if (!isAppError(error) || !error.retryable) throw error
        this.#reportStore(error)
        await patience.pause(backoffMs(retryBackoff, tries))
      }
    }
    throw new Abandoned()
  }

  #reportStore(err: unknown): void {
    const { clock, logger } = this.#deps
    if (clock.now() - this.#warnedAt < warningIntervalMs) return
    this.#warnedAt = clock.now()
    logger.warn({ err }, 'the limit store cannot keep journals; durable tasks wait for it')
  }
}
