import { messageOf } from '@celeriac/core'
import type { Job, JobEnd, RunningJob, TaskPool } from '@celeriac/queue/worker'
import { RecentMap, type Logger } from '@celeriac/runtime'
import { AsyncCall } from './async-call.ts'
import { AsyncChild } from './async-child.ts'
import type { CeleryParent } from './celery-parent.ts'
import type { CelerySettler } from './celery-settler.ts'
import type { EndFrame } from './frames.ts'
import type { Manifest } from './manifest.ts'

interface Member {
  readonly child: AsyncChild
  readonly calls: Map<number, AsyncCall>
  /** It runs only calls that have been in several crashes. */
  readonly isForSuspects: boolean
  ended: number
  /** It is replaced when the pool can afford that. */
  isWorn: boolean
  /** It takes no more calls, and ends after its last. */
  isRetired: boolean
  idleTimer?: NodeJS.Timeout
}

const handedBack: JobEnd = { kind: 'killed', reason: 'handed_back' }
/** A further child is forked when each has this many calls. */
const callsPerFork = 100
const idleMs = 60_000
const forkPauseMs = 1_000
/** At a cold shutdown, the calls have this long to clean up. */
const stopMs = 2_000
/** After each further crash, its calls run in groups that are this many times smaller. */
const narrowing = 8

/**
 * The children that run `async def` tasks. The first is forked for the first call, and at most `-c` take calls.
 * A crash hits all calls of a child, so those that are not acknowledged return to their queue. If they crash again, they run in
 * ever smaller groups. Only a call that crashes alone is then lost, by Celery's rules.
 */
export class AsyncPool implements TaskPool {
  readonly isolation = 'process'
  readonly #parent: CeleryParent
  readonly #settler: CelerySettler
  readonly #manifest: Manifest
  readonly #logger: Logger
  readonly #members = new Set<Member>()
  readonly #waiting = new Set<AsyncCall>()
  /** The size of the group in which a call may run next, by its id. */
  readonly #crashed = new RecentMap<string, number>(10_000)
  readonly #onEmpty: (() => void)[] = []
  #size = 1
  #jobs = 0
  #pause: NodeJS.Timeout | undefined
  #isStopped = false

  constructor(parent: CeleryParent, settler: CelerySettler, manifest: Manifest, logger: Logger) {
    this.#parent = parent
    this.#settler = settler
    this.#manifest = manifest
    this.#logger = logger
  }

  get children(): readonly number[] {
    return [...this.#members].filter(({ child }) => child.isReady).map(({ child }) => child.pid)
  }

  resize(size: number): Promise<void> {
    this.#size = size
    for (const member of this.#listOpen(false).slice(size)) this.#retire(member)
    this.#startWaiting()
    return Promise.resolve()
  }

  restart(): void {
    for (const member of this.#members) this.#retire(member)
  }

  async stop(): Promise<void> {
    this.#isStopped = true
    clearTimeout(this.#pause)
    for (const call of this.#waiting) call.kill('handed_back')
    this.#waiting.clear()
    for (const member of this.#members) {
      for (const call of member.calls.values()) call.kill('handed_back')
      if (member.calls.size > 0) setTimeout(() => member.child.kill('the worker has stopped'), stopMs).unref()
      this.#retire(member)
    }
    if (this.#members.size > 0) await new Promise<void>((resolve) => this.#onEmpty.push(resolve))
  }

  run(job: Job): RunningJob {
    const call = new AsyncCall(++this.#jobs, job, this.#settler)
    const sender = this.#findEarlierAttempt(job)
    // Celery sends a retry before it stores RETRY, which would overwrite the end of a quick next attempt.
    if (sender === undefined) this.#accept(call)
    else void sender.end.then(() => call.hasEnded || this.#accept(call))
    return call
  }

  #accept(call: AsyncCall): void {
    if (this.#isStopped) call.kill('handed_back')
    else if (!this.#tryStart(call)) this.#waiting.add(call)
    this.#forkIfNeeded()
  }

  #findEarlierAttempt({ request: { id, retries } }: Job): AsyncCall | undefined {
    if (retries === 0) return undefined
    const running = [...this.#members].flatMap(({ calls }) => [...calls.values()])
    return running.find(({ job: { request } }) => request.id === id && request.retries < retries)
  }

  #listOpen(isForSuspects: boolean): Member[] {
    return [...this.#members].filter(
      (each) => each.isForSuspects === isForSuspects && !each.isRetired && each.child.isAlive,
    )
  }

  #findGroupSize({ job }: AsyncCall): number {
    return this.#crashed.get(job.request.id) ?? Infinity
  }

  #startWaiting(): void {
    for (const call of this.#waiting) if (call.hasEnded || this.#tryStart(call)) this.#waiting.delete(call)
    this.#forkIfNeeded()
  }

  #tryStart(call: AsyncCall): boolean {
    const groupSize = this.#findGroupSize(call)
    const member = groupSize === Infinity ? this.#findLeastBusy() : this.#findForSuspect(groupSize)
    if (member === undefined) return false
    member.calls.set(call.id, call)
    clearTimeout(member.idleTimer)
    try {
      call.start(member.child)
    } catch (error) {
      member.calls.delete(call.id)
      call.finish({ kind: 'lost', detail: messageOf(error) })
    }
    return true
  }

  /** A child that is ready first leaves their share to those that are starting. */
  #findLeastBusy(): Member | undefined {
    const open = this.#listOpen(false)
    const [member] = open.filter(({ child }) => child.isReady).toSorted((a, b) => a.calls.size - b.calls.size)
    const share = Math.max(callsPerFork, this.#manifest.async_concurrency / this.#size)
    const mustWait =
      member !== undefined && member.calls.size >= share && open.some(({ child }) => !child.isReady)
    return mustWait ? undefined : member
  }

  #findForSuspect(groupSize: number): Member | undefined {
    return this.#listOpen(true).find(({ child, calls }) => {
      const fits = (call: AsyncCall): boolean => calls.size < this.#findGroupSize(call)
      return child.isReady && calls.size < groupSize && [...calls.values()].every(fits)
    })
  }

  #forkIfNeeded(): void {
    if (this.#isStopped || this.#pause !== undefined) return
    const hasCrashes = this.#crashed.size > 0 && this.#waiting.size > 0
    const suspects = hasCrashes
      ? [...this.#waiting].filter((call) => this.#findGroupSize(call) < Infinity)
      : []
    if (suspects.length > 0 && this.#listOpen(true).length === 0) this.#fork(true)
    const open = this.#listOpen(false)
    const load = open.reduce((sum, { calls }) => sum + calls.size, this.#waiting.size - suspects.length)
    const wanted = Math.min(this.#size, Math.ceil(load / callsPerFork))
    for (let count = open.length; count < wanted; count++) this.#fork(false)
  }

  #fork(isForSuspects: boolean): void {
    const child = new AsyncChild(this.#parent, this.#manifest.start_timeout, {
      onReady: () => {
        this.#startWaiting()
        this.#closeIfUnused(member)
      },
      onFrame: (frame) => this.#onFrame(member, frame),
      onExit: (detail) => this.#onExit(member, detail),
    })
    const member: Member = {
      child,
      calls: new Map(),
      isForSuspects,
      ended: 0,
      isWorn: false,
      isRetired: false,
    }
    this.#members.add(member)
  }

  #onFrame(member: Member, frame: EndFrame): void {
    const call = member.calls.get(frame.job)
    if (call === undefined) throw new TypeError('an end without a call')
    member.calls.delete(frame.job)
    this.#crashed.delete(call.job.request.id)
    call.finish(frame.end)
    const { max_tasks: maxTasks, max_kib: maxKib } = this.#manifest
    const isTooLarge = frame.rss > (maxKib ?? Infinity) * 1_024
    if (isTooLarge && !member.isWorn)
      this.#logger.warn(
        { held_bytes: frame.rss },
        'a child of the pool holds too much memory and is replaced',
      )
    member.isWorn ||= ++member.ended >= (maxTasks ?? Infinity) || isTooLarge
    member.isWorn ||= frame.isStuck === true
    // Each long call could otherwise keep a process of its own.
    if (member.isWorn && (member.calls.size === 0 || this.#countRetired() < this.#size))
      member.isRetired = true
    if (this.#waiting.size > 0) this.#startWaiting()
    this.#closeIfUnused(member)
  }

  #countRetired(): number {
    return [...this.#members].filter(({ isRetired, calls }) => isRetired && calls.size > 0).length
  }

  #retire(member: Member): void {
    member.isRetired = true
    this.#closeIfUnused(member)
  }

  /** The last child stays, and so do the connections that its modules have opened. */
  #closeIfUnused(member: Member): void {
    if (member.calls.size > 0) return
    clearTimeout(member.idleTimer)
    if (member.isRetired) return member.child.close()
    const isSpare = (): boolean => member.isForSuspects || this.#listOpen(false).length > 1
    if (isSpare()) member.idleTimer = setTimeout(() => isSpare() && this.#retire(member), idleMs).unref()
  }

  #onExit(member: Member, detail: string): void {
    this.#members.delete(member)
    clearTimeout(member.idleTimer)
    if (member.calls.size > 0) this.#endCrashed([...member.calls.values()], detail)
    if (!member.child.isReady && !member.isRetired) {
      this.#logger.error({ detail }, 'a child of the pool ended at its start')
      this.#pause ??= setTimeout(() => {
        this.#pause = undefined
        this.#startWaiting()
      }, forkPauseMs)
    }
    this.#startWaiting()
    if (this.#members.size === 0) for (const resolve of this.#onEmpty.splice(0)) resolve()
  }

  #endCrashed(calls: readonly AsyncCall[], detail: string): void {
    if (!this.#isStopped)
      this.#logger.error({ detail, calls: calls.length }, 'a child ended while it ran calls of async tasks')
    for (const call of calls) {
      const { request, task } = call.job
      // The first crash may have had no culprit, so it returns even a call that was alone.
      const isFirst = !this.#crashed.has(request.id)
      const returns = task.options.acksLate !== false && (isFirst || calls.length > 1)
      if (returns) this.#crashed.set(request.id, isFirst ? Infinity : Math.ceil(calls.length / narrowing))
      call.finish(returns ? handedBack : { kind: 'lost', detail })
    }
  }
}
