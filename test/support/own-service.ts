import { execFile, spawn, type ChildProcess } from 'node:child_process'
import { once } from 'node:events'
import { openSync, closeSync, readFileSync } from 'node:fs'
import { appendFile, readFile } from 'node:fs/promises'
import { connect } from 'node:net'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { findProgram, installCommand } from '../../scripts/requirements.mjs'
import { until } from './until.ts'

/** The path of a server's program. Without it, the test is left out as by testkit's `needs`. */
export function requireProgram(name: string, requirement: string): string {
  const file = findProgram(name)
  if (file !== null) return file
  const error = new Error(`${name} is not installed: ${installCommand([requirement])}`)
  throw Object.assign(error, { missingRequirement: requirement })
}

/** The folder with the programs of a set in scripts/conda-packages.mjs, which is installed on first use. */
export async function ensureCondaPrograms(name: string): Promise<string> {
  const script = join(import.meta.dirname, '../../scripts/conda-packages.mjs')
  return (await promisify(execFile)(process.execPath, [script, name])).stdout.trim()
}

/** The user and group ids of the first of these accounts that the machine has. */
export function accountOf(...names: readonly string[]): { readonly uid: number; readonly gid: number } {
  const accounts = readFileSync('/etc/passwd', 'utf8')
    .split('\n')
    .map((line) => line.split(':'))
  for (const name of names) {
    const [, , uid, gid] = accounts.find(([account]) => account === name) ?? []
    if (uid !== undefined && gid !== undefined) return { uid: Number(uid), gid: Number(gid) }
  }
  throw new Error(`there is no account ${names.join(' or ')}`)
}

export interface ServiceCommand {
  readonly file: string
  readonly args: readonly string[]
  readonly env: Readonly<Record<string, string>>
  /** What it prints goes here, appended. */
  readonly logFile: string
  readonly cwd?: string
  readonly account?: { readonly uid: number; readonly gid: number }
}

const running = new Set<ChildProcess>()
// A server outlives no test process that ends by itself; it has no other parent to notice.
process.once('exit', () => running.forEach((child) => child.kill('SIGKILL')))

/** One server process of a test's own. */
export class ServiceProcess {
  readonly child: ChildProcess
  readonly exited: Promise<void>
  readonly #logFile: string

  constructor({ file, args, env, logFile, cwd, account }: ServiceCommand) {
    this.#logFile = logFile
    const log = openSync(logFile, 'a')
    this.child = spawn(file, args, {
      env: { ...process.env, ...env },
      stdio: ['ignore', log, log],
      cwd,
      ...account,
    })
    closeSync(log)
    running.add(this.child)
    // A program that cannot be started has ended too, so that its files can still be removed.
    this.exited = once(this.child, 'exit')
      .catch((error: unknown) => appendFile(logFile, String(error)))
      .then(() => void running.delete(this.child))
  }

  get pid(): number {
    if (this.child.pid === undefined) throw new Error('the server could not be started')
    return this.child.pid
  }

  get isRunning(): boolean {
    return this.child.exitCode === null && this.child.signalCode === null
  }

  /** Resolves when `probe` does; rejects when the process ends before, with what it printed. */
  async until(probe: () => Promise<void>): Promise<void> {
    const died = this.exited.then(() => {
      throw new Error('the server ended')
    })
    try {
      await Promise.race([until(probe, { intervalMs: 50, isOver: () => !this.isRunning }), died])
    } catch (error) {
      throw new Error(`not up: ${await readFile(this.#logFile, 'utf8')}`, { cause: error })
    }
  }

  /** Resolves when it has ended. */
  async end(signal: NodeJS.Signals): Promise<void> {
    if (this.isRunning) this.child.kill(signal)
    const timer = setTimeout(() => this.child.kill('SIGKILL'), 60_000)
    await this.exited
    clearTimeout(timer)
  }
}

/** Resolves when something accepts connections there. */
export async function probePort(port: number): Promise<void> {
  const socket = connect({ host: '127.0.0.1', port })
  try {
    await once(socket, 'connect')
  } finally {
    socket.destroy()
  }
}
