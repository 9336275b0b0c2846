import type { Clock } from '@celeriac/core'
import type { Logger } from '@celeriac/runtime'
import type { PlainTask } from './plain-task.ts'

/** A call is overdue after this many times its task's usual time, but never within the first minute. */
const overdueFactor = 10
const shortestOverdueMs = 60_000
/** Until a call of the task has ended here, a long one may be honest. So it is reported early, but alerts late. */
const unknownTask = { reportMs: 300_000, alertMs: 3_600_000 }
/** The usual time is that of the slowest recent call: an older one counts this much less with each call. */
const decay = 0.99
const checkEveryMs = 10_000

export interface OverdueDeps {
  readonly clock: Clock
  readonly logger: Logger
  /** Lists the running calls that no time limit will end. */
  listUnlimited(): readonly PlainTask[]
}

/** Finds the calls that seem to hang. Nothing ends them, because only their owner knows how long they may take. */
export class OverdueCalls {
  readonly #deps: OverdueDeps
  readonly #usualMs = new Map<string, number>()
  readonly #counts = new Map<string, number>()
  #cancelCheck: (() => void) | null = null
  #isStopped = false

  constructor(deps: OverdueDeps) {
    this.#deps = deps
  }

  /** An idle worker needs no timer. */
  noteRunning(): void {
    if (!this.#isStopped) this.#cancelCheck ??= this.#deps.clock.after(checkEveryMs, () => this.#check())
  }

  noteEnded({ name }: PlainTask, durationMs: number): void {
    this.#usualMs.set(name, Math.max(durationMs, (this.#usualMs.get(name) ?? 0) * decay))
  }

  /** Counts the calls that deserve an alert, by task. Tasks that have had one stay in the answer. */
  count(): ReadonlyMap<string, number> {
    for (const name of this.#counts.keys()) this.#counts.set(name, 0)
    for (const task of this.#deps.listUnlimited())
      if (this.#isOverdue(task, unknownTask.alertMs))
        this.#counts.set(task.name, (this.#counts.get(task.name) ?? 0) + 1)
    return this.#counts
  }

  stop(): void {
    this.#isStopped = true
    this.#cancelCheck?.()
  }

  #check(): void {
    const running = this.#deps.listUnlimited()
    this.#cancelCheck = null
    if (running.length > 0) this.noteRunning()
    for (const task of running) {
      if (task.isOverdue || !this.#isOverdue(task, unknownTask.reportMs)) continue
      task.isOverdue = true
      const usualMs = this.#usualMs.get(task.name)
      this.#deps.logger.warn(
        {
          task: task.name,
          task_id: task.id,
          running_ms: this.#runningMs(task),
          usual_ms: usualMs && Math.round(usualMs),
        },
        'a call runs far longer than usual; if it hangs, revoke it with terminate, and give the task a timeLimit',
      )
    }
  }

  #isOverdue(task: PlainTask, unknownMs: number): boolean {
    const usualMs = this.#usualMs.get(task.name)
    const limitMs = usualMs === undefined ? unknownMs : Math.max(shortestOverdueMs, usualMs * overdueFactor)
    return this.#runningMs(task) > limitMs
  }

  #runningMs({ startedAt }: PlainTask): number {
    return startedAt === null ? 0 : this.#deps.clock.now() - startedAt
  }
}
