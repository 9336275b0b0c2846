import { refusalOf, workerQueue } from '@celeriac/broker'
import { encodeAssignment } from '@celeriac/contracts'
import {
  noResources,
  roomAfter,
  type Assignment,
  type Candidate,
  type Instant,
  type OutgoingMessage,
  type Run,
} from '@celeriac/core'
import { newId, RecentMap } from '@celeriac/runtime'
import type { Inbox } from '../../batch/inbox.ts'
import type { EngineDeps } from '../../engine-deps.ts'
import { leaseTtlMs } from '../../leases/leases.ts'
import { attemptMessage } from '../attempt-message.ts'
import type { RunCache } from '../../runs/run-cache.ts'
import type { Offer, Offers } from './offers.ts'
import { taskOf, type Unplaced } from './unplaced.ts'

export type PlacementDeps = EngineDeps & {
  readonly cache: RunCache
  readonly inbox: Inbox
  /** Whether its pool has taken the operator back. It comes again with its next turn. */
  readonly isHeld: (runId: string, ordinal: number) => boolean
}

const repeatAfterMs = 1_000
const rememberedDurations = 10_000

interface Sent extends Pick<Assignment, 'worker' | 'isInLine'> {
  readonly id: string
  readonly entry: Unplaced
  readonly run: Run
  readonly assignedAt: Instant
  /** It is null once the attempt has started. */
  message: OutgoingMessage | null
  sentAt: Instant
}

interface Listener {
  /** The worker has declined the attempt, or is gone. */
  onReturned(entry: Unplaced): void
  onUnsendable(entry: Unplaced): void
}

/**
 * The assignments of one engine, until their attempts end. One without an answer is repeated to the same worker, which
 * knows a repetition. It goes to another worker only after a decline or after silence for the term of a lease, so a slow
 * engine makes nothing run twice.
 */
export class Assignments {
  readonly #deps: PlacementDeps
  readonly #offers: Offers
  readonly #listener: Listener
  readonly #sent = new Map<string, Sent>()
  readonly #durations = new RecentMap<string, number>(rememberedDurations)

  constructor(deps: PlacementDeps, offers: Offers, listener: Listener) {
    this.#deps = deps
    this.#offers = offers
    this.#listener = listener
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
  usualMs(run: Run, entry: Unplaced): number | null {
    return this.#durations.get(durationKey(run, entry)) ?? null
  }

  /** Whether an attempt of the lane was declined and waits at a worker again. Later ones must not keep passing it. */
  isStalled(lane: string): boolean {
    for (const { entry, isInLine, message } of this.#sent.values())
      if (isInLine && message !== null && entry.declines > 0 && entry.lane === lane) return true
    return false
  }

  /** Takes from the offers what this engine has assigned and the workers have not listed yet. */
  candidates(offers: readonly Offer[], { lane, operator: { executor } }: Unplaced): Candidate[] {
    const byWorker = new Map(
      offers.map((offer) => [
        offer.worker,
        { freeSlots: offer.slots.get(executor)?.free ?? 0, hasLine: false, ...offer },
      ]),
    )
    for (const { worker, entry, message, isInLine } of this.#sent.values()) {
      const candidate = byWorker.get(worker)
      if (candidate === undefined) continue
      candidate.hasLine ||= isInLine && message !== null && entry.lane === lane
      if (candidate.attempts.has(entry.attemptId)) continue
      candidate.room = roomAfter(candidate.room, entry.operator.resources ?? noResources)
      if (entry.operator.executor === executor) candidate.freeSlots -= 1
    }
    return [...byWorker.values()]
  }

  send(entry: Unplaced, run: Run, { worker, isInLine, waitMs }: Omit<Assignment, 'kind' | 'level'>): void {
    const { topology, clock, metrics } = this.#deps
    const { executor, ordinal } = entry.operator
    const task = this.#messageOf(run, ordinal)
    if (task === null) return this.#listener.onUnsendable(entry)
    const id = newId()
    const message = encodeAssignment(task, workerQueue(topology, worker), {
      id,
      executor,
      wait_ms: Math.ceil(waitMs),
    })
    const sent = { id, entry, run, worker, isInLine, message, assignedAt: clock.now(), sentAt: clock.now() }
    this.#sent.set(entry.attemptId, sent)
    if (entry.declines === 0) metrics.published(executor)
    void this.#publish(sent, message)
  }

  /** Compares each assignment with its task and with the last offer of its worker. */
  review(): void {
    for (const sent of this.#sent.values()) {
      const state = taskOf(sent.entry, this.#deps.cache)?.state
      if (state === 'running') sent.message = null
      else if (state === 'ready' && sent.message !== null) this.#followUp(sent, sent.message)
      else this.#end(sent)
    }
  }

  #followUp(sent: Sent, message: OutgoingMessage): void {
    const now = this.#deps.clock.now()
    const offer = this.#offers.of(sent.worker)
    const isSilent = offer === undefined || now - Math.max(offer.heardAt, sent.assignedAt) > leaseTtlMs
    if (isSilent) this.#offers.forget(sent.worker)
    if (isSilent || offer.declined.has(sent.id)) {
      this.#sent.delete(sent.entry.attemptId)
      // mutation point: declined-forgotten
      this.#listener.onReturned(sent.entry)
    } else if (now - sent.sentAt >= repeatAfterMs) void this.#publish(sent, message)
  }

  #end({ entry, run }: Sent): void {
    this.#sent.delete(entry.attemptId)
    const task = run.tasks[entry.operator.ordinal]
    if (task?.state !== 'succeeded' || task.startedAt === null || task.finishedAt === null) return
    // A hit of the cache says nothing about how long the work takes.
    if (task.result?.reuse?.kind === 'hit') return
    const tookMs = task.finishedAt - task.startedAt
    this.#durations.set(durationKey(run, entry), (tookMs + (this.usualMs(run, entry) ?? tookMs)) / 2)
  }

  async #publish(sent: Sent, message: OutgoingMessage): Promise<void> {
    const { broker, clock } = this.#deps
    sent.sentAt = clock.now()
    const [outcome] = await broker.publish([message])
    if (outcome === 'unroutable') this.#offers.forget(sent.worker)
    const isRefused = outcome === 'rejected' && refusalOf(message) !== null
    if (isRefused && this.#sent.delete(sent.entry.attemptId)) this.#listener.onUnsendable(sent.entry)
  }

  #messageOf(run: Run, ordinal: number): OutgoingMessage | null {
    try {
      return attemptMessage(run, ordinal, this.#deps)
    } catch {
      // The outbox meets the same fault, and fails the task with it.
      return null
    }
  }
}

const durationKey = ({ head }: Run, { operator }: Unplaced): string => `${head.dagId}/${operator.id}`
