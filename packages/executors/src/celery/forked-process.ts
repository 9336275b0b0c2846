import type { Socket } from 'node:net'
import { maxFrameBytes } from '@celeriac/python-pool'
import { farewellMs, type CeleryParent } from './celery-parent.ts'
import { readFrames } from './frames.ts'

export interface ForkedProcessListener {
  onConnected?(socket: Socket, ticketPipe: string): void
  onReady(): void
  onFrame(frame: unknown): void
  /** It has exited, but its last frames may still come. True if the programs that it has started must be killed. */
  onExiting(): boolean
  onExit(detail: string): void
}

/** A program that a task has forked may keep the connection open after the child has gone. */
const lastFrameMs = 200

/** A process that the application's parent forks, and its connection. It leads the group of the programs that it starts. */
export class ForkedProcess {
  pid = 0
  socket: Socket | undefined
  /** It did not connect in time. */
  wasSlow = false
  readonly #listener: ForkedProcessListener
  readonly #forked: Promise<unknown>
  #fault: string | undefined
  #hasExited = false

  constructor(
    parent: CeleryParent,
    { isAsync, readyWithinS }: { readonly isAsync: boolean; readonly readyWithinS: number | null },
    listener: ForkedProcessListener,
  ) {
    const onConnected = (socket: Socket, ticketPipe: string): void => this.#listen(socket, ticketPipe)
    const onExit = (detail: string): void => this.#onExit(detail)
    const checkStart = (): void => {
      if (this.socket !== undefined || this.#hasExited) return
      this.wasSlow = true
      this.fail('worker_proc_alive_timeout has passed')
    }
    this.#listener = listener
    this.#forked = parent.fork({ onConnected, onExit }, { isAsync }).then((pid) => {
      this.pid = pid
      if (readyWithinS !== null) setTimeout(checkStart, readyWithinS * 1_000).unref()
    })
  }

  get isAlive(): boolean {
    return !this.#hasExited && this.#fault === undefined && this.socket?.writable !== false
  }

  signal(signal: string | number, target: 'process' | 'group'): void {
    try {
      if (this.pid !== 0 && !this.#hasExited) process.kill(target === 'group' ? -this.pid : this.pid, signal)
    } catch {
      // It has gone, or has no group yet.
    }
  }

  /** It ends by itself when its connection is closed, and is killed if that takes too long. */
  close(): void {
    this.socket?.end()
    this.killAfter(this.socket ? farewellMs : 0)
  }

  killAfter(ms: number): void {
    const kill = (): void => {
      this.signal('SIGKILL', 'group')
      this.signal('SIGKILL', 'process')
    }
    void this.#forked.then(() => setTimeout(kill, ms).unref())
  }

  fail(fault: string): void {
    this.#fault ??= fault
    this.killAfter(0)
  }

  #listen(socket: Socket, ticketPipe: string): void {
    const listener = this.#listener
    const onFault = (): void => this.fail("it wrote to the worker's connection")
    this.socket = socket.once('close', () => this.killAfter(farewellMs))
    listener.onConnected?.(socket, ticketPipe)
    readFrames(socket, maxFrameBytes, (frame) => listener.onFrame(frame), onFault)
    void this.#forked.then(() => listener.onReady())
  }

  #onExit(detail: string): void {
    const { socket } = this
    if (this.#listener.onExiting()) this.signal('SIGKILL', 'group')
    this.#hasExited = true
    const tell = (): void => this.#listener.onExit(this.#fault ?? detail)
    if (socket === undefined || socket.closed) return queueMicrotask(tell)
    setTimeout(() => socket.destroy(), lastFrameMs)
    socket.once('close', tell)
  }
}
