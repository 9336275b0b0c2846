import { setAsideCommand, type WorkerEvent } from '@celeriac/contracts'
import {
  hostInName,
  plainTaskExecutor,
  rankWorker,
  recordOutcome,
  recordStrike,
  setAsideTermMs,
  shouldSetAside,
  type Instant,
  type Run,
  type WorkerRank,
  type WorkerRecord,
} from '@celeriac/core'
import { encodeWorkerCommand } from '@celeriac/queue'
import { every, RecentMap, type MetricsRegistry, type MetricTable } from '@celeriac/runtime'
import type { TaskMove } from '../../batch/batch-draft.ts'
import type { EngineDeps } from '../../engine-deps.ts'
import type { Offers } from './offers.ts'

const rememberedWorkers = 20_000
const mostSeries = 100
const reviewMs = 1_000
const longestTrialMs = 3_600_000
const missedBeats = 4

/** A worker that is set aside, or on trial afterwards. */
interface Suspect {
  /** A worker stays `asked` for its whole term if it is too old to know the command. */
  state: 'asked' | 'confirmed' | 'on_trial'
  until: Instant
  readonly terms: number
  readonly reason: string
}

export interface SetAsideWorker {
  readonly name: string
  readonly reason: string
  /** False if the worker still consumes the shared queue. */
  readonly isConfirmed: boolean
}

export const workerHealthMetricTable = {
  setAside: {
    type: 'gauge',
    name: 'worker_set_aside',
    help: '1 for each worker that is set aside because it fails operators that others complete. Use max over schedulers.',
    labels: { worker: 'open' },
  },
} as const satisfies MetricTable

export function reportSetAside(registry: MetricsRegistry, list: () => readonly SetAsideWorker[]): void {
  const { setAside } = registry.register(workerHealthMetricTable)
  registry.onExpose(() => {
    setAside.reset()
    for (const { name } of list().slice(0, mostSeries)) setAside.set({ worker: name }, 1)
  })
}

/**
 * Sets aside the workers that fail what others complete. Each engine judges by the runs that it owns. The worker itself
 * keeps the verdict and reports it in its heartbeats, so all schedulers share it and none has to store it.
 */
export class WorkerHealth {
  readonly #deps: EngineDeps
  readonly #offers: Offers
  readonly #records = new RecentMap<string, WorkerRecord>(rememberedWorkers)
  readonly #suspects = new Map<string, Suspect>()
  #stopReviews?: () => void

  constructor(deps: EngineDeps, offers: Offers) {
    this.#deps = deps
    this.#offers = offers
  }

  get hasSuspects(): boolean {
    return this.#suspects.size > 0
  }

  stop(): void {
    this.#stopReviews?.()
    // A late heartbeat must not start the reviews again.
    this.#stopReviews = () => {}
  }

  listSetAside(): SetAsideWorker[] {
    return [...this.#suspects]
      .filter(([name, { state }]) => state !== 'on_trial' && this.#listExecutors(name).length > 0)
      .map(([name, { reason, state }]) => ({ name, reason, isConfirmed: state === 'confirmed' }))
  }

  /** Returns a function that ranks workers for an attempt whose task has failed on the given ones. */
  createRanking(failedOn: readonly string[], waitedMs: number): (worker: string) => WorkerRank {
    const locate = (worker: string): { worker: string; host: string } => ({
      worker,
      host: this.#offers.of(worker)?.host ?? hostInName(worker),
    })
    const attempt = { failedAt: failedOn.map(locate), waitedMs }
    return (worker) => rankWorker(locate(worker), this.#standingOf(worker), attempt)
  }

  heard({ hostname: worker, paused, set_aside: isSetAside, freq = 1 }: WorkerEvent): void {
    const lapsesAt = this.#deps.clock.now() + missedBeats * freq * 1_000
    const suspect = this.#suspects.get(worker)
    if (isSetAside === true) {
      const terms = (suspect?.terms ?? 1) + Number(suspect?.state === 'on_trial')
      this.#watch(worker, { state: 'confirmed', until: lapsesAt, terms, reason: paused ?? '' })
    } else if (suspect?.state === 'confirmed') this.#beginTrial(suspect)
  }

  /** Counts the failures that the previous owner of the run has seen, if their retries are still open. */
  loaded({ tasks }: Run): void {
    for (const { failedOn, finishedAt } of tasks) {
      if (failedOn === undefined || finishedAt !== null) continue
      for (const worker of failedOn) {
        const record = recordOutcome(this.#records.get(worker), 'failed')
        if (record !== undefined && !this.#suspects.has(worker)) this.#records.set(worker, record)
      }
    }
  }

  /** Takes the evidence from a committed batch. */
  committed(moves: readonly TaskMove[]): void {
    for (const move of moves) {
      const { state, worker, result } = move.after
      if (worker === null || state === move.before.state || move.operator.executor === plainTaskExecutor)
        continue
      if (state === 'failed' || state === 'retry_wait') this.#onFailed(worker, move)
      // A hit of the cache has run nothing.
      else if (state === 'succeeded' && result?.reuse?.kind !== 'hit') this.#onSucceeded(worker, move)
    }
  }

  #onFailed(worker: string, { runId }: TaskMove): void {
    if (this.#standingOf(worker) === 'set_aside') return
    const record = recordOutcome(this.#records.get(worker), 'failed')
    if (record !== undefined) this.#judge(worker, record, runId)
  }

  #onSucceeded(worker: string, { runId, after: { failedOn } }: TaskMove): void {
    if (this.#standingOf(worker) === 'on_trial') this.#suspects.delete(worker)
    const earlier = this.#records.get(worker)
    const witness = earlier && recordOutcome(earlier, 'succeeded')
    if (witness === undefined) this.#records.delete(worker)
    else this.#records.set(worker, witness)
    if (failedOn === undefined || failedOn.includes(worker)) return
    for (const accused of failedOn) {
      const record = this.#records.get(accused)
      if (record !== undefined) this.#judge(accused, recordStrike(record, witness), runId)
    }
  }

  #judge(worker: string, record: WorkerRecord, runId: string): void {
    const { clock, logger } = this.#deps
    this.#records.set(worker, record)
    const earlier = this.#suspects.get(worker)
    if (!shouldSetAside(record, earlier !== undefined) || this.#isLast(worker)) return
    const terms = earlier?.terms ?? 0
    const forMs = setAsideTermMs(terms)
    const cause = earlier ? 'it still fails operators' : 'it failed operators that other workers completed'
    const reason = `it is set aside for ${forMs / 60_000} minutes because ${cause}, as in run ${runId}`
    logger.warn({ worker, run_id: runId, for_ms: forMs }, 'a worker is set aside')
    this.#watch(worker, { state: 'asked', until: clock.now() + forMs, terms: terms + 1, reason })
    this.#send(worker, forMs, reason)
  }

  #watch(worker: string, suspect: Suspect): void {
    this.#records.delete(worker)
    this.#suspects.set(worker, suspect)
    this.#stopReviews ??= every(reviewMs, this.#deps.clock, () => this.#review())
  }

  /** Ends terms and trials, repeats commands that may be lost, and calls a worker back when the others have left. */
  #review(): void {
    const now = this.#deps.clock.now()
    for (const [worker, suspect] of this.#suspects) {
      if (suspect.state === 'on_trial') {
        if (suspect.until <= now) this.#suspects.delete(worker)
      } else if (suspect.until <= now) this.#beginTrial(suspect)
      else if (this.#isLast(worker)) {
        this.#send(worker, 0, '')
        this.#beginTrial(suspect)
      } else if (suspect.state === 'asked') this.#send(worker, suspect.until - now, suspect.reason)
    }
  }

  #beginTrial(suspect: Suspect): void {
    suspect.state = 'on_trial'
    suspect.until = this.#deps.clock.now() + longestTrialMs
  }

  #standingOf(worker: string): 'sound' | 'on_trial' | 'set_aside' {
    const state = this.#suspects.get(worker)?.state
    return state === undefined ? 'sound' : state === 'on_trial' ? state : 'set_aside'
  }

  #listExecutors(worker: string): readonly string[] {
    return [...(this.#offers.of(worker)?.slots.keys() ?? [])]
  }

  /** Whether one of its executors has no other worker in service. */
  #isLast(worker: string): boolean {
    // mutation point: last-worker-set-aside
    const isOther = (name: string): boolean => name !== worker && this.#standingOf(name) !== 'set_aside'
    return this.#listExecutors(worker).some(
      (executor) =>
        this.#offers.shortlist({ executor, attemptId: '', home: null }, (offer) => isOther(offer.worker))
          .length === 0,
    )
  }

  /** The next review repeats a command that did not arrive. */
  #send(worker: string, forMs: number, reason: string): void {
    const { broker, topology } = this.#deps
    if (broker.state !== 'open') return
    const command = encodeWorkerCommand(topology, worker, setAsideCommand, {
      for_ms: Math.ceil(forMs),
      reason,
    })
    broker.publish([command]).catch(() => undefined)
  }
}
