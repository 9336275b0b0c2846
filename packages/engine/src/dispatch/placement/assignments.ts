import { refusalOf, workerQueue } from '@celeriac/broker'
import { encodeAssignment } from '@celeriac/contracts'
import { noResources, roomAfter, workerDemandOf } from '@celeriac/core'
import type { Assignment, Candidate, Instant, OutgoingMessage } from '@celeriac/core'
import { newId, RecentMap } from '@celeriac/runtime'
import { leaseTtlMs } from '../../leases/leases.ts'
import { attemptMessage } from '../attempt-message.ts'
import { taskOf, type DispatchDeps, type PassOn, type ReadyAttempt } from '../ready-attempt.ts'
import type { Offer, Offers } from './offers.ts'
import type { PlacementEntry } from './placement-queues.ts'

const repeatAfterMs = 1_000
const rememberedDurations = 10_000

interface Sent extends Pick<Assignment, 'worker' | 'isInLine'> {
  readonly id: string
  readonly entry: PlacementEntry
  readonly assignedAt: Instant
  /** It is null once the attempt has started. */
  message: OutgoingMessage | null
  sentAt: Instant
}

/**
 * The assignments of one engine, until their attempts end. One without an answer is repeated to the same worker, which
 * knows a repetition. It goes to another worker only after a decline or after silence for the term of a lease, so a slow
 * engine makes nothing run twice.
 */
export class Assignments {
  readonly #deps: DispatchDeps
  readonly #offers: Offers
  readonly #onUnsendable: PassOn
  readonly #sent = new Map<string, Sent>()
  readonly #byWorker = new Map<string, Set<Sent>>()
  /** The assignments that were declined before, and now wait in line at a worker. */
  readonly #stalled = new Set<Sent>()
  readonly #durations = new RecentMap<string, number>(rememberedDurations)

  constructor(deps: DispatchDeps, offers: Offers, onUnsendable: PassOn) {
    this.#deps = deps
    this.#offers = offers
    this.#onUnsendable = onUnsendable
  }

  get size(): number {
    return this.#sent.size
  }

  /** Whether the attempt is with a worker and has not started. */
  isOpen(attemptId: string): boolean {
    return Boolean(this.#sent.get(attemptId)?.message)
  }

  /** Whether its worker has told every scheduler that it has the attempt. */
  isListed(attemptId: string): boolean {
    return this.#offers.of(this.#sent.get(attemptId)?.worker ?? '')?.attempts.has(attemptId) ?? false
  }

  /** How long the operator took lately, if this engine has placed it before. */
  usualMs(entry: ReadyAttempt): number | null {
    return this.#durations.get(durationKey(entry)) ?? null
  }

  /** Whether an attempt of the resource class was declined and waits at a worker again. Later ones must not keep passing it. */
  isStalled(resourceClass: string): boolean {
    for (const { entry } of this.#stalled) if (entry.resourceClass === resourceClass) return true
    return false
  }

  /** Takes from the offers what this engine has assigned and the workers have not listed yet. */
  candidates(offers: readonly Offer[], { resourceClass, executor }: PlacementEntry): Candidate[] {
    const byWorker = new Map(
      offers.map((offer) => [
        offer.worker,
        { freeSlots: offer.slots.get(executor)?.free ?? 0, hasLine: false, ...offer },
      ]),
    )
    for (const { worker, entry, message, isInLine } of offers.flatMap((offer) => [
      ...(this.#byWorker.get(offer.worker) ?? []),
    ])) {
      const candidate = byWorker.get(worker)
      if (candidate === undefined) continue
      candidate.hasLine ||= isInLine && message !== null && entry.resourceClass === resourceClass
      if (candidate.attempts.has(entry.attemptId)) continue
      candidate.room = roomAfter(candidate.room, workerDemandOf(entry.operator) ?? noResources)
      if (entry.executor === executor) candidate.freeSlots -= 1
    }
    return [...byWorker.values()]
  }

  send(entry: PlacementEntry, { worker, isInLine, waitMs }: Omit<Assignment, 'kind' | 'level'>): void {
    const { topology, clock, metrics } = this.#deps
    const { executor } = entry
    const task = this.#messageOf(entry)
    if (task === null) return this.#onUnsendable([entry])
    const id = newId()
    const message = encodeAssignment(task, workerQueue(topology, worker), {
      id,
      executor,
      wait_ms: Math.ceil(waitMs),
    })
    const sent = { id, entry, worker, isInLine, message, assignedAt: clock.now(), sentAt: clock.now() }
    this.#remove(entry)
    this.#sent.set(entry.attemptId, sent)
    this.#byWorker.set(worker, (this.#byWorker.get(worker) ?? new Set<Sent>()).add(sent))
    if (isInLine && entry.declines > 0) this.#stalled.add(sent)
    if (entry.declines === 0) metrics.published(executor)
    void this.#publish(sent, message)
  }

  /** Compares each assignment with its task and its worker's offer. Returns those that need another worker. */
  review(): PlacementEntry[] {
    const now = this.#deps.clock.now()
    const returned: PlacementEntry[] = []
    for (const sent of this.#sent.values()) {
      const state = taskOf(sent.entry, this.#deps.cache)?.state
      if (state === 'running') {
        sent.message = null
        this.#stalled.delete(sent)
      } else if (state !== 'ready' || sent.message === null) this.#end(sent.entry)
      else {
        const offer = this.#offers.of(sent.worker)
        const isSilent = offer === undefined || now - Math.max(offer.heardAt, sent.assignedAt) > leaseTtlMs
        if (isSilent) this.#offers.forget(sent.worker)
        if (isSilent || offer.declined.has(sent.id)) {
          this.#remove(sent.entry)
          returned.push(sent.entry)
        } else if (now - sent.sentAt >= repeatAfterMs) void this.#publish(sent, sent.message)
      }
    }
    return returned
  }

  #remove({ attemptId }: ReadyAttempt): boolean {
    const sent = this.#sent.get(attemptId)
    if (sent === undefined) return false
    const ofWorker = this.#byWorker.get(sent.worker)
    ofWorker?.delete(sent)
    if (ofWorker?.size === 0) this.#byWorker.delete(sent.worker)
    this.#stalled.delete(sent)
    return this.#sent.delete(attemptId)
  }

  #end(entry: ReadyAttempt): void {
    this.#remove(entry)
    const task = entry.run.tasks[entry.ordinal]
    if (task?.state !== 'succeeded' || task.startedAt === null || task.finishedAt === null) return
    // A hit of the cache says nothing about how long the work takes.
    if (task.result?.reuse?.kind === 'hit') return
    const tookMs = task.finishedAt - task.startedAt
    this.#durations.set(durationKey(entry), (tookMs + (this.usualMs(entry) ?? tookMs)) / 2)
  }

  async #publish(sent: Sent, assignment: OutgoingMessage): Promise<void> {
    const { broker, clock } = this.#deps
    sent.sentAt = clock.now()
    // The worker's queue may have been renamed since the assignment was made.
    const message = {
      ...assignment,
      routingKey: this.#offers.of(sent.worker)?.queue ?? assignment.routingKey,
    }
    const [outcome] = await broker.publish([message])
    if (outcome === 'unroutable') this.#offers.forget(sent.worker)
    const isRefused = outcome === 'rejected' && refusalOf(message) !== null
    if (isRefused && this.#remove(sent.entry)) this.#onUnsendable([sent.entry])
  }

  #messageOf({ run, ordinal }: ReadyAttempt): OutgoingMessage | null {
    try {
      return attemptMessage(run, ordinal, this.#deps)
    } catch {
      // The outbox meets the same fault, and fails the task with it.
      return null
    }
  }
}

const durationKey = ({ run, operator }: ReadyAttempt): string => `${run.head.dagId}/${operator.id}`
