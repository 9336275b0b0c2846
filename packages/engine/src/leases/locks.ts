import { renewLockCommand } from '@celeriac/contracts'
import {
  awaitedLock,
  isInFlightTaskState,
  lockOf,
  lockTermMs,
  messageOf,
  type LockClaim,
} from '@celeriac/core'
import { encodeWorkerCommand } from '@celeriac/queue'
import { Loop } from '@celeriac/runtime'
import { taskOf } from '../dispatch/ready-attempt.ts'
import type { EngineState } from '../engine-state.ts'
import type { ChangedRun } from '../runs/run-cache.ts'

/** This scheduler's claims of one lock by attempt id, and the changes that the database has yet to get. */
type Line = { claims: Map<string, LockClaim>; added: LockClaim[]; released: string[] }

/**
 * Takes the locks of operators. The database decides who holds one, and only the worker that it names gets renewals, so a
 * repeated message runs nothing. That worker stops the attempt after a term without a renewal. Unless it reports the end,
 * the lock stays taken for two terms, which leaves it time to stop.
 */
export class Locks {
  readonly #state: EngineState
  readonly #lines = new Map<string, Line>()
  #passes?: Loop

  constructor(state: EngineState) {
    this.#state = state
  }

  /** Is given all tasks of a run that was loaded, and later those that were changed. */
  follow({ head, plan, tasks }: ChangedRun): void {
    for (const task of tasks) {
      const { ordinal, attempt, attemptId, state } = task
      const name = lockOf(plan.operators[ordinal])
      if (name === undefined || attemptId === null) continue
      const [{ claims, added }, claim] = [this.lineOf(name), { attemptId, runId: head.id, ordinal, attempt }]
      const isWaiting = awaitedLock(plan.operators[ordinal], task) !== undefined
      if (isWaiting) added.push(claim)
      if (isWaiting || isInFlightTaskState(state)) claims.set(attemptId, claim)
      else claims.delete(attemptId)
    }
  }

  lineOf(name: string): Line {
    if (!this.#passes) (this.#passes = new Loop()).start(this.#state.clock, 0, () => this.#pass())
    const line = this.#lines.get(name) ?? { claims: new Map(), added: [], released: [] }
    this.#lines.set(name, line)
    return line
  }

  /** The last pass sends the releases, whose locks would otherwise stay taken for two terms. */
  async stop(): Promise<void> {
    await (this.#passes ??= new Loop()).stop()
    await this.#pass()
  }

  /** Returns the milliseconds until the next pass. */
  async #pass(): Promise<number> {
    const warn = (err: unknown): void => this.#state.logger.warn({ err: messageOf(err) }, 'lock not renewed')
    await Promise.all([...this.#lines].map(([name, line]) => this.#advance(name, line).catch(warn)))
    return 200
  }

  async #advance(name: string, { claims, added, released }: Line): Promise<void> {
    const { store, broker, topology, cache, inbox, lockTermMs: termMs = lockTermMs } = this.#state
    const change = { name, added: [...added], released: [...released], keepMs: 2 * termMs }
    const holder = await store.advanceLock(change)
    added.splice(0, change.added.length)
    released.splice(0, change.released.length)
    for (const [attemptId, claim] of claims) if (!taskOf(claim, cache)) claims.delete(attemptId)
    if (claims.size + added.length + released.length === 0) this.#lines.delete(name)
    const claim = holder && claims.get(holder.attemptId)
    if (!claim) return
    const { runId, ordinal, attempt, attemptId } = claim
    if (holder.state === 'waiting') inbox.send(runId, { type: 'lock_granted', ordinal, attempt })
    if (holder.state !== 'running' || holder.worker === null || broker.state !== 'open') return
    const renewal = { attempt_id: attemptId, for_ms: termMs }
    broker.publish([encodeWorkerCommand(topology, holder.worker, renewLockCommand, renewal)]).catch(() => {})
  }
}
