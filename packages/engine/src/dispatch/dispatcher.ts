/**
 * Takes attempts from `ready` to the broker, in three stages. Each stage keeps some attempts and passes on the rest.
 *
 *   ready ──▶ pool ───────────▶ place ──────────────────▶ publish ──▶ the shared queue
 *     ▲       holds them until  assigns those that need      │
 *     │       their turn        a certain worker             │
 *     └─────────────────────── not confirmed ────────────────┘
 *
 * The task stays `ready` until the broker or a worker has it. So no stage stores anything, and after a crash the next
 * owner of the run dispatches the attempt again. Without pools, resources or locality, the first two stages keep nothing.
 * The attempt that collects the items of a `for_each` first waits in `ItemLists` for its file. The last stage builds
 * messages only as fast as its `SendWindow` allows.
 */
import type { RunEffect } from '../batch/batch-draft.ts'
import { ItemLists } from './item-lists.ts'
import { LastValues } from './last-values.ts'
import { Outbox } from './outbox.ts'
import { Offers } from './placement/offers.ts'
import { Placement } from './placement/placement.ts'
import { Pools } from './pools/pools.ts'
import { stillReady, toAttempt, type DispatchDeps, type ReadyAttempt } from './ready-attempt.ts'

export class Dispatcher {
  readonly offers: Offers
  readonly pools: Pools
  readonly placement: Placement
  readonly outbox: Outbox
  readonly itemLists: ItemLists
  readonly lastValues: LastValues
  readonly #deps: DispatchDeps

  constructor(deps: DispatchDeps) {
    const { clock, cache } = deps
    this.#deps = deps
    this.offers = new Offers(clock, deps.workerGroups)
    this.lastValues = new LastValues(deps)
    // An attempt that a stage has kept goes on from there.
    this.itemLists = new ItemLists(deps, (listed) => this.#send(listed, []))
    this.pools = new Pools(deps, this.offers, (admitted) =>
      this.outbox.publish(this.placement.place(admitted)),
    )
    this.placement = new Placement(deps, this.offers, this.pools, (shared) =>
      this.outbox.publish(stillReady(shared, cache)),
    )
    this.outbox = new Outbox(deps, (unconfirmed, revoked) =>
      this.#send(stillReady(unconfirmed, cache), revoked),
    )
  }

  /** Sends the messages that a committed batch owes, and calls `acknowledge` once the broker has answered. */
  dispatch(effects: readonly RunEffect[], acknowledge?: () => Promise<void>): void {
    const ready: ReadyAttempt[] = []
    const revoked: string[] = []
    for (const { runId, effect } of effects) {
      if (effect.type === 'revoke') for (const attemptId of effect.attemptIds) revoked.push(attemptId)
      else if (effect.type === 'dispatch') {
        const run = this.#deps.cache.get(runId)?.run
        const task = run?.tasks[effect.ordinal]
        // A later event of the batch, such as a cancel, may have taken the task out of `ready` again.
        const attempt = run !== undefined && task?.state === 'ready' ? toAttempt(run, task) : null
        if (attempt !== null) ready.push(attempt)
      }
    }
    this.#send(this.itemLists.prepare(this.lastValues.answer(ready)), revoked, acknowledge)
  }

  /** Whether the next owner of the run could dispatch this ready task without running it twice. */
  readonly isSettled = (runId: string, ordinal: number): boolean =>
    this.pools.holds(runId, ordinal) ||
    this.placement.isSettled(runId, ordinal) ||
    this.itemLists.holds(runId, ordinal) ||
    this.outbox.window.holds(runId, ordinal)

  #send(ready: readonly ReadyAttempt[], revoked: readonly string[], acknowledge?: () => Promise<void>): void {
    const admitted = this.pools.admit(ready)
    const shared = this.placement.place(admitted)
    this.outbox.publish(shared, revoked, acknowledge)
  }
}
