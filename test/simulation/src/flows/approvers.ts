import type { OperatorTask } from '@celeriac/core'
import type { RunEvent } from '@celeriac/engine'
import { isOver, operatorOf, type Change, type Decision } from '../invariants/change.ts'
import { Random } from '../random.ts'
import type { StoredRun } from '../store/memory-database.ts'
import type { World } from '../world.ts'

/** Sends a request after a delay, and again until the broker has it. */
type Send = (afterMs: number, request: RunEvent) => void

/** People who answer approvals: twice, against each other, too late, for the wrong attempt, or never. They also cancel and rerun child runs. */
export class Approvers {
  readonly #world: World
  readonly #random: Random
  readonly #send: Send
  readonly #asked = new Set<string | null>()

  constructor(world: World, send: Send) {
    this.#world = world
    this.#random = new Random(world.seed, 42)
    this.#send = send
  }

  onChange({ run, moves }: Change): void {
    for (const { task } of moves) if (task.state === 'waiting') this.#onWaiting(run, task)
    const { id, parent, version } = run.head
    const { reruns } = this.#world.watch.requests
    if (parent === undefined || !isOver(run.head) || reruns.has(id) || !this.#random.chance(0.05)) return
    // The rerun may reach the child before its parent has heard of its end.
    reruns.set(id, { from: 'op-0', only: false })
    this.#send(0, { event: 'run.rerun', run_id: id, from: 'op-0', only: false, version })
  }

  #onWaiting(run: StoredRun, task: OperatorTask): void {
    if (this.#asked.has(task.attemptId)) return
    this.#asked.add(task.attemptId)
    const random = this.#random
    const { wait, forEach, timeoutMs, triggerRule } = operatorOf(run, task)
    if (wait?.kind !== 'approval' || (forEach !== undefined && task.item === undefined)) {
      if (wait?.kind === 'run' && random.chance(0.1)) this.#cancelChild(task.attemptId ?? '')
      // No decision may end a wait of another kind.
      if (random.chance(0.1)) this.#decide(run, task.ordinal, task.attempt, 0)
      return
    }
    if (task.attempt > 1) this.#decide(run, task.ordinal, task.attempt - 1, random.between(0, 500))
    const endsByItself =
      timeoutMs !== null || (run.dag.plan.timeoutMs !== undefined && triggerRule !== 'finally')
    if (endsByItself && random.chance(0.3)) return
    const afterMs = random.pick([0, 500, 3_000, 8_000]) * random.next()
    for (let people = random.pick([1, 1, 2, 3]); people > 0; people--)
      this.#decide(run, task.ordinal, task.attempt, afterMs + random.pick([0, 5, 2_000]))
  }

  #cancelChild(childId: string): void {
    const { loop, database, watch } = this.#world
    loop.after(this.#random.between(0, 3_000), null, 'cancel of a child', () => {
      if (!database.runs.has(childId)) return
      watch.requests.cancels.add(childId)
      this.#send(0, { event: 'run.cancel', run_id: childId })
    })
  }

  #decide({ head }: StoredRun, ordinal: number, attempt: number, afterMs: number): void {
    const { decisions } = this.#world.watch.requests
    const decision: Decision = { runId: head.id, ordinal, attempt, isApproved: this.#random.chance(0.7) }
    const by = `person-${decisions.size}`
    decisions.set(by, decision)
    const request: RunEvent = {
      event: 'operator.decide',
      run_id: head.id,
      ordinal,
      attempt,
      by,
      approved: decision.isApproved,
      comment: null,
    }
    this.#send(afterMs, request)
    if (this.#random.chance(0.3)) this.#send(afterMs + this.#random.pick([0, 1_000, 12_000]), request)
  }
}
