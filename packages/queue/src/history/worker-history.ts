import { callKeyOf, exceptionOf, type MessageCodec, type TaskMeta, type TaskValue } from '@celeriac/celery'
import {
  awaitedHeader,
  retryOfHeader,
  type HistoryLogLine,
  type HistoryRecord,
  type HistoryState,
} from '@celeriac/contracts/task-messages'
import type { AppError, CallError, Clock, Delivery } from '@celeriac/core'
import { errorTypeOf, type Logger } from '@celeriac/runtime'
import { waitedHeader, type JournalState } from '../durable/journal-records.ts'
import { answersStep } from '../failures/answers-step.ts'
import { describeInput } from '../failures/failure-input.ts'
import type { FailureWriter } from '../failures/failure-writer.ts'
import { describeForRetry } from '../failures/retry/retried-identity.ts'
import { unknownTaskLabel } from '../worker/plain/metrics.ts'
import type { PlainTask } from '../worker/plain/plain-task.ts'
import type { Settlement, TaskEnd } from '../worker/plain/settling/settlement.ts'
import { attemptRecord, toInstant } from './attempt-record.ts'
import { CallDisplay } from './call-display.ts'
import { CallLog, tapLogger, type CallOutput } from './call-log.ts'
import { CallRecords, type CallRecord, type CallRecordsOptions } from './call-records.ts'
import { HistoryPolicies, type HistorySettings, type KnownTasks } from './history-options.ts'
import { afterUnref, HistorySender, type HistorySenderOptions } from './history-sender.ts'
import { selectSteps } from './recorded-steps.ts'
import { Sampler } from './sampler.ts'
import { hasSecrets } from './shared-outcomes.ts'
import {
  malformedRecord,
  nextAttemptRecord,
  readSentCall,
  taskRecord,
  unreachedRecord,
  type Ending,
  type UnreachedCall,
} from './worker-records.ts'

export interface WorkerHistoryOptions extends HistorySenderOptions, CallRecordsOptions {
  readonly worker: string
  readonly settings: HistorySettings
  readonly tasks: KnownTasks
  readonly failures: FailureWriter | null
  /** Subscribes to the output of calls that run in Python. */
  readonly watchOutput?: (listener: (output: CallOutput) => void) => void
  /** Lists the tasks that have a slot. */
  readonly active: () => readonly PlainTask[]
}

/** A task that runs for this long is recorded as running. */
const longTaskMs = 1_000
/** The broker has forgotten an acknowledged task, so its record is sent sooner. Quicker tasks still cost none. */
const acknowledgedTaskMs = 100

const endStates: Partial<Record<Settlement['outcome'], CallRecord['state']>> = {
  succeeded: 'succeeded',
  ignored: 'succeeded',
  failed: 'failed',
  rejected: 'failed',
  revoked: 'revoked',
}

const overtakingMs = 50

async function all(...writes: readonly (Promise<void> | undefined | false)[]): Promise<void> {
  for (const write of writes) await write
}

/**
 * Decides what a worker records. Every attempt is counted. First-try successes, starts and waits are sampled, and everything
 * else is recorded. Failures also go to the journal, whether or not a scheduler takes records. No method throws.
 */
export class WorkerHistory {
  readonly policies: HistoryPolicies
  readonly codec: MessageCodec
  readonly failures: FailureWriter | null
  readonly records: CallRecords
  readonly #options: WorkerHistoryOptions
  readonly #clock: Clock
  readonly #sender: HistorySender
  readonly #samplers = { succeeded: new Sampler(), running: new Sampler(), waiting: new Sampler() }
  /** Their start is recorded, so their end must be. */
  readonly #running = new WeakSet<PlainTask>()
  /** Their progress, log or steps have changed since their last record. */
  readonly #changed = new WeakSet<PlainTask>()
  readonly #journals = new WeakMap<PlainTask, JournalState>()
  readonly #progress = new WeakMap<PlainTask, TaskValue>()
  readonly #shownProgress = new WeakMap<PlainTask, string>()
  readonly #logs = new WeakMap<PlainTask, CallLog>()
  /** Finds the sender of an output. It is rebuilt when it misses, so that a silent call costs nothing. */
  #byAttempt = new Map<string, PlainTask>()
  /** The outputs of each attempt that was not running when they came. */
  readonly #unplaced = new Map<string, CallOutput[]>()
  #cancelWatch: (() => void) | null = null
  #cancelAcknowledgedWatch: (() => void) | null = null

  constructor(options: WorkerHistoryOptions) {
    this.policies = new HistoryPolicies(options.settings, options.tasks)
    this.codec = options.codec
    this.failures = options.failures
    this.records = new CallRecords(options, this.policies)
    this.#options = options
    this.#clock = options.clock
    this.#sender = new HistorySender(options)
    options.watchOutput?.((output) => this.#noteOutput(output))
  }

  /** The task goes back to the broker until its ETA. */
  recordWaiting(task: PlainTask): void {
    this.#track(task, 'queued')
    if (this.#isSampled(task, 'waiting', this.#clock.now())) this.#add(task, 'waiting')
  }

  noteStarted(task: PlainTask): void {
    this.#track(task, 'running')
    if (task.task.options.acksLate === false) this.#watchAcknowledged()
  }

  /** A handler has not ended at once. One timer watches all tasks, and only while some run. */
  watchRunning(): void {
    this.#cancelWatch ??= (this.#options.after ?? afterUnref)(longTaskMs, this.#recordLongTasks)
  }

  /** A running call's record shows its progress as its result. It is sent once a second at most. */
  noteProgress(task: PlainTask, progress: TaskValue): void {
    this.#progress.set(task, progress)
    this.#changed.add(task)
    this.watchRunning()
  }

  /** The further records of a call hold the end of what its handler writes to this logger. */
  recordLog(task: PlainTask, logger: Logger): Logger {
    if (!this.policies.of(task.name).isRecorded) return logger
    let display: CallDisplay | undefined
    return tapLogger(logger, (level, fields, message) => {
      if (!this.#sender.takesRecords) return
      try {
        display ??= new CallDisplay(readSentCall(task, this.codec), this.policies)
      } catch {
        // Without the call's secrets, nothing can be masked.
        return
      }
      if (task.hasPrivateOutcome) display.hideOutput()
      this.#noteLine(task, { at: this.#clock.now(), level, text: display.logText(fields, message) })
    })
  }

  /** The further records of a durable call describe these steps. While it runs, one is sent once a second at most. */
  noteSteps(task: PlainTask, journal: JournalState): void {
    this.#journals.set(task, journal)
    this.#changed.add(task)
    this.watchRunning()
  }

  /** If it returns a promise, the task must be acknowledged after that. The record of a failure then survives a crash. */
  recordEnd(
    task: PlainTask,
    settlement: Settlement,
    end: TaskEnd,
    durationMs: number,
  ): Promise<void> | undefined {
    // The clock may have been set back, and the recorder refuses negative times.
    const runtimeMs = Math.max(0, durationMs)
    const { outcome, failure } = settlement
    const { isRecorded, isDeclared, hasTags } = this.policies.of(task.name)
    if (hasTags && settlement.acknowledgement !== 'requeue') this.#track(task, endStates[outcome])
    if (!isRecorded && awaitedHeader in task.call.headers && settlement.acknowledgement !== 'requeue')
      if (outcome !== 'returned' && outcome !== 'waiting' && this.#sender.takesRecords)
        this.#sender.add(() => attemptRecord(task.call, outcome, this.#clock.now()))
    if (!isRecorded && !this.policies.undeclared.isRecorded) return undefined
    const isWanted = isRecorded && this.#sender.takesRecords
    if (settlement.acknowledgement === 'requeue' || outcome === 'returned' || outcome === 'waiting') {
      if (isWanted) this.#add(task, 'waiting')
      return undefined
    }
    const isAdded =
      isWanted &&
      (outcome !== 'succeeded' || this.#keepsSuccess(task, runtimeMs)) &&
      this.#add(task, outcome, { end, failure, runtimeMs })
    this.#sender.count(isDeclared ? task.name : unknownTaskLabel, task.queue, outcome, runtimeMs, isAdded)
    if (isAdded && outcome === 'retried' && end.kind === 'retry') this.#addNextAttempt(task, end)
    const hasFailed = isRecorded && (outcome === 'failed' || outcome === 'rejected')
    if (!hasFailed && outcome !== 'revoked' && task.call.headers[retryOfHeader] === undefined)
      return undefined
    return all(
      isAdded && (hasFailed || outcome === 'revoked') && this.#sender.flush(),
      hasFailed &&
        this.#keep(task, () =>
          taskRecord(task, outcome, this.#clock.now(), this, { end, failure, runtimeMs }),
        ),
      this.failures?.claim(task.call).then(() => undefined),
    )
  }

  /** The worker that stored this end may have died before it recorded it. That worker's record takes precedence. */
  recordStoredEnd(task: PlainTask, meta: TaskMeta): Promise<void> | undefined {
    if (!this.policies.of(task.name).isRecorded) return undefined
    const state = meta.status === 'SUCCESS' ? 'succeeded' : meta.status === 'REVOKED' ? 'revoked' : 'failed'
    const build = (): HistoryRecord => {
      // The end may be that of a merged call, of a later attempt, or of another call with this id.
      task.hasPrivateOutcome =
        task.limited !== null || this.policies.of(task.name).redact.size > 0 || hasSecrets(task, this)
      const failure =
        state === 'succeeded' ? null : { exception: exceptionOf(meta), traceback: meta.traceback }
      const end: TaskEnd = failure ? { kind: 'failed', failure } : { kind: 'returned', value: meta.result }
      const at = toInstant(meta.date_done) ?? this.#clock.now()
      return { ...taskRecord(task, state, at, this, { end, failure, runtimeMs: 0 }), worker: meta.worker }
    }
    const isAdded = this.#sender.takesRecords && this.#sender.add(build)
    if (state === 'succeeded') return undefined
    return all(isAdded && this.#sender.flush(), state === 'failed' && this.#keep(task, build))
  }

  /** Records the end of a call that no worker holds, such as one whose replacement has failed. */
  recordUnreached(
    call: UnreachedCall,
    rootId: string,
    error: Pick<CallError, 'type' | 'message'>,
    causes: readonly string[] | null,
    isListed = true,
  ): Promise<void> | undefined {
    if (!this.policies.of(call.task).isRecorded) return undefined
    const record = {
      ...unreachedRecord(call, rootId, error, causes, this.#clock.now()),
      worker: this.#options.worker,
    }
    const isAdded = this.#sender.takesRecords && this.#sender.add(() => record)
    return all(
      isAdded && this.#sender.flush(),
      isListed && causes !== null && this.failures?.add(record, call.token),
    )
  }

  /** A message without an id cannot be recorded. It is only parked. */
  recordMalformed(delivery: Delivery, error: AppError): Promise<void> | undefined {
    const { id = delivery.correlationId, task } = delivery.headers ?? {}
    const name = typeof task === 'string' ? task : ''
    const { isRecorded, isDeclared } = this.policies.of(name)
    if (typeof id !== 'string' || id === '' || !isRecorded) return undefined
    const identity = { id, name, worker: this.#options.worker }
    const record = malformedRecord(delivery, identity, error, this.#clock.now())
    const isAdded = this.#sender.takesRecords && this.#sender.add(() => record)
    this.#sender.count(isDeclared ? name : unknownTaskLabel, delivery.queue, 'failed', 0, isAdded)
    return all(isAdded && this.#sender.flush(), this.failures?.add(record, 'malformed'))
  }

  stop(): Promise<void> {
    this.#cancelWatch?.()
    this.#cancelAcknowledgedWatch?.()
    this.failures?.stop()
    return all(this.#sender.stop(), this.records.flush())
  }

  #noteOutput(output: CallOutput): void {
    const key = `${output.id}/${output.retries}`
    if (this.#unplaced.get(key)?.push(output) !== undefined) return
    if (this.#byAttempt.get(key)?.running == null) this.#indexRunning()
    const task = this.#byAttempt.get(key)
    if (task !== undefined) return this.#placeOutput(task, output)
    // A call that was sent ahead can speak before the worker has heard that the call before it has ended.
    if (this.#unplaced.size === 0) this.#clock.after(overtakingMs, () => this.#placeLate())
    this.#unplaced.set(key, [output])
  }

  #placeLate(): void {
    this.#indexRunning()
    for (const [key, outputs] of this.#unplaced) {
      const task = this.#byAttempt.get(key)
      if (task !== undefined) for (const output of outputs) this.#placeOutput(task, output)
    }
    this.#unplaced.clear()
  }

  #indexRunning(): void {
    const running = this.#options.active().filter((task) => task.running !== null)
    this.#byAttempt = new Map(running.map((task) => [`${task.id}/${task.call.retries}`, task]))
  }

  #placeOutput(task: PlainTask, { progress, line }: CallOutput): void {
    if (line !== undefined) return this.#noteLine(task, line)
    this.#shownProgress.set(task, progress ?? '')
    this.#changed.add(task)
    this.watchRunning()
  }

  #noteLine(task: PlainTask, line: HistoryLogLine): void {
    const log = this.#logs.get(task) ?? new CallLog()
    log.add(line)
    this.#logs.set(task, log)
    this.#changed.add(task)
    this.watchRunning()
  }

  #track(task: PlainTask, state: CallRecord['state'] | undefined): void {
    if (state !== undefined && this.policies.of(task.name).hasTags)
      this.records.add(task.name, () => readSentCall(task, this.codec), task.queue, state)
  }

  async #keep(task: PlainTask, build: () => HistoryRecord): Promise<void> {
    try {
      if (answersStep(task.call) || this.failures === null) return
      const record = build()
      const input = describeInput(record, readSentCall(task, this.codec), this.policies)
      await this.failures.add({ ...record, kept: describeForRetry(task), input }, callKeyOf(task.call))
    } catch (error) {
      this.#options.logger.warn(
        { exc_type: errorTypeOf(error), task_id: task.id },
        'a failed call cannot be listed',
      )
    }
  }

  /** A success that may follow an earlier record of its call is never sampled out. */
  #keepsSuccess(task: PlainTask, runtimeMs: number): boolean {
    const { call, startedAt } = task
    if (call.retries > 0 || call.replacedTaskNesting > 0 || task.returns > 0) return true
    if (call.headers[retryOfHeader] !== undefined || this.#running.has(task)) return true
    if (call.headers[waitedHeader] !== undefined || awaitedHeader in call.headers) return true
    return this.#isSampled(task, 'succeeded', startedAt === null ? this.#clock.now() : startedAt + runtimeMs)
  }

  #isSampled({ name }: PlainTask, state: 'succeeded' | 'running' | 'waiting', at: number): boolean {
    const { isRecorded, perSecond } = this.policies.of(name)
    return isRecorded && this.#sender.takesRecords && this.#samplers[state].admit(name, perSecond, at)
  }

  #add(task: PlainTask, state: HistoryState, ending?: Ending): boolean {
    const progress = state === 'running' ? this.#progress.get(task) : undefined
    const journal = this.#journals.get(task)
    this.#changed.delete(task)
    return this.#sender.add(() => {
      const record = taskRecord(task, state, this.#clock.now(), this, ending, progress)
      if (state === 'running' && this.#shownProgress.has(task)) record.result = this.#shownProgress.get(task)
      const log = (ending?.end.kind === 'settled' && ending.end.log) || this.#logs.get(task)?.describe()
      if (log !== undefined) record.log = log
      if (journal === undefined) return record
      record.steps = selectSteps(journal)
      // The recorder puts `running` last within one millisecond, and would then presume the waiting call lost.
      if (state === 'waiting' && this.#running.has(task)) record.at += 1
      return record
    })
  }

  #addNextAttempt(task: PlainTask, end: Extract<TaskEnd, { kind: 'retry' }>): void {
    this.#sender.add(() => nextAttemptRecord(task, end, this.#clock.now()))
  }

  #watchAcknowledged(): void {
    const after = this.#options.after ?? afterUnref
    this.#cancelAcknowledgedWatch ??= after(acknowledgedTaskMs, this.#recordAcknowledgedTasks)
  }

  /** Sampling may put off such a record, but only until the task is a long one. */
  readonly #recordAcknowledgedTasks = (): void => {
    this.#cancelAcknowledgedWatch = null
    const now = this.#clock.now()
    for (const task of this.#options.active()) {
      if (task.task.options.acksLate !== false || task.running === null || this.#running.has(task)) continue
      if (!this.policies.of(task.name).isRecorded) continue
      const ranMs = now - (task.startedAt ?? now)
      const isDue =
        ranMs >= longTaskMs || (ranMs >= acknowledgedTaskMs && this.#isSampled(task, 'running', now))
      if (isDue && this.#sender.takesRecords) {
        this.#running.add(task)
        if (this.#add(task, 'running')) void this.#sender.flush()
      } else this.#watchAcknowledged()
    }
  }

  readonly #recordLongTasks = (): void => {
    this.#cancelWatch = null
    const now = this.#clock.now()
    for (const task of this.#options.active()) {
      if (task.running === null || (this.#running.has(task) && !this.#changed.has(task))) continue
      const isLong = task.startedAt !== null && now - task.startedAt >= longTaskMs
      if (isLong && this.#isSampled(task, 'running', now) && this.#add(task, 'running'))
        this.#running.add(task)
      else this.watchRunning()
    }
  }
}
