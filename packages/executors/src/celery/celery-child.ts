import type { Socket } from 'node:net'
import { maxFrameBytes } from '@celeriac/python-pool'
import { isUnread, type Child, type ChildListener, type Job, type KillReason } from '@celeriac/queue/worker'
import { farewellMs, type CeleryParent } from './celery-parent.ts'
import type { CelerySettler } from './celery-settler.ts'
import { childFrameSchema, readFrames, writeFrame } from './frames.ts'

/** As in billiard, a child that must end gets SIGTERM, and SIGKILL after this time. A revoked call gets longer. */
const graceMs = { ended: 100, revoked: 5_000 }
/** A program that a task has forked may keep the connection open after the child has gone. */
const lastFrameMs = 200

/** One forked Python process, which runs and settles one call at a time. */
export class CeleryChild implements Child {
  pid = 0
  readonly #settler: CelerySettler
  readonly #forked: Promise<unknown>
  #socket: Socket | undefined
  #running: { readonly job: Job; readonly id: number } | undefined
  #fault: string | undefined
  #hasExited = false

  constructor(
    parent: CeleryParent,
    settler: CelerySettler,
    readyWithinS: number | null,
    pool: ChildListener,
  ) {
    const onFrame = (given: unknown): void => {
      const { end: outcome, rss: rssBytes } = childFrameSchema.parse(given)
      const job = this.#running?.id
      if (job === undefined) throw new TypeError('an end without a call')
      this.#running = undefined
      pool.onFrame({ kind: 'end', job, outcome, rssBytes })
    }
    const onConnected = (socket: Socket): void => {
      this.#socket = socket.once('close', () => this.#killAfter(farewellMs))
      readFrames(socket, maxFrameBytes, onFrame, () => this.#fail("it wrote to the worker's connection"))
      void this.#forked.then(() => pool.onFrame({ kind: 'ready' }))
    }
    const onExit = (detail: string): void => {
      this.#hasExited = true
      const [socket, tell] = [this.#socket, (): void => pool.onExit(this.#fault ?? detail)]
      if (socket === undefined || socket.closed) return tell()
      setTimeout(() => socket.destroy(), lastFrameMs)
      socket.once('close', tell)
    }
    this.#settler = settler
    this.#forked = parent.fork({ onConnected, onExit }).then((pid) => {
      this.pid = pid
      const check = (): unknown => this.#socket ?? this.#fail('worker_proc_alive_timeout has passed')
      if (readyWithinS !== null) setTimeout(check, readyWithinS * 1_000).unref()
    })
  }

  /** The frames of a TypeScript child mean nothing here. */
  send(): void {}

  run(job: Job, id: number): void {
    if (this.#socket) writeFrame(this.#socket, { type: 'run', isUnread: isUnread(job.request) }, job.delivery)
    this.#running = { job, id }
  }

  abort(limitS: number | undefined): void {
    if (this.#running === undefined) return
    this.#signal('SIGUSR1')
    void this.#settler.report(this.#running.job.delivery, { reason: 'soft_time_limit', detail: limitS })
  }

  /** A child without a call ends by itself when its connection is closed. */
  kill(reason?: KillReason): void {
    const isRevoked = reason === 'terminated'
    this.#socket?.end()
    if (this.#running === undefined) return this.#killAfter(this.#socket ? farewellMs : 0)
    this.#signal(isRevoked ? this.#settler.signal : 'SIGTERM')
    this.#killAfter(isRevoked ? graceMs.revoked : graceMs.ended)
  }

  #signal(signal: string | number, target = this.pid): void {
    try {
      if (this.pid !== 0 && !this.#hasExited) process.kill(target, signal)
    } catch {
      // It has gone, or has no group yet.
    }
  }

  /** The group holds the programs that the child has started. */
  #killAfter(ms: number): void {
    const kill = (): void => [-this.pid, this.pid].forEach((target) => this.#signal('SIGKILL', target))
    void this.#forked.then(() => setTimeout(kill, ms).unref())
  }

  #fail(fault: string): void {
    this.#fault = fault
    this.#killAfter(0)
  }
}
