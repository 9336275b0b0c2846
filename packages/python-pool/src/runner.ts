import { AppError, type Clock } from '@celeriac/core'
import { backoffMs, type Logger } from '@celeriac/runtime'
import type { Socket } from 'node:net'
import { killGroup, processorWaitMs } from '@celeriac/runtime/system'
import type { ChildRole, ExitedFrame } from './frames.ts'
import { RunnerParent, type PythonCommand } from './runner-parent.ts'
import { RunnerSocket, type Handshake } from './runner-socket.ts'
import { limitStart } from './start-limit.ts'

/**
 * DESIGN
 *
 * A runner is the socket and at most one Python parent. These are its states:
 *   stopped ── start ──▶ starting ── hello ──▶ up ── lost ──▶ waiting (backoff) ──▶ starting …
 *                            └── lost or no hello in time ──▶ waiting
 * - `start` rejects when the first parent does not come up; later losses heal by themselves.
 * - A parent that is lost takes its children with it. Connections of children of an
 *   earlier one are refused, since their ids are not expected any more.
 * - A child is announced (`onChild`) when all three of its connections are there, in whatever order they came.
 */
export interface ChildConnection {
  readonly childId: string
  readonly pid: number
  /** The three sockets are paused. */
  readonly control: Socket
  readonly stdout: Socket
  readonly stderr: Socket
}

export interface RunnerListener {
  /** Children can be forked now. */
  onUp(): void
  /** The parent and all its children are lost. */
  onDown(error: AppError): void
  onChild(connection: ChildConnection): void
  onChildExited(exit: ExitedFrame): void
}

export interface RunnerOptions {
  readonly python: PythonCommand
  readonly clock: Clock
  readonly logger: Logger
  readonly startTimeoutMs: number
  readonly listener: RunnerListener
}

const restartBackoff = { firstMs: 100, longestMs: 10_000 }

interface Expected {
  readonly connections: Partial<Record<ChildRole, Socket>>
  pid: number | null
}

export class Runner {
  readonly #options: RunnerOptions
  #python: PythonCommand
  #socket: RunnerSocket | null = null
  #opening: Promise<RunnerSocket> | null = null
  #parent: RunnerParent | null = null
  #isUp = false
  #isStopped = true
  #losses = 0
  #cancelTimer: () => void = () => {}
  #versions: Readonly<Record<string, string | null>> = {}
  readonly #expected = new Map<string, Expected>()
  #first: { resolve: () => void; reject: (error: AppError) => void } | null = null

  constructor(options: RunnerOptions) {
    this.#options = options
    this.#python = options.python
  }

  get isUp(): boolean {
    return this.#isUp
  }

  /** Versions of Python and its libraries, as the last parent told them. */
  get versions(): Readonly<Record<string, string | null>> {
    return this.#versions
  }

  /** Process id of the current parent, for diagnosis. */
  get parentPid(): number | undefined {
    return this.#parent?.pid
  }

  async start(): Promise<void> {
    this.#isStopped = false
    const { python, clock, logger } = this.#options
    if (python.prepare !== undefined) {
      this.#python = { ...python, command: await python.prepare() }
      if (this.#isStopped) throw new AppError('EXECUTOR_UNAVAILABLE', 'the executor was stopped')
    }
    this.#opening = RunnerSocket.open({
      clock,
      logger,
      onHandshake: (handshake) => this.#onHandshake(handshake),
    })
    this.#socket = await this.#opening
    const up = new Promise<void>((resolve, reject) => {
      this.#first = { resolve, reject }
    })
    this.#launch()
    await up
  }

  /** Resolves once `start` has launched Python or has failed to, long before Python is up. */
  async waitForLaunch(): Promise<void> {
    await this.#opening?.catch(() => undefined)
  }

  async stop(): Promise<void> {
    this.#isStopped = true
    this.#isUp = false
    this.#cancelTimer()
    this.#expected.clear()
    this.#first?.reject(new AppError('EXECUTOR_UNAVAILABLE', 'the executor was stopped'))
    this.#first = null
    const [parent, socket] = [this.#parent, this.#socket]
    this.#parent = null
    this.#socket = null
    await parent?.stop()
    await socket?.close()
  }

  /** Asks for a child; false when there is no parent to fork it. */
  fork(childId: string): boolean {
    if (!this.#isUp || this.#parent === null) return false
    this.#expected.set(childId, { connections: {}, pid: null })
    this.#parent.fork(childId)
    return true
  }

  /** Gives up on a child that did not start; its process, if its id is known, is killed. */
  abandon(childId: string): void {
    const expected = this.#expected.get(childId)
    this.#expected.delete(childId)
    for (const socket of Object.values(expected?.connections ?? {})) socket.destroy()
    if (expected?.pid) killGroup(expected.pid)
  }

  /** Replaces the parent, and with it all children. */
  restart(reason: string): void {
    this.#parent?.giveUp(reason)
  }

  #launch(): void {
    const { clock, logger, startTimeoutMs } = this.#options
    const socket = this.#socket
    if (this.#isStopped || socket === null) return
    const parent = new RunnerParent(this.#python, socket, {
      clock,
      logger,
      listener: {
        onExited: (exit) => this.#options.listener.onChildExited(exit),
        onLost: (error) => this.#onLost(parent, error),
      },
    })
    this.#parent = parent
    this.#cancelTimer = limitStart({
      clock,
      limitMs: startTimeoutMs,
      waitedMs: () => processorWaitMs(parent.pid),
      onExtended: (byMs) =>
        logger.warn(
          { waited_ms: byMs },
          'Python had to wait for a processor; its start is given that time again',
        ),
      onExceeded: () => parent.giveUp(`no hello within ${startTimeoutMs} ms`),
    })
  }

  #onLost(parent: RunnerParent, error: AppError): void {
    if (parent !== this.#parent || this.#isStopped) return
    this.#cancelTimer()
    this.#parent = null
    this.#isUp = false
    this.#expected.clear()
    if (this.#first !== null) {
      this.#first.reject(error)
      this.#first = null
      return
    }
    const delayMs = backoffMs(restartBackoff, this.#losses++)
    this.#options.logger.warn(
      { err: error, details: error.details, delay_ms: delayMs },
      'the Python parent was lost; it is started again',
    )
    this.#cancelTimer = this.#options.clock.after(delayMs, () => this.#launch())
    this.#options.listener.onDown(error)
  }

  #onHandshake({ hello, socket }: Handshake): void {
    if (hello.role === 'parent') {
      const parent = this.#parent
      if (parent === null || this.#isUp) return this.#refuse(socket, 'parent')
      this.#cancelTimer()
      this.#isUp = true
      this.#versions = hello.versions
      if (typeof hello.unconfined === 'string') this.#options.python.onUnconfined?.(hello.unconfined)
      parent.attach(socket)
      this.#first?.resolve()
      this.#first = null
      this.#options.listener.onUp()
      return
    }
    const expected = this.#expected.get(hello.child_id)
    const isOdd =
      expected?.connections[hello.role] !== undefined || (expected?.pid ?? hello.pid) !== hello.pid
    if (expected === undefined || isOdd) return this.#refuse(socket, hello.role)
    expected.pid = hello.pid
    expected.connections[hello.role] = socket
    const { control, stdout, stderr } = expected.connections
    if (control === undefined || stdout === undefined || stderr === undefined) return
    this.#expected.delete(hello.child_id)
    // A child came up: whatever was wrong before is over, so that the next loss is met without delay.
    this.#losses = 0
    this.#options.listener.onChild({ childId: hello.child_id, pid: hello.pid, control, stdout, stderr })
  }

  #refuse(socket: Socket, role: string): void {
    // A child that was asked for just before the stop still connects.
    if (!this.#isStopped)
      this.#options.logger.warn({ role }, 'a connection of an unexpected Python process was refused')
    socket.destroy()
  }
}
