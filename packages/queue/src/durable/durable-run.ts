/**
 * The worker's side of one run of a durable call.
 *
 *   open the journal ─▶ record steps ─┬▶ record the end ─▶ settle ─▶ acknowledge ─▶ release the journal
 *                                     └▶ release the journal with the message in it ─▶ acknowledge
 *
 * Parking is one write, which also looks for the awaited events, so no crash can lose a wake-up. A run that has been taken
 * over cannot tell whether the new owner's delivery is still valid, so it leaves its message in the journal as a standby.
 */
import { returnsHeader, wordsOf } from '@celeriac/celery'
import type { JournalWait } from '@celeriac/core'
import { Lease } from '../limits/lease.ts'
import { StoredCall } from '../limits/stored-call.ts'
import { Abandoned } from '../worker/delivery/patience.ts'
import { failureOf } from '../worker/plain/handler-outcome.ts'
import { isArgumentsFailure, willWait } from '../worker/plain/newer-worker.ts'
import type { PlainTask } from '../worker/plain/plain-task.ts'
import type { Job, JobEnd, JobHost, RunningJob, TaskPool } from '../worker/pool/task-pool.ts'
import { CallJournal, TakenOver } from './call-journal.ts'
import type { DurableDeps } from './durable-deps.ts'
import { findKeepMs, recordEnd } from './end-call.ts'
import { dayMs, keptMs, type JournalRecord } from './journal-records.ts'
import { findNextOffer, hasWaited, leftHeader, measureWait } from './left-calls.ts'
import { findLostStep, lostStepError } from './lost-steps.ts'
import { OpenWaits } from './open-waits.ts'
import { GuardedJob } from '../worker/pool/guarded-job.ts'
import { keepStored, leadsGroup } from './kept-place.ts'
import { createParkedEntry } from './parked-entry.ts'
import {
  StepError,
  type EndedStep,
  type KeptInput,
  type KnownStep,
  type StepGap,
  type StepReply,
  type StepRequest,
} from './step-protocol.ts'

type Answer = Omit<Extract<StepReply, { kind: 'steps' }>, 'kind' | 'journalId'>

const unopenedDelayMs = 4_000
const waiting: JobEnd = { kind: 'waiting' }
const handedBack: JobEnd = { kind: 'killed', reason: 'handed_back' }
const ignoresLoss = { onLost: (): void => {}, onExpired: (): void => {} }

/** A run that lasts holds this lease, which tells that its standby is not needed. */
export const runLeaseOf = (run: string): string => `claim:${run}`

export class DurableRun {
  readonly #task: PlainTask
  readonly #deps: DurableDeps
  readonly #journal: CallJournal
  readonly #waits: OpenWaits
  #state: 'new' | 'open' | 'unopened' | 'suspended' | 'left' | 'taken_over' | 'abandoned' = 'new'
  #failed: readonly string[] = []
  #caught: readonly string[] = []
  #hasHandlerEnded = false
  #isStopped = false
  #asking: Promise<unknown> = Promise.resolve()
  #hasEnded = false
  #keepMs: number | null = null

  constructor(task: PlainTask, deps: DurableDeps) {
    this.#task = task
    this.#deps = deps
    this.#journal = new CallJournal(task, deps)
    this.#waits = new OpenWaits(task, this.#journal, deps)
  }

  start(pool: TaskPool, job: Job): RunningJob {
    const { clock, leases } = this.#deps
    const { run: holder } = this.#journal
    const host: JobHost = {
      logger: job.host.logger,
      updateState: (state, meta) => job.host.updateState(state, meta),
      apply: (signature, options) => job.host.apply(signature, options),
      addToChord: (signature) => job.host.addToChord(signature),
      askJournal: (request) => (this.#asking = this.#answer(request)),
    }
    const limit = { kind: 'claim', key: runLeaseOf(holder), max: 1 } as const
    const lease = new Lease(limit, { holder, askedAt: clock.now() }, leases, ignoresLoss)
    const running = pool.run({ ...job, host })
    const end = Promise.resolve(running.end)
      .then((given) => this.#finish(given))
      .catch((error: unknown): JobEnd =>
        error instanceof Abandoned ? handedBack : { kind: 'failed', failure: failureOf(error) },
      )
      .finally(() => lease.stopRenewing())
    return new GuardedJob(running, end)
  }

  /** Leaves a call whose task is unknown or not durable here. @throws Abandoned */
  async leaveUnrun(): Promise<JobEnd> {
    await this.#deps.insist(() => this.#journal.take())
    return this.#leave()
  }

  /** Call it when the task is settled, because it removes the standby. The journal expires later if this fails. */
  async release(): Promise<void> {
    if (this.#keepMs === null) return
    await this.#journal.write({ action: 'release', keepMs: this.#keepMs }).catch(() => undefined)
  }

  async #answer(request: StepRequest): Promise<StepReply> {
    try {
      if (this.#hasEnded || (this.#state !== 'new' && this.#state !== 'open')) return { kind: 'leave' }
      const answer = request.kind === 'open' ? await this.#open(request.offer) : await this.#perform(request)
      if (this.#state === 'open')
        return { kind: 'steps', journalId: this.#journal.state.journalId, ...answer }
    } catch (error) {
      if (error instanceof TakenOver) this.#state = 'taken_over'
      else if (error instanceof Abandoned) this.#state = 'abandoned'
      else if (error instanceof StepError || this.#state === 'open')
        return { kind: 'fault', message: wordsOf(error) }
      else {
        this.#state = 'unopened'
        this.#deps.reportStore(error)
      }
    }
    return { kind: 'leave' }
  }

  /** Newer code marks the journal before it runs a step, so that even a step which is never recorded keeps older code away. */
  async #open(offer?: KeptInput): Promise<Answer> {
    const [journal, { call }] = [this.#journal, this.#task]
    if (this.#state === 'new') await journal.open(offer)
    this.#state = 'open'
    const { state, own } = journal
    const isHandover = own?.source !== state.source
    const isOlder =
      (state.source !== undefined || own?.code !== state.code) && (own?.version ?? 0) < (state.version ?? 0)
    if (isHandover && isOlder && this.#mayWait) this.#state = 'left'
    else if (isHandover) await journal.append([journal.note({ ...own })])
    const foreign = [...state.recordedBy]
      .filter(([, { source }]) => source !== own?.source)
      .map(([name]) => name)
    const isDone = ({ outcome }: Partial<KnownStep> = {}): boolean =>
      outcome !== undefined && !outcome.failure
    const hasTakenOffer = offer !== undefined && state.journalId === journal.run
    const start = {
      input: hasTakenOffer ? undefined : state.input,
      hasTakenOffer,
      wasAccepted: state.input === undefined && call.retries === 0 && hasWaited(call),
      expected: [...state.expected],
      optional: foreign.filter((name) => !state.expected.has(name) && isDone(state.steps.get(name))),
      renamed: state.renamed,
      isLoose: state.isLoose,
      isChanged: foreign.length > 0,
      hasOneVersion: state.hasOneVersion,
      isHandover,
    }
    const steps = [...state.steps.values()].map(({ name, kind, outcome, tries, isSent = false }) => ({
      name,
      kind,
      isSent,
      tries,
      ...(outcome && { outcome }),
    }))
    return { steps, start }
  }

  get #mayWait(): boolean {
    return measureWait(this.#task.call, this.#deps.app, this.#deps.clock.now()).leftMs > 0
  }

  /**
   * Leaves a call that does not fit this code. When its wait is over, the call stops if a recorded step is gone, and
   * otherwise goes on. @throws StepError
   */
  async #judge(gap: StepGap, isMismatch: boolean, finished: readonly EndedStep[]): Promise<void> {
    const [journal, { call, task }] = [this.#journal, this.#task]
    const lost = findLostStep(gap, journal.state, call, await this.#deps.versions.find(task))
    if (lost === undefined && !isMismatch) return
    const mayWait = this.#mayWait
    if (lost === undefined && !mayWait)
      return journal.append([journal.note({ optional: gap.skipped, passed: gap.skipped })])
    // This code cannot finish the call, so it withdraws its version. Otherwise older workers would leave the call too.
    const withdrawn = journal.state.hasOneVersion ? [] : [journal.note({ version: 0 })]
    const records = [...this.#recordOutcomes(finished), ...withdrawn]
    if (records.length > 0) await journal.append(records)
    if (lost === undefined || mayWait) return void (this.#state = 'left')
    this.#isStopped = true
    throw lostStepError(journal.identify(lost, 'step').label)
  }

  async #perform(request: Exclude<StepRequest, { kind: 'open' }>): Promise<Answer> {
    const journal = this.#journal
    const notes = request.notes === undefined ? [] : [journal.note(request.notes)]
    this.#caught = request.caught ?? []
    if (request.gap !== undefined)
      await this.#judge(
        request.gap,
        request.isMismatch === true,
        request.kind === 'sync' ? request.finished : [],
      )
    if (this.#state === 'left') return { steps: [] }
    if (request.kind !== 'sync' && notes.length > 0) await journal.append(notes)
    if (request.kind === 'suspend') {
      this.#state = 'suspended'
      return { steps: [] }
    }
    if (request.kind === 'end') {
      this.#hasHandlerEnded = true
      this.#failed = request.failed
      return { steps: [] }
    }
    const finished = [...notes, ...this.#recordOutcomes(request.finished)]
    const due: string[] = []
    let over: readonly JournalRecord[] = []
    try {
      if (request.waits.length > 0 || this.#waits.hasOpen) over = await this.#waits.update(request.waits, due)
    } catch (error) {
      await journal.append(finished)
      throw error
    }
    const records = [...over, ...finished]
    await journal.append(records)
    const steps = records.filter((record) => 'name' in record)
    for (const { name } of steps) this.#waits.dropAnswers(name)
    return { steps, due }
  }

  #recordOutcomes(finished: readonly EndedStep[]): readonly JournalRecord[] {
    return finished.map(({ name, kind, outcome }) => this.#journal.recordOutcome(name, kind, outcome))
  }

  async #finish(end: JobEnd): Promise<JobEnd> {
    this.#hasEnded = true
    if (end.kind === 'killed' && end.reason === 'handed_back') return end
    await this.#asking
    const isTerminated = end.kind === 'killed' && end.reason === 'terminated'
    const steps =
      end.kind === 'retry' ? [] : this.#caught.map((name) => this.#journal.state.steps.get(name)?.label)
    if (steps.length > 0)
      this.#deps.logger.warn(
        { task: this.#task.name, task_id: this.#task.id, steps: steps.slice(0, 20) },
        "the handler has caught a step's error, so retryFor does not retry it; give the step its own retries",
      )
    if (this.#state === 'abandoned') return handedBack
    if (this.#state === 'unopened') return this.#sendBack()
    if (this.#state === 'taken_over') return this.#standBy()
    if (this.#state === 'suspended' && !isTerminated) return this.#park()
    try {
      if (!this.#hasHandlerEnded && (await willWait(this.#task, end, this.#deps))) {
        this.#task.isRefused = true
        return end
      }
      // Middleware or the schema has ended the call. The journal is opened all the same, so that a retry finds its steps.
      if (this.#state === 'new') await this.#open().catch(() => undefined)
      if (this.#state === 'left' && !isTerminated) return await this.#leave()
      this.#task.isRefused = !this.#hasHandlerEnded && isArgumentsFailure(end)
      if (this.#journal.state.journalId === '') return end
      await recordEnd(this.#journal, this.#task, end, this.#failed, this.#deps)
      this.#keepMs = this.#isStopped ? keptMs.stopped : findKeepMs(this.#journal, end, this.#deps.clock.now())
      return end
    } catch (error) {
      if (error instanceof TakenOver) return this.#standBy()
      throw error
    }
  }

  /** If this worker was not standing back, a worker with the right code had no head start, so the next round offers the call again. */
  async #leave(): Promise<JobEnd> {
    const [task, deps] = [this.#task, this.#deps]
    const wait = measureWait(task.call, deps.app, deps.clock.now(), task.task.options.durable !== true)
    if (task.call.headers[leftHeader] !== wait.header)
      deps.logger.warn(
        { task: task.name, task_id: task.id, wait_s: Math.round(wait.leftMs / 1_000) },
        'this code does not fit a durable call, which waits for a newer worker; if you have renamed or removed a step, declare it in formerSteps',
      )
    task.left = wait.header
    const { now } = await deps.insist(() => deps.journal.read('clock'))
    const stoodBack = deps.standBack(task.queue, now, wait.leftMs)
    return this.#park(findNextOffer(now, stoodBack ? wait : { ...wait, waitedMs: 0 }), [])
  }

  async #park(dueAt = this.#waits.dueAt, watches = this.#waits.watches): Promise<JobEnd> {
    const [task, deps] = [this.#task, this.#deps]
    const isRevoked = deps.revoked.findCovering(task.id, task.deliveries) !== undefined
    const wait = this.#createWait(isRevoked ? 0 : dueAt, watches)
    const { isAccepted, now } = await this.#journal.write({ action: 'release', wait })
    if (!isAccepted) return this.#standBy()
    // The journal wakes the call. This review only frees the group if the journal is lost.
    if (wait.isInLine) keepStored(task, Math.max(0, wait.dueAt - now) + dayMs)
    deps.poll(task.queue)
    return waiting
  }

  async #standBy(): Promise<JobEnd> {
    const task = this.#task
    const { logger, clock, leases } = this.#deps
    const wait = this.#createWait(clock.now() + leases.leaseMs, [])
    logger.warn(
      { task: task.name, task_id: task.id },
      'another run has taken over a durable call; this one stops',
    )
    // A delivery that was attached as a repeat may be the call coming back from a later wait.
    for (const delivery of task.deliveries.splice(1)) delivery.requeue()
    if (wait.isInLine) keepStored(task, leases.leaseMs)
    else await this.#journal.write({ action: 'standby', wait })
    return waiting
  }

  /** The store is unreachable or full, so the call frees its slot for other tasks. */
  async #sendBack(): Promise<JobEnd> {
    const task = this.#task
    const [delivery] = task.deliveries
    task.isSentBack = true
    keepStored(task, unopenedDelayMs)
    if (StoredCall.of(delivery) !== undefined) return waiting
    const noted = task.returns > 0 ? { [returnsHeader]: task.returns } : {}
    if ((await this.#deps.delays.send(delivery, unopenedDelayMs, noted)) === 'confirmed') return waiting
    await this.#deps.patience.pause(unopenedDelayMs)
    return handedBack
  }

  #createWait(dueAt: number, watches: readonly string[]): JournalWait {
    const task = this.#task
    // The call can come back before this delivery is acknowledged, and must not be taken for a repeat of it.
    task.isSentBack = true
    const message = JSON.stringify(createParkedEntry(task, this.#journal, this.#deps))
    return { queue: task.queue, dueAt, watches, message, isInLine: leadsGroup(task) }
  }
}
