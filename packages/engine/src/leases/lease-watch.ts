import { encodeEngineMessage, type WorkerEvent } from '@celeriac/contracts'
import { isInFlightTaskState, messageOf } from '@celeriac/core'
import type { EngineEvent, Instant, OperatorTask } from '@celeriac/core'
import { Loop } from '@celeriac/runtime'
import type { EngineState } from '../engine-state.ts'
import type { CachedRun } from '../runs/run-cache.ts'
import { Leases } from './leases.ts'

/** How often leases are judged. */
const checkMs = 250
/** A mark that has not come back by then is sent once more: it may have been lost with a connection. */
const markAgainMs = 10_000
/** A stray attempt is believed in when it is listed again after this time: its end may have crossed the heartbeat. */
const strayAfterMs = 500
const strayForgottenMs = 60_000

type Shared = 'broker' | 'topology' | 'clock' | 'logger' | 'metrics' | 'name' | 'cache' | 'ownership'

interface LeaseWatchDeps extends Pick<EngineState, Shared> {
  /** Whether heartbeats reach this scheduler now. */
  readonly canHear: () => boolean
  readonly onEvent: (runId: string, event: EngineEvent) => void
  /** A worker runs an attempt of an owned partition that is not in flight, as far as memory goes. */
  readonly onStray: (runId: string, attemptId: string) => void
}

/** What the owner waits for before it calls the overdue leases of a partition expired. */
interface Mark {
  readonly mark: number
  readonly attemptIds: readonly string[]
  sentAt: Instant
}

/**
 * Keeps the leases of the attempts of owned partitions by the workers' heartbeats.
 *
 * An overdue lease is not expired yet: what the worker said last may still lie in the event queue, behind a backlog. So the
 * owner sends itself a probe with a mark through that queue; when it comes back and the lease is still overdue, nothing
 * that was said before it is unread, and the attempt is lost with its worker.
 */
export class LeaseWatch {
  readonly #deps: LeaseWatchDeps
  readonly #leases = new Leases()
  readonly #marks = new Map<number, Mark>()
  readonly #strays = new Map<string, Instant>()
  #lastMark = 0
  readonly #checks = new Loop()

  constructor(deps: LeaseWatchDeps) {
    this.#deps = deps
  }

  /** How many leases are held now. */
  get held(): number {
    return this.#leases.size
  }

  start(): void {
    this.#checks.start(this.#deps.clock, checkMs, () => {
      this.#check()
      return checkMs
    })
  }

  stop(): void {
    void this.#checks.stop()
  }

  /** Renews the leases that a heartbeat lists. */
  heard({ hostname, leases = [], handed_over: handedOver = [], lease_runs: runs = [] }: WorkerEvent): void {
    const { ownership, onEvent, onStray, clock } = this.#deps
    const now = clock.now()
    const acked = new Set(handedOver)
    leases.forEach((attemptId, index) => {
      const found = this.#find(attemptId)
      if (found === null) {
        const runId = runs[index]
        if (runId !== undefined && ownership.mayOwn(runId) && this.#isStray(attemptId, now))
          onStray(runId, attemptId)
        return
      }
      const { task } = found
      const running = task.state === 'running' ? task.worker : null
      if (!this.#leases.renew(attemptId, hostname, running, now)) return
      // The STARTED message or the lease was lost, or an older scheduler that knows no leases has read the message.
      const isLeased = task.isLeased || acked.has(attemptId)
      if (running !== hostname || isLeased !== task.isLeased)
        onEvent(found.runId, started(task, hostname, isLeased))
    })
  }

  /** Starts a full term for the leases of a run that was just loaded, since nothing else may guard its attempts. */
  loaded({ run }: CachedRun): void {
    const now = this.#deps.clock.now()
    for (const { attemptId, state, isLeased, worker } of run.tasks) {
      if (attemptId === null || !isInFlightTaskState(state)) continue
      // A lease without a name can be renewed by whoever lists the attempt, or expire.
      if (isLeased) this.#leases.cover(attemptId, worker ?? '', now)
      else this.#leases.extend(attemptId, now)
    }
  }

  /** The worker guards the attempt by its lease alone from now on. */
  handedOver(attemptId: string, worker: string | null): void {
    this.#leases.cover(attemptId, worker ?? '', this.#deps.clock.now())
  }

  /** Drops the mark of a partition that changes its owner, because it would prove nothing any more. */
  forget(partition: number): void {
    this.#marks.delete(partition)
  }

  /** Returns false if the lease was renewed after it expired, while an absent database held the event up. */
  isLost(attemptId: string): boolean {
    return this.#leases.holderOf(attemptId) === undefined
  }

  /** A probe came back through the event queue of an owned partition: all that was said before it is processed. */
  marked(partition: number, mark: number): void {
    const due = this.#marks.get(partition)
    if (due?.mark !== mark) return
    this.#marks.delete(partition)
    const now = this.#deps.clock.now()
    if (!this.#look(now)) return
    for (const attemptId of due.attemptIds)
      if (this.#leases.isOverdue(attemptId, now)) this.#expire(attemptId, now)
  }

  /** Marks the partitions where a lease is overdue. */
  #check(): void {
    const now = this.#deps.clock.now()
    if (!this.#look(now)) return
    const overdue = new Map<number, string[]>()
    for (const attemptId of this.#leases.overdue(now)) {
      const found = this.#find(attemptId)
      // The attempt has ended, or another scheduler has its partition.
      if (found?.task.state !== 'running') this.#leases.release(attemptId)
      else overdue.set(found.partition, [...(overdue.get(found.partition) ?? []), attemptId])
    }
    // mutation point: leases-never-expire
    // mutation point: mark-not-awaited (overdue, now)
    for (const [partition, attemptIds] of overdue) this.#mark(partition, attemptIds, now)
  }

  #look(now: Instant): boolean {
    return this.#leases.look(now, this.#deps.broker.state === 'open' && this.#deps.canHear())
  }

  #mark(partition: number, attemptIds: readonly string[], now: Instant): void {
    const { broker, topology, name, logger } = this.#deps
    const waiting = this.#marks.get(partition)
    if (waiting !== undefined && now - waiting.sentAt < markAgainMs) return
    const mark = waiting?.mark ?? ++this.#lastMark
    if (waiting === undefined) this.#marks.set(partition, { mark, attemptIds, sentAt: now })
    else waiting.sentAt = now
    broker
      .publish([
        encodeEngineMessage(
          { event: 'partition.probe', partition, sender: name, mark },
          topology.eventQueue(partition),
        ),
      ])
      .catch((error: unknown) => logger.warn({ err: messageOf(error), partition }, 'mark not sent'))
  }

  #expire(attemptId: string, now: Instant): void {
    const { metrics, logger, onEvent } = this.#deps
    const found = this.#find(attemptId)
    if (found?.task.state !== 'running') return this.#leases.release(attemptId)
    const { runId, task } = found
    const { ordinal, attempt, worker } = task
    // Another worker may have started the attempt meanwhile. Its term begins now if nothing else guards the attempt, and
    // otherwise with its first heartbeat, because a stock Celery worker never renews a lease.
    const holder = this.#leases.holderOf(attemptId) ?? ''
    if (worker !== null && holder !== '' && holder !== worker) {
      if (task.isLeased) this.#leases.cover(attemptId, worker, now)
      else this.#leases.release(attemptId)
      return
    }
    const heir = this.#leases.passOn(attemptId, now)
    if (heir !== null) {
      onEvent(runId, started(task, heir, task.isLeased))
      return
    }
    metrics.leaseExpired()
    logger.warn({ run_id: runId, task_id: attemptId, attempt, worker }, 'lease expired; its worker is lost')
    // No worker is known that could be called lost, but the attempt is given back all the same.
    if (worker === null) onEvent(runId, { type: 'returned', ordinal, attempt, worker })
    else onEvent(runId, { type: 'lease_expired', ordinal, attempt, worker })
  }

  /** Finds an attempt that is in flight in an owned partition. */
  #find(attemptId: string): { runId: string; partition: number; task: OperatorTask } | null {
    const { cache } = this.#deps
    const place = cache.findAttempt(attemptId)
    if (place === undefined) return null
    const run = cache.get(place.runId)?.run
    const task = run?.tasks[place.ordinal]
    return run && task ? { runId: place.runId, partition: run.head.partition, task } : null
  }

  #isStray(attemptId: string, now: Instant): boolean {
    const seenAt = this.#strays.get(attemptId)
    if (seenAt !== undefined && now >= seenAt && now - seenAt < strayForgottenMs)
      return now - seenAt >= strayAfterMs
    for (const [id, at] of this.#strays) {
      // They are in the order in which they were seen.
      if (now >= at && now - at < strayForgottenMs) break
      this.#strays.delete(id)
    }
    this.#strays.set(attemptId, now)
    return false
  }
}

const started = ({ ordinal, attempt }: OperatorTask, worker: string, isLeased: boolean): EngineEvent => ({
  type: 'started',
  ordinal,
  attempt,
  worker,
  startedAt: null,
  isLeased,
})
