import type { Socket } from 'node:net'
import { constants } from 'node:os'
import { maxFrameBytes } from '@celeriac/python-pool'
import {
  isUnread,
  type Child,
  type ChildListener,
  type Job,
  type KillReason,
  type SettledEnd,
} from '@celeriac/queue/worker'
import { farewellMs, type CeleryParent } from './celery-parent.ts'
import type { CelerySettler } from './celery-settler.ts'
import { childFrameSchema, readFrames, writeFrame } from './frames.ts'
import { endAfterRevocation, StartedCall } from './started-call.ts'

/** As in billiard, a child that must end gets SIGTERM, and SIGKILL after this time. */
const graceMs = 100
/** A program that a task has forked may keep the connection open after the child has gone. */
const lastFrameMs = 200

/** One forked Python process, which runs and settles one call at a time. */
export class CeleryChild implements Child {
  pid = 0
  wasSlow = false
  readonly #settler: CelerySettler
  readonly #forked: Promise<unknown>
  #socket: Socket | undefined
  #running: StartedCall | undefined
  /** Its call was killed or terminated, so the programs that it has started must end with it. */
  #isInterrupted = false
  #fault: string | undefined
  #hasExited = false

  constructor(
    parent: CeleryParent,
    settler: CelerySettler,
    readyWithinS: number | null,
    pool: ChildListener,
  ) {
    // The pool must hear of a revoked call's end before it hears of the exit.
    let told: Promise<void> | undefined
    const end = (own: SettledEnd | undefined, rssBytes = 0): void => {
      const call = this.#running
      if (call === undefined) return
      const tell = (outcome: SettledEnd): void =>
        pool.onFrame({ kind: 'end', job: call.id, outcome, rssBytes })
      this.#running = undefined
      if (call.revocation !== undefined)
        told = call.revocation.then((revoked) => tell(own ? endAfterRevocation(revoked, own) : revoked))
      else if (own !== undefined) tell(own)
    }
    const onFrame = (given: unknown): void => {
      const frame = childFrameSchema.parse(given)
      if (this.#running === undefined) throw new TypeError('an end without a call')
      end(frame.end, frame.rss)
    }
    const onConnected = (socket: Socket): void => {
      this.#socket = socket.once('close', () => this.#killAfter(farewellMs))
      readFrames(socket, maxFrameBytes, onFrame, () => this.#fail("it wrote to the worker's connection"))
      void this.#forked.then(() => pool.onFrame({ kind: 'ready' }))
    }
    const onExit = (detail: string): void => {
      if (this.#isInterrupted || this.#running !== undefined) this.#signal('SIGKILL', -this.pid)
      this.#hasExited = true
      const socket = this.#socket
      const tell = (): void => {
        end(undefined)
        void Promise.resolve(told).then(() => pool.onExit(this.#fault ?? detail))
      }
      if (socket === undefined || socket.closed) return tell()
      setTimeout(() => socket.destroy(), lastFrameMs)
      socket.once('close', tell)
    }
    this.#settler = settler
    this.#forked = parent.fork({ onConnected, onExit }).then((pid) => {
      this.pid = pid
      const check = (): void => {
        if (this.#socket !== undefined || this.#hasExited) return
        this.wasSlow = true
        this.#fail('worker_proc_alive_timeout has passed')
      }
      if (readyWithinS !== null) setTimeout(check, readyWithinS * 1_000).unref()
    })
  }

  /** The frames of a TypeScript child mean nothing here. */
  send(): void {}

  run(job: Job, id: number): void {
    if (this.#socket) writeFrame(this.#socket, { type: 'run', isUnread: isUnread(job.request) }, job.delivery)
    this.#running = new StartedCall(job, id)
  }

  abort(limitS: number | undefined): void {
    if (this.#running === undefined) return
    this.#signal('SIGUSR1')
    void this.#settler.report(this.#running.job.delivery, { reason: 'soft_time_limit', detail: limitS })
  }

  /** A child without a call ends by itself when its connection is closed. */
  kill(reason?: KillReason): void {
    const call = this.#running
    this.#socket?.end()
    if (call === undefined) return this.#killAfter(this.#socket ? farewellMs : 0)
    this.#isInterrupted = true
    if (reason === 'terminated')
      return call.terminate(this.#settler, this.pid, (signal) => this.#interrupt(signal))
    this.#signal('SIGTERM', -this.pid)
    this.#killAfter(graceMs)
  }

  /** As in Celery, the task has as long as it needs to clean up. Only it knows the meaning of SIGUSR1. */
  #interrupt(signal: number): void {
    if (this.#running !== undefined)
      this.#signal(signal, signal === constants.signals.SIGUSR1 ? this.pid : -this.pid)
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
