import { constants } from 'node:os'
import { AppError, messageOf, type Delivery, type JsonValue } from '@celeriac/core'
import type { TaskPool } from '@celeriac/queue'
import {
  isUnread,
  type Job,
  type JobEnd,
  type RunningJob,
  type SettledEnd,
  type Settler,
  type UntoldEnd,
} from '@celeriac/queue/worker'
import { ProcessPool, stopNoticeMs, systemClock, type Logger } from '@celeriac/runtime'
import { CeleryChild } from './celery-child.ts'
import type { CeleryParent } from './celery-parent.ts'
import { endSchema } from './frames.ts'
import type { Manifest } from './manifest.ts'

interface Assignment {
  readonly settle: (end: JobEnd) => void
  child: CeleryChild | null
  killed: JobEnd | null
}

const handedBack: JobEnd = { kind: 'killed', reason: 'handed_back' }
/** As in billiard, a child at its hard time limit gets SIGTERM, and SIGKILL after this time. */
const timeLimitGraceMs = 100
const terminationGraceMs = 5_000

/** Runs calls in the forked children of a Celery application, which settle them too. Its parent tells the ends that no child can. */
export class CeleryPool extends ProcessPool<CeleryChild> implements TaskPool, Settler {
  readonly isolation = 'process'
  readonly #parent: CeleryParent
  readonly #manifest: Manifest
  readonly #logger: Logger
  readonly #assignments = new Map<CeleryChild, Assignment>()
  #size = 0
  #started?: { resolve: () => void; reject: (error: Error) => void }
  #isReady = false
  /** The signal of the revocation that is being obeyed. */
  #signal = constants.signals.SIGTERM

  constructor(parent: CeleryParent, manifest: Manifest, logger: Logger) {
    super(systemClock, { firstMs: 1_000, longestMs: 1_000 })
    this.#parent = parent
    this.#manifest = manifest
    this.#logger = logger
    // Nothing can start any more, so the calls that wait for a child go back to their queue.
    void parent.ended.then(() => this.stop())
  }

  get children(): readonly number[] {
    return this.live.map(({ pid }) => pid)
  }

  /** The first call rejects with EXECUTOR_UNAVAILABLE if a child ends before any is ready. */
  async resize(size: number): Promise<void> {
    if (this.isStopped) throw stoppedEarly()
    this.#size = size
    this.startMissing()
    for (const child of this.members) if (child.state === 'idle' && this.#hasSpare) this.remove(child)
    if (!this.#isReady) await new Promise<void>((resolve, reject) => (this.#started = { resolve, reject }))
  }

  override stop(): Promise<void> {
    this.#started?.reject(stoppedEarly())
    for (const assignment of this.#assignments.values()) assignment.killed ??= handedBack
    return super.stop()
  }

  run({ delivery, request, onStarted }: Job): RunningJob {
    let settle!: (end: JobEnd) => void
    const end = new Promise<JobEnd>((resolve) => (settle = resolve))
    const assignment: Assignment = { settle, child: null, killed: null }
    const findChild = (): CeleryChild | null =>
      assignment.child !== null && this.#assignments.get(assignment.child) === assignment
        ? assignment.child
        : null
    let startedAt = 0
    const withdraw = this.acquire({
      onUnavailable: () => settle(handedBack),
      onChild: (child) => {
        try {
          child.run(delivery, isUnread(request))
        } catch (error) {
          settle(toSettledEnd(describeUntold('failed', 'reject', messageOf(error))))
          return this.giveBack(child)
        }
        this.#assignments.set((assignment.child = child), assignment)
        startedAt = systemClock.now()
        onStarted(child.pid)
      },
    })
    return {
      get pid() {
        return assignment.child?.pid ?? 0
      },
      end,
      abort: (reason, limitS) => {
        const child = findChild()
        if (child === null) return
        child.signal('SIGUSR1')
        void this.report(delivery, { reason, detail: limitS, startedAt, pid: child.pid })
      },
      kill: (reason) => {
        assignment.killed ??= { kind: 'killed', reason, signal: this.#signal }
        withdraw()
        if (assignment.child === null) settle(assignment.killed)
        else if (reason === 'terminated') findChild()?.terminate(this.#signal, terminationGraceMs)
        else findChild()?.terminate('SIGTERM', timeLimitGraceMs)
      },
    }
  }

  accepts({ contentType = '' }: Delivery): boolean {
    return this.#manifest.accept.includes(contentType)
  }

  async report(delivery: Delivery, untold: UntoldEnd): Promise<SettledEnd> {
    const { reason, detail = null, startedAt = null, pid = 0, isAcknowledged = false } = untold
    const frame = {
      type: 'report',
      reason,
      detail,
      pid,
      started_at: startedAt === null ? null : startedAt / 1_000,
      is_acknowledged: isAcknowledged,
      is_unread: untold.isUnread === true,
    }
    try {
      return toSettledEnd(endSchema.parse(await this.#parent.ask(frame, delivery)))
    } catch (err) {
      this.#logger.error({ err, task_id: delivery.correlationId, reason }, 'the end of a call was not stored')
      const end = describeUntold(isAcknowledged ? 'failed' : 'returned', 'requeue', messageOf(err))
      return toSettledEnd(isAcknowledged ? { ...end, acknowledgement: 'ack', reason: 'worker_lost' } : end)
    }
  }

  noteRevocation(unstartedIds: readonly string[], signal: JsonValue | undefined): void {
    const name = `SIG${String(signal as string)
      .toUpperCase()
      .replace(/^SIG/, '')}` as NodeJS.Signals
    this.#signal =
      typeof signal === 'number' ? signal : (constants.signals[name] ?? constants.signals.SIGTERM)
    if (unstartedIds.length === 0) return
    // Celery marks these calls as revoked at once, wherever their messages are.
    const frame = { type: 'control', method: 'revoke', arguments: { task_id: unstartedIds } }
    this.#parent
      .ask(frame)
      .catch((err: unknown) => this.#logger.warn({ err }, 'revoked calls were not marked'))
  }

  protected startMissing(): void {
    while (this.live.length < this.#size && this.#parent.isAlive) {
      let wasReady = false
      const child: CeleryChild = new CeleryChild(this.#parent, this.#manifest.start_timeout, {
        onReady: () => {
          wasReady = this.#isReady = true
          this.#started?.resolve()
          this.#release(child)
        },
        onEnd: ({ end, is_spent: isSpent }) => {
          const assignment = this.#take(child)
          if (assignment === undefined) throw new TypeError('an end without a call')
          // This end is stored, so it outweighs a kill that came too late.
          assignment.settle(toSettledEnd(end))
          this.#release(child, isSpent)
        },
        onExit: (detail) => this.#onExit(child, detail, wasReady),
      })
      this.members.add(child)
    }
  }

  get #hasSpare(): boolean {
    return this.members.size > this.#size && this.live.length > this.#size
  }

  #take(child: CeleryChild): Assignment | undefined {
    const assignment = this.#assignments.get(child)
    this.#assignments.delete(child)
    return assignment
  }

  #release(child: CeleryChild, isSpent = false): void {
    if (child.state === 'busy') child.state = 'idle'
    if (isSpent || child.state !== 'idle' || this.#hasSpare) this.remove(child)
    else this.onIdle(child)
  }

  #onExit(child: CeleryChild, detail: string, wasReady: boolean): void {
    const assignment = this.#take(child)
    const lose = (): void => assignment?.settle(assignment.killed ?? { kind: 'lost', detail })
    // A stop of the whole machine may reach the worker last. Once it is stopping, it hands lost calls back.
    if (assignment?.killed === null && /SIG(KILL|TERM)/.test(detail)) systemClock.after(stopNoticeMs, lose)
    else lose()
    if (!wasReady && !this.isStopped) {
      const error = new AppError('EXECUTOR_UNAVAILABLE', `a child of the pool ended at its start: ${detail}`)
      this.failedStarts += 1
      this.#logger.error(error.message)
      this.#started?.reject(error)
    }
    this.onGone(child)
  }
}

type EndFrame = Omit<SettledEnd, 'kind'>

const toSettledEnd = (end: EndFrame): SettledEnd => ({ kind: 'settled', ...end })

/** Stands in for an answer that Python could not give. */
const describeUntold = (
  outcome: EndFrame['outcome'],
  acknowledgement: EndFrame['acknowledgement'],
  message: string,
): EndFrame => ({
  outcome,
  acknowledgement,
  reason: null,
  events: [],
  shown: { exception_type: 'WorkerLostError', exception_message: message },
})

const stoppedEarly = (): AppError =>
  new AppError('EXECUTOR_UNAVAILABLE', 'the pool was stopped while it started')
