import type { Socket } from 'node:net'
import type { Delivery } from '@celeriac/core'
import { maxFrameBytes } from '@celeriac/python-pool'
import { systemClock, type PooledChild } from '@celeriac/runtime'
import type { z } from 'zod'
import type { CeleryParent } from './celery-parent.ts'
import { childFrameSchema, readFrames, writeFrame } from './frames.ts'

export interface CeleryChildEvents {
  onReady(): void
  /** It throws if the child had no call. */
  onEnd(frame: z.output<typeof childFrameSchema>): void
  /** Once, after the last end. */
  onExit(detail: string): void
}

/** Receivers of `worker_process_shutdown` get this long. */
const farewellMs = 10_000
/** A program that a task has forked may keep the connection open after the child has gone. */
const lastFrameMs = 200

/** One forked Python process, which runs one call at a time. */
export class CeleryChild implements PooledChild {
  state: PooledChild['state'] = 'busy'
  pid = 0
  #socket: Socket | undefined
  #fault: string | undefined
  #hasExited = false
  readonly #timers: (() => void)[] = []

  constructor(parent: CeleryParent, startTimeoutS: number | null, events: CeleryChildEvents) {
    let cancelStart: (() => void) | undefined
    const forked = parent
      .fork({
        onConnected: (socket) => {
          this.#socket = socket
          socket.once('close', () => this.#killAfter(farewellMs))
          const onFrame = (frame: unknown): void => events.onEnd(childFrameSchema.parse(frame))
          readFrames(socket, maxFrameBytes, onFrame, () => this.#fail("it wrote to the worker's connection"))
          void forked.then(() => {
            cancelStart?.()
            if (this.state === 'busy') events.onReady()
          })
        },
        onExit: (detail) => {
          this.#hasExited = true
          this.state = 'dead'
          for (const cancel of this.#timers) cancel()
          const [socket, tell] = [this.#socket, (): void => events.onExit(this.#fault ?? detail)]
          if (socket === undefined || socket.closed) return tell()
          socket.once('close', tell).once(
            'close',
            systemClock.after(lastFrameMs, () => void socket.destroy()),
          )
        },
      })
      .then((pid) => {
        this.pid = pid
        if (this.state === 'dead') return this.signal('SIGKILL')
        if (startTimeoutS === null) return
        const onLate = (): void =>
          this.#fail(`it was not ready within worker_proc_alive_timeout, ${startTimeoutS} s`)
        this.#timers.push((cancelStart = systemClock.after(startTimeoutS * 1_000, onLate)))
      })
  }

  /** @throws AppError if the headers do not fit into a frame */
  run(delivery: Delivery, isUnread: boolean): void {
    if (this.#socket) writeFrame(this.#socket, { type: 'run', is_unread: isUnread }, delivery)
    this.state = 'busy'
  }

  /** A child without a call may say goodbye. */
  kill(): void {
    if (this.state === 'busy') return this.terminate('SIGKILL', 0)
    this.state = 'dead'
    this.#socket?.end()
    this.#killAfter(farewellMs)
  }

  /** Sends the signal, and SIGKILL if the process is still there after that time. It gets no further call. */
  terminate(signal: string | number, graceMs: number): void {
    this.state = 'dead'
    this.signal(signal)
    this.#killAfter(graceMs)
  }

  /** SIGKILL also reaches the programs that the child has started. */
  signal(signal: string | number): void {
    if (this.pid === 0 || this.#hasExited) return
    for (const target of signal === 'SIGKILL' ? [-this.pid, this.pid] : [this.pid])
      try {
        process.kill(target, signal)
      } catch {
        // It has gone, or has no group yet.
      }
  }

  #killAfter(ms: number): void {
    this.state = 'dead'
    if (!this.#hasExited) this.#timers.push(systemClock.after(ms, () => this.signal('SIGKILL')))
  }

  #fail(fault: string): void {
    this.#fault = fault
    this.terminate('SIGKILL', 0)
  }
}
