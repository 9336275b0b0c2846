import { spawn, type ChildProcess } from 'node:child_process'
import { once } from 'node:events'
import { appendFileSync, closeSync, mkdtempSync, openSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { until } from './until.ts'

export interface LogLine {
  readonly event: string
  readonly pid: number
  // oxlint-disable-next-line typescript/no-explicit-any -- each test logs its own fields
  readonly [field: string]: any
}

export interface FleetWorker {
  readonly child: ChildProcess
  readonly exited: Promise<unknown>
  output: string
}

/**
 * Worker processes whose handlers append JSON lines to the file `EFFECT_LOG`. Faults are logged there too. The file has one
 * order for all processes and survives their kills, so a test can judge by it without trusting Celeriac's own records.
 */
export class TaskFleet {
  readonly folder = mkdtempSync(join(tmpdir(), 'celeriac-fleet-'))
  readonly env: NodeJS.ProcessEnv
  /** The workers that are ready, oldest first. */
  workers: FleetWorker[] = []
  readonly #started: FleetWorker[] = []
  readonly #command: readonly string[]
  readonly #cwd: string
  readonly #file = join(this.folder, 'effects.jsonl')
  readonly #reader = openSync(this.#file, 'w+')
  readonly #lines: LogLine[] = []
  #partialLine = ''

  constructor(command: readonly string[], cwd: string, env: NodeJS.ProcessEnv) {
    this.#command = command
    this.#cwd = cwd
    this.env = { ...env, EFFECT_LOG: this.#file, CELERIAC_DATA_DIR: this.folder, CELERIAC_LOG_LEVEL: 'warn' }
  }

  /** Starts any program, which ends with the fleet. */
  spawn([program, ...args]: readonly string[], env = {}): FleetWorker {
    const child = spawn(program!, args, { cwd: this.#cwd, env: { ...this.env, ...env } })
    const worker = { child, exited: once(child, 'close'), output: '' }
    for (const stream of [child.stdout, child.stderr]) stream.on('data', (text) => (worker.output += text))
    this.#started.push(worker)
    return worker
  }

  async start(env = {}): Promise<FleetWorker> {
    const name = ['--name', `worker${this.#started.length}@test`]
    const worker = this.spawn([...this.#command, ...name], { CELERIAC_HTTP_PORT: '0', ...env })
    await this.until(() => {
      if (!worker.output.includes(' is ready')) throw new Error('a worker is not ready')
    })
    this.workers.push(worker)
    return worker
  }

  async stop(worker: FleetWorker, signal: 'SIGTERM' | 'SIGKILL'): Promise<void> {
    this.workers = this.workers.filter((each) => each !== worker)
    worker.child.kill(signal)
    this.log(signal === 'SIGKILL' ? 'killed' : 'stopped', worker.child.pid)
    await worker.exited
  }

  async freeze(worker: FleetWorker, ms: number): Promise<void> {
    worker.child.kill('SIGSTOP')
    this.log('frozen', worker.child.pid)
    await delay(ms)
    this.log('thawed', worker.child.pid)
    worker.child.kill('SIGCONT')
  }

  log(event: string, pid = process.pid): void {
    appendFileSync(this.#file, `${JSON.stringify({ event, pid, at: Date.now() })}\n`)
  }

  read(event?: string): readonly LogLine[] {
    // A read from a descriptor continues where the previous one ended.
    const texts = (this.#partialLine + readFileSync(this.#reader, 'utf8')).split('\n')
    this.#partialLine = texts.pop()!
    for (const text of texts) this.#lines.push(JSON.parse(text))
    return this.#lines.filter((line) => event === undefined || line.event === event)
  }

  /** Polls a check. Gives up at once if a process has ended by itself. */
  async until(check: () => unknown, intervalMs = 100): Promise<void> {
    const findCrashed = () => this.#started.find(({ child }) => (child.exitCode ?? 0) !== 0)
    await until(() => findCrashed() ?? check(), { intervalMs, timeoutMs: 120_000 })
    if (findCrashed()) throw new Error(`a process has crashed:\n${findCrashed()!.output}`)
  }

  get output(): string {
    return this.#started.map(({ child, output }) => `--- ${child.pid}\n${output.slice(-2_000)}`).join('\n')
  }

  /** After a failure, the log stays for whoever investigates it. */
  async close(hasFailed: boolean): Promise<void> {
    for (const { child } of this.#started) child.kill('SIGKILL')
    await Promise.all(this.#started.map(({ exited }) => exited))
    closeSync(this.#reader)
    if (hasFailed) process.stderr.write(`${this.output}\nthe log of effects is ${this.#file}\n`)
    else rmSync(this.folder, { recursive: true, force: true })
  }
}
