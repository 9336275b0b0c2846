import { fork, type ChildProcess } from 'node:child_process'
import { once } from 'node:events'
import path from 'node:path'
import { bundlePrograms } from '../../bundle-programs.ts'
import type { Report } from './subject.ts'

/** Processes of model-worker.mjs. A process that was not killed runs a later worker, because its start costs more than a scenario. */
export class WorkerProcesses {
  readonly #idle: ChildProcess[] = []
  #bundle: ReturnType<typeof bundlePrograms> | undefined

  /** The workers of one scenario. `close` kills those that are left. */
  openFleet(report: (report: Report) => void) {
    const busy = new Map<string, ChildProcess>()
    const ask = (child: ChildProcess, order: object): Promise<void> =>
      new Promise((resolve) => child.once('done', resolve).send(order))
    return {
      command: (worker: string, order: object): void => void busy.get(worker)?.send(order),
      start: (worker: string, settings: object): Promise<void> => {
        const child = this.#idle.pop() ?? this.#spawn()
        busy.set(worker, child)
        child.on('message', (message: Report) =>
          message.event === 'done' ? child.emit('done') : report(message),
        )
        child.once('exit', (code) => report({ event: 'crashed', code }))
        return ask(child, { do: 'start', worker, ...settings })
      },
      end: async (worker: string, how: string): Promise<void> => {
        const child = busy.get(worker)
        await (how === 'kill' ? kill(child) : ask(child, { do: how }))
        if (busy.delete(worker) && how !== 'kill')
          this.#idle.push(child.removeAllListeners('message').removeAllListeners('exit'))
      },
      async close(): Promise<void> {
        const left = [...busy.values()]
        busy.clear()
        await Promise.all(left.map(kill))
      },
    }
  }

  async close(): Promise<void> {
    await Promise.all(this.#idle.splice(0).map(kill))
    this.#bundle?.remove()
  }

  #spawn(): ChildProcess {
    this.#bundle ??= bundlePrograms(path.join(import.meta.dirname, 'model-worker.mjs'))
    return fork(this.#bundle.paths[0], { execArgv: [] }).on('error', () => undefined)
  }
}

/** Resolves when the last message of the process has arrived. */
async function kill(child: ChildProcess): Promise<void> {
  if (child.exitCode !== null || child.signalCode !== null) return
  const closed = once(child, 'close')
  child.removeAllListeners('exit').kill('SIGKILL')
  await closed
}
