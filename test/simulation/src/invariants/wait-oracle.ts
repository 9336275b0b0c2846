import type { OperatorTask } from '@celeriac/core'
import { epochMs } from '../sim-process.ts'
import type { StoredRun } from '../store/memory-database.ts'
import { attemptName, kindOf, operatorOf, type Change, type Move } from './change.ts'
import type { OracleDeps } from './violation.ts'

/** Without faults, the last message of a poll is acknowledged and a wake is stored within this time. */
const promptMs = 2_000

/** A scheduler's steady clock rounds to whole milliseconds from its own start. */
const roundingMs = 1

/** Whether an earlier commit has stored the timeout of this attempt of a `run` operator. */
const hasTimedOut = ({ before, task }: Move): boolean =>
  before.wait?.stop === 'timeout' && before.attempt === task.attempt

/** Checks waits for a time, polls and approvals. */
export class WaitOracle {
  readonly #deps: OracleDeps
  readonly #counted = new Set<string>()

  constructor(deps: OracleDeps) {
    this.#deps = deps
  }

  onChange({ run, moves, clock }: Change): void {
    for (const move of moves) {
      const { task } = move
      if (task.result?.skippedBy !== undefined) continue
      const kind = kindOf(run, task)
      if (task.state === 'waiting') this.#checkIdle(run, task)
      if (kind === 'approval') this.#checkDecision(run, task)
      if (kind === 'for_each') continue
      const fault =
        this.#earlyStop(run, move, clock) ?? this.#earlyEnd(run, move) ?? this.#earlyPoll(run, move)
      if (fault !== null) this.#deps.fail('waits_in_full', `${attemptName(run, task)} ${fault}`)
    }
  }

  /** A `run` operator times out when it cancels its child. No row has that time, so the scheduler's clock is read. */
  #earlyStop(run: StoredRun, { before, task }: Move, clock: Change['clock']): string | null {
    if (task.wait?.stop !== 'timeout' || hasTimedOut({ before, task })) return null
    const now = this.#deps.hasTrueClocks ? epochMs + this.#deps.loop.now : clock.now()
    const waitedMs = now - task.wait.since
    return waitedMs + roundingMs < (operatorOf(run, task).timeoutMs ?? Infinity)
      ? `cancels its child after ${waitedMs} ms`
      : null
  }

  #earlyEnd(run: StoredRun, { before, task }: Move): string | null {
    // The timeout was checked when it was stored. The end of the child may reach a scheduler whose clock is behind.
    if (hasTimedOut({ before, task })) return null
    const { wait, params, timeoutMs } = operatorOf(run, task)
    const since = task.wait?.since ?? Infinity
    // Where clocks jump, only the time that the scheduler wrote down can be compared.
    const endedAt = this.#deps.hasTrueClocks ? epochMs + this.#deps.loop.now : task.finishedAt
    if (endedAt === null) return null
    const reason = task.result?.skipped ?? task.error?.message ?? ''
    if (task.state !== 'cancelled' && reason.startsWith('still waiting at its timeout'))
      return endedAt + roundingMs < since + (timeoutMs ?? Infinity)
        ? `times out after ${endedAt - since} ms`
        : null
    if (wait?.kind !== 'time' || task.state !== 'succeeded') return null
    const dueAt = (typeof params['until'] === 'string' ? Date.parse(params['until']) : since) + wait.delayMs
    return endedAt + roundingMs < dueAt ? `ends ${dueAt - endedAt} ms early` : null
  }

  #earlyPoll(run: StoredRun, { before, task }: Move): string | null {
    if (before.state !== 'waiting' || task.attempt === before.attempt || !this.#deps.hasTrueClocks)
      return null
    const answer = this.#deps.executions.all.find(
      ({ attempt, end }) => attempt.attemptId === before.attemptId && end === 'not_yet',
    )
    if (answer === undefined || task.wait === undefined) return null
    const { wait, timeoutMs } = operatorOf(run, task)
    const pauseMs = answer.notYetMs ?? (wait?.kind === 'poll' ? wait.everyMs : Infinity)
    const dueAt = Math.min(epochMs + answer.startedAt + pauseMs, task.wait.since + (timeoutMs ?? Infinity))
    const earlyMs = Math.floor(dueAt - (task.readyAt ?? 0)) - roundingMs
    if (task.wait.since !== before.wait?.since) return 'begins its wait again with a poll'
    return earlyMs > 0 ? `polls ${earlyMs} ms early` : null
  }

  #checkIdle(run: StoredRun, task: OperatorTask): void {
    const { loop, executions, isCalm, messagesOf, fail } = this.#deps
    const name = attemptName(run, task)
    if (task.isLeased || task.worker !== null) fail('waiting_is_free', `${name} waits, and has a worker`)
    if (!isCalm) return
    loop.after(promptMs, null, 'must be idle', () => {
      if (run.tasks[task.ordinal] !== task) return
      const isRunning = executions.running().some(({ attempt }) => attempt.attemptId === task.attemptId)
      if (isRunning || messagesOf(task.attemptId ?? '') > 0)
        fail('waiting_is_free', `${name} waits, and has a message or an execution`)
    })
  }

  #checkDecision(run: StoredRun, task: OperatorTask): void {
    const isApproved = task.state === 'succeeded'
    if (!isApproved && task.error?.code !== 'TASK_REJECTED') return
    const by = (isApproved ? task.result?.values?.['by'] : task.error?.details?.['by']) as string
    const decision = this.#deps.requests.decisions.get(by)
    const isItsOwn =
      decision?.runId === run.head.id &&
      decision.ordinal === task.ordinal &&
      decision.attempt === task.attempt &&
      decision.isApproved === isApproved
    if (!isItsOwn || this.#counted.has(by))
      this.#deps.fail(
        'decided_once',
        `${attemptName(run, task)} is ${task.state} by ${by}, who decided ${JSON.stringify(decision)}`,
      )
    this.#counted.add(by)
  }
}
