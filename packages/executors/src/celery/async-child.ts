/**
 * A forked Python process that runs many calls of `async def` tasks on one event loop.
 * It takes `run` and `cancel`, and answers each call with an `end` or with `lost`. All of them name their `job`.
 */
import type { Socket } from 'node:net'
import { maxFrameBytes } from '@celeriac/python-pool'
import { isUnread, type Job } from '@celeriac/queue/worker'
import { z } from 'zod'
import { farewellMs, type CeleryParent } from './celery-parent.ts'
import { endSchema, readFrames, writeFrame } from './frames.ts'

const frameSchema = z.discriminatedUnion('type', [
  z.object({ type: z.literal('end'), job: z.int(), end: endSchema, rss: z.number() }),
  /** With `isStuck`, some of the call's code may still be running. */
  z.object({ type: z.literal('lost'), job: z.int(), detail: z.string(), isStuck: z.boolean() }),
])

export type AsyncFrame = z.output<typeof frameSchema>

export interface AsyncChildListener {
  onReady(): void
  onFrame(frame: AsyncFrame): void
  onExit(detail: string): void
}

/** A program that a task has forked may keep the connection open after the child has gone. */
const lastFrameMs = 200

export class AsyncChild {
  pid = 0
  isReady = false
  readonly #forked: Promise<unknown>
  #socket: Socket | undefined
  #fault: string | undefined
  #hasExited = false

  constructor(parent: CeleryParent, readyWithinS: number | null, listener: AsyncChildListener) {
    const onConnected = (socket: Socket): void => {
      this.#socket = socket.once('close', () => this.#killAfter(farewellMs))
      const onFrame = (frame: unknown): void => listener.onFrame(frameSchema.parse(frame))
      readFrames(socket, maxFrameBytes, onFrame, () => this.kill("it wrote to the worker's connection"))
      void this.#forked.then(() => {
        this.isReady = true
        listener.onReady()
      })
    }
    const onExit = (detail: string): void => {
      // The programs of its calls must not run beside their next delivery.
      this.#signal(-this.pid)
      this.#hasExited = true
      const socket = this.#socket
      const tell = (): void => listener.onExit(this.#fault ?? detail)
      if (socket === undefined || socket.closed) return queueMicrotask(tell)
      setTimeout(() => socket.destroy(), lastFrameMs)
      socket.once('close', tell)
    }
    this.#forked = parent.fork({ onConnected, onExit }, { isAsync: true }).then((pid) => {
      this.pid = pid
      const check = (): void => void (this.#socket ?? this.kill('worker_proc_alive_timeout has passed'))
      if (readyWithinS !== null) setTimeout(check, readyWithinS * 1_000).unref()
    })
  }

  get isAlive(): boolean {
    return !this.#hasExited && this.#fault === undefined && this.#socket?.writable !== false
  }

  /** @throws AppError if the headers do not fit into a frame */
  run(id: number, { request, delivery }: Job): void {
    this.#send({ type: 'run', job: id, isUnread: isUnread(request) }, delivery)
  }

  /** After `kill`, the call stores nothing, whatever it does with the cancellation. */
  cancel(id: number, how: 'soft' | 'terminate' | 'kill'): void {
    this.#send({ type: 'cancel', job: id, how })
  }

  /** The child ends by itself when its connection is closed. */
  close(): void {
    this.#socket?.end()
    this.#killAfter(this.#socket ? farewellMs : 0)
  }

  kill(fault: string): void {
    this.#fault ??= fault
    this.#killAfter(0)
  }

  /** The frames of one tick share a write, and so one wake-up of the child. */
  #send(frame: object, delivery?: Job['delivery']): void {
    const socket = this.#socket
    if (socket?.writable !== true) return
    if (socket.writableCorked === 0) {
      socket.cork()
      process.nextTick(() => socket.uncork())
    }
    writeFrame(socket, frame, delivery)
  }

  #killAfter(ms: number): void {
    const kill = (): void => [-this.pid, this.pid].forEach((target) => this.#signal(target))
    void this.#forked.then(() => setTimeout(kill, ms).unref())
  }

  #signal(target: number): void {
    try {
      if (this.pid !== 0 && !this.#hasExited) process.kill(target, 'SIGKILL')
    } catch {
      // It has gone, or has no group yet.
    }
  }
}
