import {
  backoffMs,
  executedOperator,
  isInFlightTaskState,
  type Instant,
  type OperatorTask,
  type PlanOperator,
  type Run,
} from '@celeriac/core'
import type { CachedRun } from '../runs/run-cache.ts'
import type { Evidence } from './evidence.ts'

/** A message that moves from a worker back to its queue can slip past one roll call. */
const missesForLoss = 2
/** A stock worker is silent during its warm shutdown. After this time RabbitMQ takes its deliveries back in any case. */
const warmShutdownMs = 1_800_000
/** A message that is lost again and again, by a policy of the broker for example, is sent at growing intervals. */
const resendBackoff = { firstMs: 30_000, longestMs: 3_600_000 } as const

/** An attempt whose message the broker has confirmed, and of which nothing new has been heard. */
export interface SentAttempt {
  readonly attemptId: string
  readonly queue: string
  /** This is null for an algorithm. */
  readonly plainName: string | null
  /** Its `readyAt` may come from another scheduler's clock, and then says nothing about its place in the queue. */
  readonly isInherited: boolean
  run: Run
  task: OperatorTask
  /** If its message is in the queue, it has been there since this time at least. */
  since: Instant
  notBefore: Instant
  /** How many roll calls in a row have shown that nobody has it. */
  misses: number
  /** The workers that answered the last of those roll calls. */
  witnesses: ReadonlySet<string> | null
  resends: number
  /** When the stock worker that runs it was last known to be alive. */
  stockWorkerAt: Instant | null
}

export interface Surroundings {
  readonly queueOf: (operator: PlanOperator) => string
  /** An attempt that heartbeats list is the business of its lease. */
  readonly hasLease: (attemptId: string) => boolean
  readonly liveStockWorkers: ReadonlySet<string>
}

/** Decides which attempts have lost their messages. It does no I/O: callers give it the time and the evidence. */
export class SentAttempts {
  #attempts = new Map<string, SentAttempt>()
  /** A queue hands its messages out in order, so it has handed out all that it was given before this time. */
  #passedAt = new Map<string, Instant>()

  /** Takes stock of the runs, and returns the attempts that have not moved since the last time. */
  sweep(
    runs: Iterable<Pick<CachedRun, 'run' | 'inheritedAttempts'>>,
    around: Surroundings,
    now: Instant,
  ): SentAttempt[] {
    this.#notePassed()
    const known = this.#attempts
    this.#attempts = new Map()
    const quiet: SentAttempt[] = []
    for (const { run, inheritedAttempts } of runs)
      for (const task of run.tasks) {
        const { attemptId, state, worker } = task
        const operator = run.plan.operators[task.ordinal]
        if (attemptId === null || operator === undefined || !isInFlightTaskState(state) || task.isLeased)
          continue
        if (state === 'ready' && !known.has(attemptId)) continue
        const sent = known.get(attemptId) ?? {
          attemptId,
          queue: around.queueOf(executedOperator(operator)),
          plainName: executedOperator(operator).task?.name ?? null,
          isInherited: inheritedAttempts?.has(attemptId) ?? false,
          run,
          task,
          since: now,
          notBefore: now,
          misses: 0,
          witnesses: null,
          resends: 0,
          stockWorkerAt: null,
        }
        this.#attempts.set(attemptId, sent)
        if (worker !== sent.task.worker) sent.stockWorkerAt = null
        if (worker !== null && around.liveStockWorkers.has(worker)) sent.stockWorkerAt = now
        if (sent.run !== run || sent.task !== task || state === 'ready' || around.hasLease(attemptId))
          Object.assign(sent, { run, task, since: now, misses: 0 })
        else if (sent.notBefore < now && !isLost(sent) && mayBeRepeated(sent)) quiet.push(sent)
      }
    return quiet
  }

  /** Whether its queue has handed out a message that it was given later. */
  isOvertaken({ queue, since }: SentAttempt): boolean {
    return (this.#passedAt.get(queue) ?? -Infinity) > since
  }

  /** Takes in a roll call about an attempt that was not in its queue when the call began. */
  judge(sent: SentAttempt, evidence: Evidence, now: Instant): void {
    if (evidence.held.has(sent.attemptId) || mayGoOnUnseen(sent, evidence, now)) {
      sent.misses = 0
      // Its worker may have acknowledged it early, which asks for no repetition if that worker dies.
      if (sent.plainName !== null) sent.notBefore = Infinity
    } else if (evidence.unaccounted.has(sent.queue)) return
    else sent.misses = hasLostWitness(sent, evidence) ? 1 : sent.misses + 1
    sent.witnesses = evidence.answered
    // A worker that gives a message back puts it at the end of the queue, which therefore has to pass it once more.
    sent.since = now
  }

  /** Whether the last roll call about the attempt has shown that nobody has it. */
  isMissing(attemptId: string): boolean {
    const sent = this.#attempts.get(attemptId)
    return sent !== undefined && sent.misses > 0 && isUnchanged(sent)
  }

  lost(): SentAttempt[] {
    return [...this.#attempts.values()].filter(isLost)
  }

  resent(sent: SentAttempt, now: Instant): void {
    sent.misses = 0
    sent.notBefore = now + backoffMs(resendBackoff, sent.resends++)
  }

  #notePassed(): void {
    const passedAt = new Map<string, Instant>()
    for (const { attemptId, queue, run, task, isInherited } of this.#attempts.values()) {
      const current = run.tasks[task.ordinal]
      const wasTaken =
        task.state === 'queued' &&
        current?.attemptId === attemptId &&
        (current.startedAt !== null || current.state === 'succeeded')
      const before = passedAt.get(queue) ?? this.#passedAt.get(queue) ?? -Infinity
      passedAt.set(queue, wasTaken && !isInherited ? Math.max(before, task.readyAt ?? before) : before)
    }
    this.#passedAt = passedAt
  }
}

const isUnchanged = ({ run, task }: SentAttempt): boolean => run.tasks[task.ordinal] === task

export const isLost = (sent: SentAttempt): boolean => sent.misses >= missesForLoss && isUnchanged(sent)

/** A worker that died since the last miss may have got the message first, and holds it until the broker notices. */
function hasLostWitness({ misses, witnesses }: SentAttempt, { answered }: Evidence): boolean {
  return misses > 0 && [...(witnesses ?? [])].some((worker) => !answered.has(worker))
}

/** A plain task has effects that we know nothing about, so it is repeated once at most, and not after a known start. */
const mayBeRepeated = ({ plainName, task, resends }: SentAttempt): boolean =>
  plainName === null || (task.state === 'queued' && resends === 0)

/**
 * No command shows a plain task that waits for a rate limit or in the broker's delay queues, or that has replaced itself.
 * But then a worker has taken a task of its name. Those taken after the first miss may be others that were sent again.
 */
function mayGoOnUnseen(sent: SentAttempt, { takenNames, answered }: Evidence, now: Instant): boolean {
  const { plainName, misses, stockWorkerAt, task } = sent
  if (plainName !== null) return misses === 0 && takenNames.has(plainName)
  return stockWorkerAt !== null && now - stockWorkerAt < warmShutdownMs && !answered.has(task.worker ?? '')
}
