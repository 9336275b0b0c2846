import { AppError, messageOf, type Clock } from '@celeriac/core'
import type { Logger } from '@celeriac/runtime'
import { spawn, type ChildProcess } from 'node:child_process'
import type { Socket } from 'node:net'
import { dirname } from 'node:path'
import { createInterface } from 'node:readline'
import { forkVariables } from '@celeriac/runtime/system'
import { encodeFrame, FrameDecoder } from './frame-codec.ts'
import { parseExited, type ExitedFrame } from './frames.ts'

export interface PythonCommand {
  /** The interpreter. */
  readonly command: string
  /**
   * Given if the interpreter may not exist yet. It creates it if necessary, and its result takes precedence over `command`.
   * Rejects with EXECUTOR_UNAVAILABLE, and tries again at the next call.
   */
  readonly prepare?: (onProgress?: (line: string) => void) => Promise<string>
  /** What precedes `--socket`. @default ['-P', '-m', 'celeriac.runner'] */
  readonly args?: readonly string[]
  /** The whole environment of the Python processes: nothing is inherited besides. */
  readonly env: Readonly<Record<string, string>>
  readonly cwd?: string
  /** Called with the reason whenever a parent starts that could not hide the secrets of the data directory. */
  readonly onUnconfined?: (reason: string) => void
}

export interface ParentListener {
  onExited(exit: ExitedFrame): void
  /** The parent is gone or not to be used any more; said once. */
  onLost(error: AppError): void
}

const stderrLinesKept = 20
const stopGraceMs = 2_000
const lastWordsGraceMs = 200

/**
 * The warm Python process that children are forked from. It runs in a process group of its own, so that a Ctrl-C in the
 * terminal reaches Node only, which then drains. When Node dies, however it dies, the parent reads the end of its socket and
 * ends, and with it its children and all that they have started.
 */
export class RunnerParent {
  readonly #process: ChildProcess
  readonly #command: string
  readonly #logger: Logger
  readonly #clock: Clock
  readonly #listener: ParentListener
  readonly #lastLines: string[] = []
  #socket: Socket | null = null
  #isLost = false
  readonly #exited: Promise<void>

  constructor(
    python: PythonCommand,
    socket: { readonly path: string; readonly token: string },
    options: { readonly clock: Clock; readonly logger: Logger; readonly listener: ParentListener },
  ) {
    this.#command = python.command
    this.#logger = options.logger
    this.#clock = options.clock
    this.#listener = options.listener
    const args = [
      ...(python.args ?? ['-P', '-m', 'celeriac.runner']),
      '--socket',
      socket.path,
      '--supervised',
    ]
    this.#process = spawn(python.command, args, {
      stdio: ['pipe', 'pipe', 'pipe'],
      detached: true,
      // Not as an argument: every user of the machine can read those.
      env: {
        ...forkVariables,
        ...python.env,
        CELERIAC_RUNNER_TOKEN: socket.token,
        CELERIAC_SCRATCH_DIR: dirname(socket.path),
      },
      ...(python.cwd === undefined ? {} : { cwd: python.cwd }),
    })
    this.#exited = new Promise((resolve) => {
      this.#process.once('exit', (code, signal) => {
        resolve()
        const lose = (): void => this.#lose({ exit_code: code, signal })
        // What it said last, such as why it ended, may still be on its way; its children may hold its pipes open.
        const cancelGrace = this.#clock.after(lastWordsGraceMs, lose)
        this.#process.once('close', () => {
          cancelGrace()
          lose()
        })
      })
      this.#process.once('error', (error) => {
        resolve()
        this.#lose({ reason: messageOf(error), command: python.command })
      })
    })
    this.#process.stdin?.on('error', () => {})
    for (const stream of [this.#process.stdout, this.#process.stderr])
      if (stream !== null)
        createInterface({ input: stream }).on('line', (line) => {
          this.#lastLines.push(line)
          if (this.#lastLines.length > stderrLinesKept) this.#lastLines.shift()
          this.#logger.debug({ line }, 'the Python parent says')
        })
  }

  get pid(): number | undefined {
    return this.#process.pid
  }

  /** Takes the parent's connection over, after its hello. */
  attach(socket: Socket): void {
    this.#socket = socket
    const decoder = new FrameDecoder()
    const read = (chunk: Buffer): void => {
      decoder.push(chunk)
      try {
        for (let frame = decoder.next(); frame !== undefined; frame = decoder.next())
          this.#listener.onExited(parseExited(frame))
      } catch (error) {
        this.#lose({ reason: messageOf(error) })
      }
    }
    socket.on('data', read)
    socket.once('close', () => this.#lose({ reason: 'connection closed' }))
    socket.resume()
  }

  /** Asks for a child of this id. */
  fork(childId: string): void {
    this.#socket?.write(encodeFrame({ type: 'fork', child_id: childId }))
  }

  /** Gives the parent up for a reason of ours. */
  giveUp(reason: string): void {
    this.#lose({ reason })
  }

  /** Ends the process: asked first, SIGKILL after a grace. */
  async stop(): Promise<void> {
    this.#isLost = true
    await this.#end()
  }

  /** It takes everything along that its children have started, for which it needs a moment. */
  async #end(): Promise<void> {
    this.#socket?.destroy()
    this.#process.stdin?.destroy()
    // The end of its socket is what asks it to end. Before it has one, it has started nothing either.
    if (this.#socket === null) this.#process.kill('SIGKILL')
    const cancelKill = this.#clock.after(stopGraceMs, () => this.#process.kill('SIGKILL'))
    await this.#exited
    cancelKill()
  }

  #lose(details: { readonly [key: string]: string | number | null }): void {
    if (this.#isLost) return
    this.#isLost = true
    void this.#end()
    const missing = /^ModuleNotFoundError: No module named '(.+)'$/.exec(this.#lastLines.at(-1) ?? '')?.[1]
    const advice = missing !== undefined && {
      reason: `${this.#command} cannot import ${missing}`,
      next: 'install it there, or unset CELERIAC_PYTHON and run `celeriac setup`',
    }
    const error = new AppError('EXECUTOR_UNAVAILABLE', 'the Python parent process is not available', {
      details: { ...details, ...advice, output: this.#lastLines.slice(-5) },
    })
    this.#listener.onLost(error)
  }
}
