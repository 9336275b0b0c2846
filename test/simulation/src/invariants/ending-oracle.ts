import { isInFlightTaskState, type OperatorTask } from '@celeriac/core'
import { epochMs } from '../sim-process.ts'
import type { StoredRun } from '../store/memory-database.ts'
import { hasBegun, isOver, kindOf, operatorOf, taskName, type Change } from './change.ts'
import type { OracleDeps } from './violation.ts'

/** Without faults, a timeout is stored within this time. */
const promptMs = 2_000

/** Checks how a run ends: its timeout, its `finally` operators and its final state. */
export class EndingOracle {
  readonly #deps: OracleDeps
  /** The number of the commit in which each operator last began, or was last at work. */
  readonly #begunIn = new Map<string, number>()
  readonly #activeIn = new Map<string, number>()
  #commits = 0

  constructor(deps: OracleDeps) {
    this.#deps = deps
  }

  onChange(change: Change): void {
    const { run, moves } = change
    this.#commits++
    for (const move of moves) {
      const { before, task } = move
      const name = `${run.name}/${operatorOf(run, task).id}`
      if (hasBegun(move) && task.item === undefined) this.#begunIn.set(name, this.#commits)
      // After a skip, a `for_each` may count its items again without running anything.
      const isAtWork =
        kindOf(run, task) === 'for_each'
          ? isInFlightTaskState(before.state)
          : hasBegun(move) || (!isOver(before) && before.state !== 'pending')
      if (isAtWork) this.#activeIn.set(name, this.#commits)
      if (operatorOf(run, task).triggerRule === 'finally') this.#checkSpared(change, task)
    }
    this.#checkTimeout(change)
    if (!isOver(run.head)) return
    this.#checkOutcome(change)
    // A rerun of one operator alone leaves the cleanup out on purpose.
    if (this.#deps.requests.reruns.get(run.head.id)?.only !== true) this.#checkCleanups(run)
  }

  #checkSpared({ run, headBefore }: Change, task: OperatorTask): void {
    if (task.state !== 'cancelled' || this.#deps.requests.forcedCancels.has(run.head.id)) return
    const isOutOfTime =
      headBefore.stop?.isFinishing === true && (task.finishedAt ?? 0) >= (headBefore.cancelDeadlineAt ?? 0)
    if (run.head.startedAt !== null && !isOutOfTime)
      this.#deps.fail('finally_runs_once', `${taskName(run, task)} is cancelled with its run`)
  }

  #checkCleanups(run: StoredRun): void {
    const { name, tasks, dag } = run
    for (const { id, ordinal, triggerRule, upstream } of dag.plan.operators) {
      const { state, result } = tasks[ordinal] ?? {}
      // The trigger oracle checks that a cleanup which never began had nothing to clean up.
      if (triggerRule !== 'finally' || state === 'cancelled' || (state === 'skipped' && !result)) continue
      const begunIn = this.#begunIn.get(`${name}/${id}`) ?? 0
      if (begunIn === 0) this.#deps.fail('finally_runs_once', `${name}/${id} never began`)
      for (const source of upstream.map((each) => `${name}/${dag.plan.operators[each]?.id}`))
        if ((this.#activeIn.get(source) ?? 0) > begunIn)
          this.#deps.fail('finally_runs_once', `${name}/${id} did not run after ${source}`)
    }
  }

  #checkTimeout({ run, headBefore }: Change): void {
    const { loop, isCalm, hasTrueClocks, fail } = this.#deps
    const { head } = run
    const dueAt = (head.startedAt ?? Infinity) + (run.dag.plan.timeoutMs ?? Infinity)
    const leftMs = dueAt - epochMs - loop.now
    if (head.stop?.isTimeout === true && leftMs > 1 && (hasTrueClocks || dueAt === Infinity))
      fail('waits_in_full', `${run.name} times out ${leftMs} ms early`)
    if (!isCalm || dueAt === Infinity || head.startedAt === headBefore.startedAt) return
    loop.after(leftMs + promptMs, null, 'must have timed out', () => {
      if (run.head.state === 'running' && run.head.startedAt === head.startedAt)
        fail('ends_as_documented', `${run.name} goes on after its timeout`)
    })
  }

  #checkOutcome({ run }: Change): void {
    const { head, tasks, dag } = run
    const hasFailed = dag.plan.operators.some(({ ordinal, allowFailure }) => {
      const state = tasks[ordinal]?.state
      return state === 'failed' ? allowFailure !== true : state !== 'succeeded' && state !== 'skipped'
    })
    const isTimeout = head.stop?.isTimeout === true
    if (head.state === 'cancelled' && !isTimeout) return
    if (head.state !== (hasFailed || isTimeout ? 'failed' : 'succeeded'))
      this.#deps.fail(
        'ends_as_documented',
        `${run.name} is ${head.state}${isTimeout ? ' after its timeout' : ''}, its tasks ${tasks.map(({ state }) => state).join()}`,
      )
  }
}
