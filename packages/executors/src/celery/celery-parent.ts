import type { ChildProcess } from 'node:child_process'
import events from 'node:events'
import type { Socket } from 'node:net'
import { AppError, messageOf, type Delivery } from '@celeriac/core'
import { maxResultFrameBytes, RunnerSocket } from '@celeriac/python-pool'
import { systemClock, within, type Logger } from '@celeriac/runtime'
import { parentFrameSchema, readFrames, writeFrame } from './frames.ts'
import { parseManifest, refusal, type Manifest } from './manifest.ts'
import { spawnPython, type CeleryCommand } from './spawn-python.ts'

interface ForkListener {
  /** The child is ready for calls. The socket is paused. */
  onConnected(socket: Socket, ticketPipe: string): void
  onExit(detail: string): void
}

/** Receivers of `worker_shutdown` and `worker_process_shutdown` get this long. */
export const farewellMs = 10_000

const ignoreSignal = (): void => {}

/** The Python process that has imported the application. It forks the children, and speaks for calls that have none. */
export class CeleryParent {
  /** Resolves with how the process has ended. */
  readonly ended: Promise<string>
  readonly manifest: Promise<Manifest>
  readonly command: CeleryCommand
  /** Gets the connection of each process whose calls log or report their progress. The socket is paused. */
  onOutputConnection = (socket: Socket): void => void socket.resume()
  readonly #server: RunnerSocket
  readonly #process: ChildProcess
  readonly #children = new Map<string, ForkListener>()
  readonly #asked: { resolve(value: unknown): void; reject(error: Error): void }[] = []
  #socket: Socket | undefined
  #forks = 0

  /** Starts the process. Await `manifest` next, and call `stop` whatever comes of it. */
  static async start(command: CeleryCommand, logger: Logger): Promise<CeleryParent> {
    const server = await RunnerSocket.open({
      clock: systemClock,
      logger,
      onHandshake: ({ hello, socket }) => {
        if (hello.role === 'parent') return parent.#listen(socket, logger)
        if (hello.role === 'stdout') return parent.onOutputConnection(socket)
        const child = parent.#children.get(hello.child_id)
        return child === undefined
          ? void socket.destroy()
          : child.onConnected(socket, `${server.path}.${hello.pid}`)
      },
    })
    const parent: CeleryParent = new CeleryParent(command, server)
    return parent
  }

  private constructor(command: CeleryCommand, server: RunnerSocket) {
    const { child, ended } = spawnPython(command, 'celery_worker', {
      socket: server.path,
      token: server.token,
    })
    this.command = command
    this.#server = server
    this.#process = child
    this.ended = ended
    // Celery prints its stacks at this signal. Without a listener, even between two parents, Node.js would open its debugger.
    const printStacks = (): unknown => this.isAlive && child.kill('SIGUSR1')
    process.on('SIGUSR1', printStacks).off('SIGUSR1', ignoreSignal).on('SIGUSR1', ignoreSignal)
    void ended.then(() => process.off('SIGUSR1', printStacks))
    this.manifest = new Promise((resolve, reject) => this.#asked.push({ resolve, reject })).then(
      parseManifest,
    )
    void this.ended.then(async (detail) => {
      // Its last frame may still be on the way.
      if (this.#socket?.closed === false)
        await within(1_000, events.once(this.#socket, 'close').catch(String), systemClock)
      this.#socket?.destroy()
      const error = new AppError(
        'EXECUTOR_UNAVAILABLE',
        `the application's Python process has ended: ${detail}`,
      )
      for (const asked of this.#asked.splice(0)) asked.reject(error)
      for (const id of this.#children.keys()) this.#onExit(id, 'its parent has ended')
    })
  }

  get pid(): number {
    return this.#process.pid ?? 0
  }

  get isAlive(): boolean {
    return this.#socket?.writable === true
  }

  /** Rejects with EXECUTOR_UNAVAILABLE if the process has ended, or if the request has raised an error, which it logs. */
  ask(frame: { readonly type: string } & Record<string, unknown>, delivery?: Delivery): Promise<unknown> {
    return new Promise((resolve, reject) => {
      if (this.#socket?.writable !== true)
        throw new AppError('EXECUTOR_UNAVAILABLE', "the application's Python process has ended")
      writeFrame(this.#socket, frame, delivery)
      this.#asked.push({ resolve, reject })
    })
  }

  /** Like `ask`, where nobody needs the answer. */
  tell(frame: Parameters<CeleryParent['ask']>[0]): void {
    this.ask(frame).catch(() => undefined)
  }

  /** Resolves with the child's process id, or with 0 if there is none. The listener hears of its exit in either case. */
  async fork(listener: ForkListener, { isAsync = false } = {}): Promise<number> {
    const id = String(++this.#forks)
    this.listenTo(id, listener)
    try {
      return Number(await this.ask({ type: 'fork', child_id: id, isAsync }))
    } catch (error) {
      this.#onExit(id, messageOf(error))
      return 0
    }
  }

  /** The listener gets the connection with this name, and hears when the process behind it has ended. */
  listenTo(id: string, listener: ForkListener): void {
    this.#children.set(id, listener)
  }

  /** Kills the programs that calls have started in the process itself. */
  killPrograms(): void {
    try {
      if (this.pid !== 0) process.kill(-this.pid, 'SIGKILL')
    } catch {
      // There are none.
    }
  }

  /** Ends the process and its children at once. */
  kill(): void {
    this.#process.kill('SIGKILL')
  }

  async stop(): Promise<void> {
    this.#socket?.end()
    if ((await within(farewellMs, this.ended, systemClock)) === undefined) this.kill()
    await this.ended
    await this.#server.close()
  }

  #listen(socket: Socket, logger: Logger): void {
    this.#socket = socket
    const onFrame = (given: unknown): void => {
      const frame = parentFrameSchema.parse(given)
      if (frame.type === 'exited') return this.#onExit(frame.child_id, frame.detail)
      const asked = this.#asked.shift()
      if (frame.type === 'refused') asked?.reject(refusal(frame.problems))
      else if (frame.error === undefined) asked?.resolve(frame.value)
      else asked?.reject(new AppError('EXECUTOR_UNAVAILABLE', `the application raised ${frame.error}`))
    }
    readFrames(socket, maxResultFrameBytes, onFrame, (err) => {
      logger.error({ err }, "the application's Python process broke the protocol")
      this.kill()
    })
  }

  #onExit(id: string, detail: string): void {
    const listener = this.#children.get(id)
    this.#children.delete(id)
    listener?.onExit(detail)
  }
}
