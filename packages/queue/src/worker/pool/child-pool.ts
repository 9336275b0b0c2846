import { AppError, messageOf, type Clock } from '@celeriac/core'
import {
  acceptsRelayedSpans,
  ProcessPool,
  relaySpan,
  systemClock,
  type Logger,
  type PooledChild,
} from '@celeriac/runtime'
import {
  decodeFrame,
  encodeFrame,
  type ChildRequest,
  type FromChild,
  type HostReply,
} from './child-protocol.ts'
import type { Child, SpawnChild } from './spawn-child.ts'
import type { Job, JobEnd, JobHost, RunningJob, TaskPool } from './task-pool.ts'

/** @internal */
export interface ChildPoolOptions {
  readonly isolation: 'process' | 'thread'
  readonly spawn: SpawnChild
  readonly modules: readonly string[]
  /** A child is replaced after so many tasks. @default no limit */
  readonly maxTasksPerChild?: number | null
  /** A process is replaced after the task that left it with more memory. @default no limit */
  readonly maxMemoryBytes?: number | null
  /** A task whose process was killed from outside waits so long for the worker to be stopped too. @default 0 */
  readonly stopNoticeMs?: number
  /** Measures `stopNoticeMs`. */
  readonly clock?: Clock
  readonly logger: Logger
}

interface Slot extends Child, Omit<PooledChild, 'kill'> {
  readonly child: Child
  state: PooledChild['state']
  isReady: boolean
  tasks: number
  assignment: Assignment | null
}

interface Assignment {
  readonly id: number
  readonly job: Job
  readonly settle: (end: JobEnd) => void
  slot: Slot | null
  /** It outweighs an end that comes at the same moment, because whoever asked for the kill was told of it. */
  killed: JobEnd | null
}

const accepts = ({ child }: Slot): boolean => child.accepts?.() !== false
const handedBack: JobEnd = { kind: 'killed', reason: 'handed_back' }
/** Python names a signal with its number, and its children do not ignore SIGTERM. */
const stopSignals = /^signal (SIGKILL|9 |15 )/

/**
 * Runs handlers in child processes or threads.
 * - A kill hits the child of that job and no other: a child has one job, and a job that waits for a child has none.
 * - `resize` waits for a child only at first, so that tasks that cannot be loaded end the start of the worker.
 * @internal
 */
export class ChildPool extends ProcessPool<Slot> implements TaskPool {
  readonly isolation: 'process' | 'thread'
  readonly #options: ChildPoolOptions
  #size = 0
  #jobs = 0
  #started?: { resolve: () => void; reject: (error: Error) => void }
  #isReady = false

  constructor(options: ChildPoolOptions) {
    super(systemClock, { firstMs: 1_000, longestMs: 1_000 })
    this.#options = options
    this.isolation = options.isolation
  }

  get maxTasksPerChild(): number | null | undefined {
    return this.#options.maxTasksPerChild
  }

  get children(): readonly number[] {
    return this.live.map(({ pid }) => pid)
  }

  /** The first call rejects with EXECUTOR_UNAVAILABLE when the children cannot load the tasks. */
  async resize(size: number): Promise<void> {
    if (this.isStopped) throw stoppedEarly()
    this.#size = size
    this.startMissing()
    for (const slot of this.members) if (slot.state === 'idle' && this.#hasSpare) this.remove(slot)
    if (!this.#isReady) await new Promise<void>((resolve, reject) => (this.#started = { resolve, reject }))
  }

  restart(): void {
    for (const slot of this.live) {
      slot.tasks = Infinity
      if (slot.state === 'idle') this.remove(slot)
    }
  }

  override stop(): Promise<void> {
    this.#started?.reject(stoppedEarly())
    for (const { assignment } of this.members) if (assignment !== null) assignment.killed ??= handedBack
    return super.stop()
  }

  run(job: Job): RunningJob {
    let settle!: (end: JobEnd) => void
    const end = new Promise<JobEnd>((resolve) => (settle = resolve))
    const assignment: Assignment = { id: ++this.#jobs, job, settle, slot: null, killed: null }
    // A getter for `pid` would be allocated in the old generation, and keep the whole call until a full collection.
    const running = {
      pid: 0,
      end,
      abort: (_reason, limitS) => {
        assignment.slot?.send(encodeFrame({ kind: 'abort', job: assignment.id }))
        if (assignment.slot?.assignment === assignment) assignment.slot.child.abort?.(limitS)
      },
      kill: (reason): void => {
        assignment.killed ??= { kind: 'killed', reason }
        withdraw()
        if (assignment.slot === null) settle(assignment.killed)
        else if (assignment.slot.assignment === assignment && assignment.slot.child.takeBack?.() !== true)
          assignment.slot.kill(reason)
      },
    } satisfies RunningJob
    const withdraw = this.acquire({
      accepts,
      onChild: (slot) => {
        running.pid = slot.pid
        this.#assign(slot, assignment)
      },
      onUnavailable: () => settle(handedBack),
    })
    return running
  }

  protected startMissing(): void {
    while (this.live.length < this.#size) {
      const child = this.#options.spawn({
        onFrame: (frame) =>
          this.#onFrame(slot, typeof frame === 'string' ? decodeFrame<FromChild>(frame) : frame),
        onExit: (detail) => this.#onExit(slot, detail),
      })
      const slot: Slot = {
        child,
        get pid() {
          return child.pid
        },
        state: 'busy',
        isReady: false,
        tasks: 0,
        assignment: null,
        send: (frame) => (slot.state === 'dead' ? undefined : child.send(frame)),
        kill: (reason) => {
          slot.state = 'dead'
          child.kill(reason)
        },
      }
      this.members.add(slot)
      slot.send(
        encodeFrame({ kind: 'load', modules: this.#options.modules, relaysSpans: acceptsRelayedSpans() }),
      )
    }
  }

  protected override onIdle(slot: Slot): void {
    if (slot.state === 'dead' || (this.#hasSpare && slot.child.takeBack?.() !== true))
      return this.remove(slot)
    slot.state = 'idle'
    super.onIdle(slot)
  }

  /** The members are counted first, so that the end of a task does not make a list. */
  get #hasSpare(): boolean {
    return this.members.size > this.#size && this.live.length > this.#size
  }

  #assign(slot: Slot, assignment: Assignment): void {
    slot.state = 'busy'
    slot.assignment = assignment
    assignment.slot = slot
    try {
      assignment.job.onStarted(slot.pid)
      if (slot.child.run !== undefined) return slot.child.run(assignment.job, assignment.id)
      const { request, trace } = assignment.job
      slot.send(encodeFrame({ kind: 'run', job: assignment.id, request, ...(trace && { trace }) }))
    } catch (error) {
      endJob(slot, { kind: 'lost', detail: messageOf(error) })
      this.onIdle(slot)
    }
  }

  #onFrame(slot: Slot, frame: FromChild): void {
    if (frame.kind === 'ready') {
      slot.isReady = this.#isReady = true
      this.#started?.resolve()
      return this.onIdle(slot)
    }
    if (frame.kind === 'span') return relaySpan(JSON.parse(frame.span))
    if (frame.kind === 'broken') {
      this.#onStartFailed('a child of the pool cannot load the tasks', { reason: frame.message })
      return slot.kill()
    }
    if (slot.assignment?.id !== frame.job) return this.#onLateFrame(slot, frame)
    const { host } = slot.assignment.job
    if (frame.kind === 'ask') void answer(slot, host, frame)
    else if (frame.kind === 'log') host.logger[frame.level](JSON.parse(frame.fields) as object, frame.message)
    else this.#onEnd(slot, frame)
  }

  /** Timers of a handler may outlive its task. Their requests are refused, so that none waits forever. */
  #onLateFrame(slot: Slot, frame: FromChild): void {
    if (frame.kind === 'log')
      this.#options.logger[frame.level](JSON.parse(frame.fields) as object, frame.message)
    if (frame.kind === 'ask')
      slot.send(
        encodeFrame({ kind: 'refusal', ask: frame.ask, message: 'the task of this context has ended' }),
      )
  }

  #onEnd(slot: Slot, { outcome, rssBytes }: Extract<FromChild, { kind: 'end' }>): void {
    const task = slot.assignment?.job.request.task
    endJob(slot, outcome)
    const { maxTasksPerChild, maxMemoryBytes } = this.#options
    const isUsedUp = ++slot.tasks >= (maxTasksPerChild ?? Infinity)
    const isTooLarge = this.isolation === 'process' && rssBytes > (maxMemoryBytes ?? Infinity)
    if (isTooLarge)
      this.#options.logger.warn(
        { task, held_bytes: rssBytes },
        'a child of the pool holds too much memory and is replaced',
      )
    if ((isUsedUp || isTooLarge) && slot.child.takeBack?.() !== true) this.remove(slot)
    else this.onIdle(slot)
  }

  #onExit(slot: Slot, detail: string): void {
    slot.state = 'dead'
    const lose = (): void => endJob(slot, { kind: 'lost', detail })
    const { stopNoticeMs = 0, clock = systemClock } = this.#options
    // A stop of the whole machine may reach the worker last. Once it is stopping, it hands lost tasks back.
    if (stopNoticeMs > 0 && slot.assignment?.killed === null && stopSignals.test(detail))
      clock.after(stopNoticeMs, lose)
    else lose()
    if (!slot.isReady && !this.isStopped)
      this.#onStartFailed('a child of the pool ended at its start', { detail }, slot.child.wasSlow)
    this.onGone(slot)
  }

  #onStartFailed(message: string, details: Readonly<Record<string, string>>, mayPass = false): void {
    this.failedStarts += 1
    this.#options.logger.error(details, message)
    if (!mayPass) this.#started?.reject(new AppError('EXECUTOR_UNAVAILABLE', message, { details }))
  }
}

function endJob(slot: Slot, end: JobEnd): void {
  // A Python child has stored its end, so that outweighs a kill which came too late.
  slot.assignment?.settle(end.kind === 'settled' ? end : (slot.assignment.killed ?? end))
  slot.assignment = null
}

async function answer(slot: Slot, host: JobHost, frame: Extract<FromChild, { kind: 'ask' }>): Promise<void> {
  const { ask, what } = frame
  try {
    slot.send(encodeFrame({ kind: 'reply', ask, result: await perform(host, what) }))
  } catch (error) {
    slot.send(encodeFrame({ kind: 'refusal', ask, message: messageOf(error) }))
  }
}

const stoppedEarly = (): AppError =>
  new AppError('EXECUTOR_UNAVAILABLE', 'the pool was stopped while it started')

async function perform(host: JobHost, what: ChildRequest): Promise<HostReply> {
  switch (what.kind) {
    case 'state':
      await host.updateState(what.state, what.meta)
      return null
    case 'journal':
      if (host.askJournal === undefined)
        throw new TypeError('the task is not durable in its worker; restart the worker')
      return host.askJournal(what.request)
    case 'apply':
      return host.apply(what.signature, what.options)
    case 'add_to_chord':
      return host.addToChord(what.signature)
  }
}
