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
import type { PlainTask } from '../worker/plain/plain-task.ts'
import type { Job, JobEnd, JobHost, RunningJob, TaskPool } from '../worker/pool/task-pool.ts'
import { CallJournal, TakenOver } from './call-journal.ts'
import type { DurableDeps } from './durable-deps.ts'
import { findKeepMs, recordEnd } from './end-call.ts'
import { dayMs } from './journal-records.ts'
import { OpenWaits } from './open-waits.ts'
import { GuardedJob } from '../worker/pool/guarded-job.ts'
import { createParkedEntry, keepStored, leadsGroup } from './parked-entry.ts'
import { StepError, type KnownStep, type StepReply, type StepRequest } from './step-protocol.ts'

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
  #state: 'new' | 'open' | 'unopened' | 'suspended' | 'taken_over' | 'abandoned' = 'new'
  #failed: readonly string[] = []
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
      askJournal: (request) => (this.#asking = this.#answer(request, host)),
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

  /** Call it when the task is settled, because it removes the standby. The journal expires later if this fails. */
  async release(): Promise<void> {
    if (this.#keepMs === null) return
    await this.#journal.write({ action: 'release', keepMs: this.#keepMs }).catch(() => undefined)
  }

  async #answer(request: StepRequest, host: JobHost): Promise<StepReply> {
    try {
      if (this.#hasEnded || (this.#state !== 'new' && this.#state !== 'open')) return { kind: 'leave' }
      if (request.kind === 'suspend') this.#state = 'suspended'
      else
        return {
          kind: 'steps',
          steps: await this.#perform(request, host),
          journalId: this.#journal.state.journalId,
        }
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

  async #perform(
    request: Exclude<StepRequest, { kind: 'suspend' }>,
    host: JobHost,
  ): Promise<readonly KnownStep[]> {
    const journal = this.#journal
    if (request.kind === 'open') {
      if (this.#state === 'new') await journal.open()
      this.#state = 'open'
      return [...journal.state.steps.values()].map(({ name, kind, outcome, isSent = false }) => ({
        name,
        kind,
        isSent,
        ...(outcome && { outcome }),
      }))
    }
    if (request.kind === 'end') {
      this.#failed = request.failed
      const steps = request.unread.slice(0, 20).map((name) => journal.state.steps.get(name)?.label)
      if (steps.length > 0) host.logger.warn({ steps }, 'the handler no longer uses some recorded steps')
      return []
    }
    const finished = request.finished.map(({ name, kind, outcome }) =>
      journal.recordOutcome(name, kind, outcome),
    )
    const over = await this.#waits.update(request.waits).catch(async (error: unknown) => {
      await journal.append(finished)
      throw error
    })
    const records = [...over, ...finished]
    await journal.append(records)
    const steps = records.filter((record) => 'name' in record)
    for (const { name } of steps) this.#waits.dropAnswers(name)
    return steps
  }

  async #finish(end: JobEnd): Promise<JobEnd> {
    this.#hasEnded = true
    if (end.kind === 'killed' && end.reason === 'handed_back') return end
    await this.#asking
    const isTerminated = end.kind === 'killed' && end.reason === 'terminated'
    if (this.#state === 'abandoned') return handedBack
    if (this.#state === 'unopened') return this.#sendBack()
    if (this.#state === 'taken_over') return this.#standBy()
    if (this.#state === 'suspended' && !isTerminated) return this.#park()
    try {
      // Middleware or the schema has ended the call. The journal is opened all the same, so that a retry finds its steps.
      if (this.#state === 'new') await this.#journal.open().catch(() => undefined)
      if (this.#journal.state.journalId === '') return end
      await recordEnd(this.#journal, this.#task, end, this.#failed, this.#deps)
      this.#keepMs = findKeepMs(this.#journal, end, this.#deps.clock.now())
      return end
    } catch (error) {
      if (error instanceof TakenOver) return this.#standBy()
      throw error
    }
  }

  async #park(): Promise<JobEnd> {
    const [task, deps] = [this.#task, this.#deps]
    const isRevoked = deps.revoked.findCovering(task.id, task.deliveries) !== undefined
    const wait = this.#createWait(isRevoked ? 0 : this.#waits.dueAt, this.#waits.watches)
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
