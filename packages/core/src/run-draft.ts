import type { AdvanceContext } from './advance-context.ts'
import type { Effect, EndedAttempt, Fact } from './engine-event.ts'
import type { Instant } from './json.ts'
import type { DagPlan, PlanOperator } from './plan.ts'
import type { OperatorTask, Run, RunHead } from './run.ts'
import {
  canRunMove,
  canTaskMove,
  isFinalTaskState,
  type FinalOperatorTaskState,
  type OperatorTaskState,
  type RunState,
} from './states.ts'
import { countedAs, decideByCounts, type UpstreamCounts } from './trigger-rules.ts'

/**
 * The working copy of one `advance`: changed tasks overlay the run, which itself stays untouched. Every change of
 * state goes through `move` or `moveRun`, which check the transition tables, and sets just the fields that belong to
 * the new state.
 */
export class RunDraft {
  head: RunHead
  readonly plan: DagPlan
  readonly facts: Fact[] = []
  readonly effects: Effect[] = []
  illegal: { from: string; to: string } | null = null
  readonly #run: Run
  readonly #ctx: AdvanceContext
  readonly #changed = new Map<number, OperatorTask>()
  readonly #upstreamCounts = new Map<number, UpstreamCounts>()
  readonly #undecided: number[] = []
  #unfinished: number

  constructor(run: Run, ctx: AdvanceContext) {
    this.head = run.head
    this.plan = run.plan
    this.#run = run
    this.#ctx = ctx
    this.#unfinished = run.unfinished
  }

  operator(ordinal: number): PlanOperator {
    const operator = this.plan.operators[ordinal]
    if (operator === undefined) throw new RangeError(`no operator ${ordinal} in the plan`)
    return operator
  }

  task(ordinal: number): OperatorTask {
    const task = this.#changed.get(ordinal) ?? this.#run.tasks[ordinal]
    if (task === undefined) throw new RangeError(`no operator task ${ordinal} in the run`)
    return task
  }

  changedTasks(): OperatorTask[] {
    return [...this.#changed.values()]
  }

  /** Replaces a task without a look at its state; keeps the counts of states. */
  put(task: OperatorTask): void {
    const from = countedAs(this.task(task.ordinal).state)
    const to = countedAs(task.state)
    this.#changed.set(task.ordinal, task)
    if (from === to) return
    this.#unfinished += Number(to === 'open') - Number(from === 'open')
    for (const down of this.operator(task.ordinal).downstream) {
      const counts = { ...this.#countsOf(down) }
      counts[from] -= 1
      counts[to] += 1
      this.#upstreamCounts.set(down, counts)
    }
  }

  #countsOf(ordinal: number): Readonly<UpstreamCounts> {
    const counts = this.#upstreamCounts.get(ordinal) ?? this.#run.upstreamCounts[ordinal]
    if (counts === undefined) throw new RangeError(`no operator task ${ordinal} in the run`)
    return counts
  }

  move(task: OperatorTask, change: Partial<OperatorTask> & { readonly state: OperatorTaskState }): void {
    if (!canTaskMove(task.state, change.state)) this.illegal ??= { from: task.state, to: change.state }
    this.put({ ...task, ...change })
  }

  /** A new attempt, to be dispatched. */
  makeReady(task: OperatorTask): void {
    // mutation point: retry-keeps-number (task)
    this.move(task, {
      state: 'ready',
      attempt: task.attempt + 1,
      attemptId: this.#ctx.newAttemptId(),
      readyAt: this.#ctx.now,
      startedAt: null,
      finishedAt: null,
      retryAt: null,
      worker: null,
      isLeased: false,
      error: null,
      result: null,
      progress: null,
    })
    this.effects.push({ type: 'dispatch', ordinal: task.ordinal })
  }

  /** The same attempt once more. */
  resend(task: OperatorTask): void {
    this.move(task, { state: 'ready', startedAt: null, worker: null, isLeased: false, progress: null })
    this.effects.push({ type: 'dispatch', ordinal: task.ordinal })
  }

  finish(
    task: OperatorTask,
    state: FinalOperatorTaskState,
    outcome: Partial<Pick<OperatorTask, 'result' | 'error' | 'worker' | 'startedAt'>>,
  ): void {
    const {
      result = task.result,
      error = task.error,
      worker = task.worker,
      startedAt = task.startedAt,
    } = outcome
    this.move(task, { state, result, error, worker, startedAt, finishedAt: this.#ctx.now, retryAt: null })
    for (const down of this.operator(task.ordinal).downstream) this.#undecided.push(down)
  }

  /** Keeps what the task's current attempt was, before it is overwritten. */
  archive(task: OperatorTask): void {
    const attempt = endedAttempt(task, this.#ctx.now)
    const ran = isFinalTaskState(task.state) ? task.startedAt !== null || task.error !== null : true
    if (attempt !== null && ran) this.facts.push({ type: 'attempt_ended', ordinal: task.ordinal, attempt })
  }

  /** Applies the trigger rule of a pending task. */
  decideTask(ordinal: number): void {
    const task = this.task(ordinal)
    if (task.state !== 'pending') return
    switch (decideByCounts(this.operator(ordinal).triggerRule, this.#countsOf(ordinal))) {
      case 'wait':
        return
      case 'run':
        this.makeReady(task)
        return
      case 'skip':
        this.finish(task, 'skipped', {})
        return
      case 'upstream_failed':
        this.finish(task, 'upstream_failed', {})
        return
    }
  }

  /** Decides all that hangs on finished tasks, transitively, and finishes the run when nothing is left. */
  settle(): void {
    while (this.#undecided.length > 0) {
      const ordinal = this.#undecided.pop()
      if (ordinal !== undefined && this.head.state !== 'cancelling') this.decideTask(ordinal)
    }
    if (this.#unfinished > 0) return
    if (this.head.state === 'cancelling') this.cancelRun()
    else if (this.head.state === 'running') this.#moveRun(this.#outcome(), { finishedAt: this.#ctx.now })
  }

  startRun(): void {
    this.#moveRun('running', { startedAt: this.#ctx.now })
  }

  /** It starts anew: the time since its end is not time in which it ran. */
  restartRun(): void {
    this.#moveRun('running', { startedAt: this.#ctx.now, finishedAt: null, cancelDeadlineAt: null })
  }

  requeueRun(): void {
    this.#moveRun('queued', { startedAt: null, finishedAt: null, cancelDeadlineAt: null })
  }

  startCancelling(deadlineAt: Instant): void {
    this.#moveRun('cancelling', { cancelDeadlineAt: deadlineAt })
  }

  cancelRun(): void {
    this.#moveRun('cancelled', { finishedAt: this.#ctx.now, cancelDeadlineAt: null })
  }

  #outcome(): 'succeeded' | 'failed' {
    const failed = this.plan.operators.some(({ ordinal }) => countedAs(this.task(ordinal).state) === 'failed')
    return failed ? 'failed' : 'succeeded'
  }

  #moveRun(state: RunState, change: Partial<RunHead>): void {
    if (!canRunMove(this.head.state, state)) this.illegal ??= { from: this.head.state, to: state }
    this.head = { ...this.head, ...change, state, version: this.head.version + 1 }
  }
}

/** Outcome of an attempt as its history keeps it; null for a task that never ran. */
function endedAttempt(task: OperatorTask, now: Instant): EndedAttempt | null {
  if (task.attempt === 0) return null
  const outcomes: Partial<Record<OperatorTaskState, EndedAttempt['outcome']>> = {
    succeeded: 'succeeded',
    cancelled: 'cancelled',
    skipped: 'skipped',
  }
  return {
    attempt: task.attempt,
    attemptId: task.attemptId,
    outcome: outcomes[task.state] ?? 'failed',
    startedAt: task.startedAt,
    finishedAt: task.finishedAt ?? now,
    worker: task.worker,
    error: task.error,
  }
}
