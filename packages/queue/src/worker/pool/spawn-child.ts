import { fork } from 'node:child_process'
import { existsSync } from 'node:fs'
import path from 'node:path'
import { fileURLToPath } from 'node:url'
import { Worker } from 'node:worker_threads'
import { isKeptAsJson } from '@celeriac/runtime'
import type { FromChild } from './child-protocol.ts'
import type { Job, KillReason } from './task-pool.ts'

/** One child that runs handlers: a process or a thread. */
export interface Child {
  readonly pid: number
  /** It was killed because it took too long to start, so another one may succeed. */
  readonly wasSlow?: boolean
  send(frame: string): void
  /** At once, whatever it does. */
  kill(reason?: KillReason): void
  /** A Python child has these in place of frames. */
  run?(job: Job, id: number): void
  abort?(limitS: number | undefined): void
  /** False if it has calls that were sent ahead, and the job at hand is not the next of them. */
  accepts?(): boolean
  /** Gives back the calls that were sent ahead. True if it has started one, so that its job has ended and it must live. */
  takeBack?(): boolean
}

export interface ChildListener {
  onFrame(frame: string | FromChild): void
  /** Once, after the last frame. */
  onExit(detail: string): void
}

export type SpawnChild = (listener: ChildListener) => Child

/** Beside this file, compiled or not. It is looked up on demand, because a bundled caller has no `import.meta.url`. */
const entry = (): URL =>
  new URL(`./child-main${path.extname(fileURLToPath(import.meta.url))}`, import.meta.url)

/** False in a bundle, which does not contain the children's entry file. */
export const canSpawnChildren = (): boolean => URL.canParse(import.meta.url) && existsSync(entry())

/** Tells whether this process or thread is a child of a pool. */
export const isPoolChild = (): boolean => canSpawnChildren() && process.argv[1] === fileURLToPath(entry())

/** @internal */
export interface SpawnOptions {
  /** Options of Node for the child. @default those of this process */
  readonly execArgv?: readonly string[]
  readonly env?: Readonly<Record<string, string | undefined>>
}

const wayTo = (stream: NodeJS.WriteStream): 'pipe' | 'inherit' => (isKeptAsJson(stream) ? 'pipe' : 'inherit')

/** @internal */
export const spawnProcess =
  ({ execArgv = process.execArgv, env }: SpawnOptions = {}): SpawnChild =>
  (listener) => {
    const child = fork(fileURLToPath(entry()), {
      execArgv: [...execArgv],
      stdio: ['ignore', wayTo(process.stdout), wayTo(process.stderr), 'ipc'],
      ...(env === undefined ? {} : { env }),
    })
    for (const name of ['stdout', 'stderr'] as const)
      child[name]?.setEncoding('utf8').on('data', (text: string) => process[name].write(text))
    const exited = once((detail) => listener.onExit(detail))
    child.on('message', passFrames(listener))
    child.once('error', (error) => exited(error.message))
    child.once('exit', (code, signal) => exited(signal === null ? `exit code ${code}` : `signal ${signal}`))
    return {
      pid: child.pid ?? 0,
      // A child that is gone tells so by its exit.
      send: (frame) => void (child.connected && child.send(frame, () => undefined)),
      kill: () => void child.kill('SIGKILL'),
    }
  }

/** @internal */
export const spawnThread =
  ({ execArgv = process.execArgv, env }: SpawnOptions = {}): SpawnChild =>
  (listener) => {
    const thread = startThread(execArgv, env)
    const exited = once((detail) => listener.onExit(detail))
    thread.on('message', passFrames(listener))
    thread.once('error', (error: Error) => exited(error.message))
    thread.once('exit', (code) => exited(`exit code ${code}`))
    return {
      pid: process.pid,
      send: (frame) => thread.postMessage(frame),
      kill: () => void thread.terminate(),
    }
  }

/**
 * Node.js refuses to give a thread options of the whole process, such as `--max-old-space-size`, which apply to it anyway.
 * Only the refusal says which those are.
 */
function startThread(execArgv: readonly string[], env: SpawnOptions['env']): Worker {
  try {
    return new Worker(entry(), { execArgv: [...execArgv], ...(env === undefined ? {} : { env }) })
  } catch (error) {
    const { code, message } = error as NodeJS.ErrnoException
    if (code !== 'ERR_WORKER_INVALID_EXEC_ARGV') throw error
    const isRefused = (option = ''): boolean => `${message},`.includes(` ${option},`)
    const accepted = execArgv.filter((arg, at) => !isRefused(arg.startsWith('-') ? arg : execArgv[at - 1]))
    if (accepted.length === execArgv.length) throw error
    return startThread(accepted, env)
  }
}

/** Our frames are strings. Under `node --watch`, Node.js reports each loaded file as an object on the same channel. */
const passFrames =
  (listener: ChildListener) =>
  (message: unknown): void => {
    if (typeof message === 'string') listener.onFrame(message)
  }

function once(call: (detail: string) => void): (detail: string) => void {
  let isCalled = false
  return (detail) => {
    if (!isCalled) call(detail)
    isCalled = true
  }
}
