import type { Socket } from 'node:net'
import { messageOf } from '@celeriac/core'
import { maxFrameBytes } from '@celeriac/python-pool'
import {
  isUnread,
  type Job,
  type JobEnd,
  type KillReason,
  type RunningJob,
  type TaskPool,
} from '@celeriac/queue/worker'
import type { Logger } from '@celeriac/runtime'
import type { CeleryParent } from './celery-parent.ts'
import type { CelerySettler } from './celery-settler.ts'
import { readFrames, readJobEnd, writeFrame } from './frames.ts'
import type { Manifest } from './manifest.ts'
import { endAfterRevocation, StartedCall } from './started-call.ts'

interface Assignment {
  readonly job: Job
  readonly end: PromiseWithResolvers<JobEnd>
  /** Resolves when Python has finished with the call, which can be long after it was handed back. */
  readonly returned: PromiseWithResolvers<void>
  call: StartedCall | null
}

const handedBack: JobEnd = { kind: 'killed', reason: 'handed_back' }

/**
 * Celery's pools `threads`, `gevent` and `solo`, whose calls run in the parent itself.
 * As in Celery, only gevent has a hard time limit and can terminate a call, and none has a soft limit.
 */
export class UnforkedPool implements TaskPool {
  readonly isolation = 'process'
  readonly #parent: CeleryParent
  readonly #settler: CelerySettler
  readonly #logger: Logger
  readonly #name: Manifest['pool']
  readonly #waiting = new Set<Assignment>()
  readonly #running = new Map<number, Assignment>()
  /** Python would only queue more calls than this, and they would count as started. */
  #capacity: number
  #socket: Socket | undefined
  #size = 0
  #jobs = 0
  #isStopped = false

  constructor(parent: CeleryParent, settler: CelerySettler, manifest: Manifest, logger: Logger) {
    this.#parent = parent
    this.#settler = settler
    this.#logger = logger
    this.#name = manifest.pool
    this.#capacity = manifest.concurrency
    parent.listenTo('unforked', {
      onConnected: (socket) => this.#listen(socket),
      onExit: () => this.#onExit(),
    })
  }

  get children(): readonly number[] {
    return [this.#parent.pid]
  }

  resize(size: number): Promise<void> {
    this.#size = size
    this.#startWaiting()
    return Promise.resolve()
  }

  stop(): Promise<void> {
    this.#isStopped = true
    for (const each of [...this.#waiting, ...this.#running.values()]) this.#kill(each, 'handed_back')
    this.#socket?.end()
    return Promise.resolve()
  }

  run(job: Job): RunningJob {
    const assignment: Assignment = { job, end: withResolvers(), returned: withResolvers(), call: null }
    this.#waiting.add(assignment)
    if (this.#isStopped) this.#kill(assignment, 'handed_back')
    this.#startWaiting()
    return {
      pid: this.#parent.pid,
      end: assignment.end.promise,
      returned: assignment.returned.promise,
      abort: () => {},
      kill: (reason) => this.#kill(assignment, reason),
    }
  }

  /** Python connects after `worker_ready`. */
  #listen(socket: Socket): void {
    this.#socket = socket
    const onFrame = (given: unknown): void => {
      const { job, end } = readJobEnd(given)
      this.#end(job, end)
      this.#startWaiting()
    }
    readFrames(socket, maxFrameBytes, onFrame, (err) => {
      this.#logger.error({ err }, "a task wrote to the worker's connection")
    })
    socket.once('close', () => this.#isStopped || this.#parent.kill())
    if (this.#isStopped) socket.end()
    this.#startWaiting()
  }

  #startWaiting(): void {
    const socket = this.#socket
    if (socket?.writable !== true) return
    if (this.#name === 'gevent' && this.#size > this.#capacity) {
      writeFrame(socket, { type: 'grow', by: this.#size - this.#capacity })
      this.#capacity = this.#size
    }
    for (const assignment of this.#waiting) {
      if (this.#running.size >= this.#capacity) return
      this.#start(socket, assignment)
    }
  }

  #start(socket: Socket, assignment: Assignment): void {
    const [{ job }, id] = [assignment, ++this.#jobs]
    this.#waiting.delete(assignment)
    this.#running.set(id, assignment)
    assignment.call = new StartedCall(job, id)
    // The greenlet keeps its own timer, because another one may hold up its start.
    const timeLimit = this.#name === 'gevent' ? job.timeLimit : null
    try {
      job.onStarted(this.#parent.pid)
      writeFrame(socket, { type: 'run', job: id, timeLimit, isUnread: isUnread(job.request) }, job.delivery)
    } catch (error) {
      this.#end(id, { kind: 'lost', detail: messageOf(error) })
    }
  }

  #end(id: number, own: JobEnd): void {
    const assignment = this.#running.get(id)
    if (assignment === undefined) throw new TypeError('an end without a call')
    this.#running.delete(id)
    assignment.returned.resolve()
    const ended = assignment.call?.revocation?.then((revoked) =>
      own.kind === 'settled' ? endAfterRevocation(revoked, own) : revoked,
    )
    assignment.end.resolve(ended ?? own)
  }

  #kill(assignment: Assignment, reason: KillReason): void {
    const { call, job } = assignment
    if (this.#waiting.delete(assignment)) {
      assignment.returned.resolve()
      return assignment.end.resolve({ kind: 'killed', reason })
    }
    if (call === null || !this.#running.has(call.id) || reason === 'time_limit') return
    const interrupt = (): void => {
      if (this.#name === 'gevent' && this.#socket?.writable === true)
        writeFrame(this.#socket, { type: 'kill', job: call.id })
    }
    if (reason === 'handed_back') {
      interrupt()
      assignment.end.resolve(call.revocation ?? handedBack)
    } else if (this.#name === 'gevent') call.terminate(this.#settler, this.#parent.pid, interrupt)
    else
      this.#logger.warn(
        { task: job.request.task, task_id: job.request.id },
        `the pool ${this.#name} cannot terminate a call, so it runs on; use prefork for such tasks`,
      )
  }

  #onExit(): void {
    this.#isStopped = true
    // The programs of the calls must not run beside their next delivery.
    if (this.#running.size > 0) this.#parent.killPrograms()
    for (const id of this.#running.keys()) this.#end(id, { kind: 'lost', detail: 'its process has ended' })
    void this.stop()
    // A process that a task has forked may hold the connection open.
    this.#socket?.destroy()
  }
}

interface PromiseWithResolvers<Value> {
  readonly promise: Promise<Value>
  resolve(value: Value | Promise<Value>): void
}

/** Node.js 20 lacks `Promise.withResolvers`. */
function withResolvers<Value>(): PromiseWithResolvers<Value> {
  let resolve!: PromiseWithResolvers<Value>['resolve']
  const promise = new Promise<Value>((given) => (resolve = given))
  return { promise, resolve }
}
