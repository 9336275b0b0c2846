/**
 * A forked Python process that runs many calls of `async def` tasks on one event loop.
 * It takes `run` and `cancel`, and answers each call with an `end`, `done` or `lost`. All of them name their `job`.
 */
import { isUnread, type Job } from '@celeriac/queue/worker'
import type { CeleryParent } from './celery-parent.ts'
import { ForkedProcess } from './forked-process.ts'
import { readJobEnd, writeFrame, type EndFrame } from './frames.ts'

export interface AsyncChildListener {
  onReady(): void
  onFrame(frame: EndFrame): void
  onExit(detail: string): void
}

export class AsyncChild {
  isReady = false
  readonly #process: ForkedProcess

  constructor(parent: CeleryParent, readyWithinS: number | null, listener: AsyncChildListener) {
    this.#process = new ForkedProcess(
      parent,
      { isAsync: true, readyWithinS },
      {
        onReady: () => {
          this.isReady = true
          listener.onReady()
        },
        onFrame: (frame) => listener.onFrame(readJobEnd(frame)),
        // The programs of its calls must not run beside their next delivery.
        onExiting: () => true,
        onExit: (detail) => listener.onExit(detail),
      },
    )
  }

  get pid(): number {
    return this.#process.pid
  }

  get isAlive(): boolean {
    return this.#process.isAlive
  }

  /** @throws AppError if the headers do not fit into a frame */
  run(id: number, { request, delivery }: Job): void {
    this.#send({ type: 'run', job: id, isUnread: isUnread(request) }, delivery)
  }

  /** After `kill`, the call stores nothing, whatever it does with the cancellation. */
  cancel(id: number, how: 'soft' | 'terminate' | 'kill'): void {
    this.#send({ type: 'cancel', job: id, how })
  }

  close(): void {
    this.#process.close()
  }

  kill(fault: string): void {
    this.#process.fail(fault)
  }

  #send(frame: object, delivery?: Job['delivery']): void {
    const { socket } = this.#process
    if (socket?.writable === true) writeFrame(socket, frame, delivery)
  }
}
