import { isDeepStrictEqual } from 'node:util'
import type { OperatorTask, RunHead } from '@celeriac/core'
import type { StoredRun } from '../store/memory-database.ts'
import { attemptName, isOver, kindOf, operatorIdOf, operatorOf, type Change } from './change.ts'
import type { OracleDeps } from './violation.ts'

/** How soon a child that nothing waits for is stopped: without faults, and after the last fault. */
const promptMs = 3_000
const recoveryMs = 40_000
/** A cancel comes through the inbox, so it may miss the batch that is being made, and one that is made after a reload. */
const commitsBeforeCancel = 2

/** Checks child runs against the attempts that asked for them. */
export class ChildOracle {
  readonly #deps: OracleDeps
  /** The name of each stored attempt of a `run` operator, by its id. */
  readonly #attempts = new Map<string, string>()
  /** The version from which each child was last to be resumed. */
  readonly #resumed = new Map<string, number>()
  /** How often each owner of a partition has moved a child on that nothing waits for. */
  readonly #strayCommits = new Map<string, number>()
  /** The attempt that had stopped waiting already when the row of its child arrived, by the id of the child. */
  readonly #lateFor = new Map<string, number>()
  #steppedDownAt = -Infinity

  constructor(deps: OracleDeps) {
    this.#deps = deps
  }

  isResumed({ id, version }: RunHead): boolean {
    return this.#resumed.get(id) === version
  }

  /** A slow database stays slow after the faults have ended. An answer that makes a scheduler step down is one more fault. */
  onStepDown(): void {
    this.#steppedDownAt = this.#deps.loop.now
  }

  onCreated(child: StoredRun): void {
    const { id, parent, partition } = child.head
    if (parent === undefined) return
    const run = this.#deps.database.runs.get(parent.runId)
    const task = run?.tasks[parent.ordinal]
    const { name } = child
    const isAskedFor =
      run !== undefined &&
      task !== undefined &&
      this.#attempts.has(id) &&
      parent.operatorId === operatorIdOf(run, task) &&
      parent.depth === (run.head.parent?.depth ?? 0) + 1 &&
      partition === run.head.partition &&
      child.dag.name === callOf(run, task)?.dag
    if (!isAskedFor) this.#deps.fail('one_child_each', `no stored attempt asks for the child of ${name}`)
    else if (!this.#isAwaited(child)) {
      this.#lateFor.set(id, task.attempt)
      this.#expectStop(id)
    }
  }

  onChange({ run, headBefore, moves }: Change): void {
    for (const { before, task } of moves) {
      if (kindOf(run, task) !== 'run') continue
      if (task.attemptId !== null) this.#attempts.set(task.attemptId, attemptName(run, task))
      const isSameWait = isWaiting(task) && task.attemptId === before.attemptId
      if (isWaiting(before) && !isSameWait) this.#expectStop(before.attemptId ?? '')
      if (before.state === 'waiting' && task.state !== 'waiting') this.#checkEnded(run, task)
      if (task.wait?.resumedFrom !== undefined) this.#resumed.set(task.attemptId ?? '', task.wait.resumedFrom)
      const fault = this.#outcomeFault(run, task)
      if (fault !== null) this.#deps.fail('one_child_each', `${attemptName(run, task)} ${fault}`)
    }
    const { id, state, stop } = run.head
    if (run.head.parent !== undefined && state === 'running' && !this.#isAwaited(run)) this.#countStray(run)
    if (headBefore.state === 'queued' && run.head.startedAt !== null) this.#checkStart(run)
    // A cancel is checked when it begins. After a forced cancel, a rerun of the parent may wait for the child before it ends.
    const wasCancelling = headBefore.state === 'cancelling' && !headBefore.stop?.isTimeout
    const isCancelled =
      !wasCancelling && state !== headBefore.state && (state === 'cancelling' || state === 'cancelled')
    if (isCancelled && !stop?.isTimeout && !this.#deps.requests.cancels.has(id) && this.#isAwaited(run))
      this.#deps.fail('children_follow_parents', `the child of ${run.name} is cancelled unasked`)
  }

  /** Only a forced cancel, or a cleanup that is out of time, leaves a child behind. That ends the child's cleanup too. */
  #checkEnded(run: StoredRun, task: OperatorTask): void {
    const { database, requests, fail } = this.#deps
    const child = database.runs.get(task.attemptId ?? '')
    if (child === undefined || isOver(child.head)) return
    // A slow insert may arrive after the engine has found no child. That child must not start, which `#checkStart` checks.
    if (child.head.version === 1 && this.#lateFor.get(child.head.id) === task.attempt) return
    const mayGiveUp = requests.forcedCancels.has(run.head.id) || run.head.stop?.isFinishing === true
    if (task.state === 'cancelled' && mayGiveUp) requests.forcedCancels.add(child.head.id)
    else if (!requests.reruns.has(child.head.id))
      fail('children_follow_parents', `${attemptName(run, task)} ends while its child is ${child.head.state}`)
  }

  /** A child that was created too late for its attempt starts only for a later attempt, or for a user's rerun. */
  #checkStart({ head: { id, parent }, name }: StoredRun): void {
    const { database, requests, fail } = this.#deps
    const task = database.runs.get(parent?.runId ?? '')?.tasks[parent?.ordinal ?? -1]
    if (task !== undefined && this.#lateFor.get(id) === task.attempt && !requests.reruns.has(id))
      fail('children_follow_parents', `the child of ${name} starts, and its attempt had stopped waiting`)
  }

  #countStray({ head, name }: StoredRun): void {
    const { database, requests, fail } = this.#deps
    // A resumed child can be stopped again, and each stop has its own cancel.
    const key = `${head.id} ${this.#resumed.get(head.id)} ${database.partitions.get(head.partition)?.epoch}`
    const commits = (this.#strayCommits.get(key) ?? 0) + 1
    this.#strayCommits.set(key, commits)
    if (commits > commitsBeforeCancel && !requests.reruns.has(head.id))
      fail('children_follow_parents', `the child of ${name} goes on, and nothing waits for it`)
  }

  #outcomeFault(run: StoredRun, { attemptId, state, result, error, ordinal }: OperatorTask): string | null {
    // The parent may have taken the outcome of either execution.
    if (this.#deps.requests.reruns.has(attemptId ?? '')) return null
    const child = this.#deps.database.runs.get(attemptId ?? '')
    const outputId = callOf(run, run.tasks[ordinal])?.output
    const output = child?.tasks[child.dag.plan.operators.findIndex(({ id }) => id === outputId)]
    const found = `is ${state}, and its child is ${child?.head.state ?? 'missing'}`
    if (error?.code === 'TASK_CHILD_FAILED') {
      const hasOutput = output === undefined || output.state === 'succeeded'
      return child === undefined || !isOver(child.head) || (child.head.state === 'succeeded' && hasOutput)
        ? found
        : null
    }
    if (error !== null && error.code !== 'TASK_TIMED_OUT') return `fails with ${error.message}`
    if (state !== 'succeeded') return null
    if (child?.head.state !== 'succeeded') return found
    const expected = { ...output?.result?.metrics, ...output?.result?.values, run_id: attemptId }
    const values = { ...result?.metrics, ...result?.values }
    return isDeepStrictEqual(values, expected) ? null : `has ${JSON.stringify(values)} from another run`
  }

  #isAwaited({ head: { id, parent } }: StoredRun): boolean {
    const task = this.#deps.database.runs.get(parent?.runId ?? '')?.tasks[parent?.ordinal ?? -1]
    return task !== undefined && isWaiting(task) && task.attemptId === id
  }

  #expectStop(childId: string): void {
    const { loop, database, requests, isCalm, faultyMs, fail } = this.#deps
    const resumedFrom = this.#resumed.get(childId)
    const afterMs = isCalm ? promptMs : Math.max(0, faultyMs - loop.now) + recoveryMs
    const check = (): void => {
      const leftMs = isCalm ? 0 : this.#steppedDownAt + recoveryMs - loop.now
      if (leftMs >= 1) return void loop.after(leftMs, null, 'child must have stopped', check)
      const child = database.runs.get(childId)
      const state = child?.head.state
      if (child !== undefined && this.#isAwaited(child)) return
      // A later attempt has resumed it, and that attempt's own stop is checked in its turn.
      if (this.#resumed.get(childId) !== resumedFrom) return
      if ((state === 'queued' || state === 'running') && !requests.reruns.has(childId))
        fail('children_follow_parents', `the child of ${this.#attempts.get(childId)} is still ${state}`)
    }
    loop.after(afterMs, null, 'child must have stopped', check)
  }
}

const isWaiting = ({ state, wait }: OperatorTask): boolean => state === 'waiting' && wait?.stop === undefined

function callOf(run: StoredRun, task: OperatorTask | undefined) {
  const wait = task && operatorOf(run, task).wait
  return wait?.kind === 'run' ? wait : undefined
}
