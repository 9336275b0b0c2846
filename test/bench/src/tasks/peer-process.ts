import { spawn, type ChildProcess, type StdioOptions } from 'node:child_process'
import { once } from 'node:events'
import { createInterface } from 'node:readline'
import type { z } from 'zod'

/** A worker or client of the benchmark in its process; what it writes to stderr is shown when it fails. */
export class PeerProcess {
  readonly child: ChildProcess
  readonly #name: string
  #errors = ''
  #answers: AsyncIterator<string> | null = null

  constructor(
    name: string,
    command: readonly [string, ...string[]],
    env: Readonly<Record<string, string>> = {},
    cwd?: string,
  ) {
    const [file, ...args] = command
    const stdio: StdioOptions = ['pipe', 'pipe', 'pipe']
    this.#name = name
    this.child = spawn(file, args, {
      stdio,
      env: { ...process.env, ...env },
      ...(cwd === undefined ? {} : { cwd }),
    })
    this.child.stdin?.on('error', () => undefined)
    this.child.stderr?.setEncoding('utf8').on('data', (text: string) => (this.#errors += text))
  }

  /** Rejects when the process ends before the work has. */
  async during<Result>(work: Promise<Result>): Promise<Result> {
    const waiting = new AbortController()
    const ended = once(this.child, 'exit', { signal: waiting.signal }).then(([code, signal]) => {
      throw new Error(`${this.#name} ended with ${String(code ?? signal)}:\n${this.#errors}`)
    })
    try {
      return await Promise.race([work, ended])
    } finally {
      waiting.abort()
      ended.catch(() => undefined)
    }
  }

  /** Writes the request as a line of JSON, and reads the next line of the output as its answer. */
  async ask<Answer>(request: object, schema: z.ZodType<Answer>): Promise<Answer> {
    const { stdin, stdout } = this.child
    if (stdin === null || stdout === null) throw new TypeError(`${this.#name} has no pipes`)
    if (stdout.closed) throw new Error(`${this.#name} has ended:\n${this.#errors}`)
    this.#answers ??= createInterface({ input: stdout })[Symbol.asyncIterator]()
    stdin.write(`${JSON.stringify(request)}\n`)
    const line = await this.during(this.#answers.next())
    if (line.done === true) throw new Error(`${this.#name} ended without an answer:\n${this.#errors}`)
    return schema.parse(JSON.parse(line.value))
  }

  /** Lets it finish, and waits for its end. */
  async stop(): Promise<void> {
    if (this.child.exitCode !== null || this.child.signalCode !== null) return
    const ended = once(this.child, 'exit')
    this.child.kill('SIGTERM')
    await ended
  }
}
