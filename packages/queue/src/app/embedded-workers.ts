import type {
  EmbeddedWorker,
  EmbeddedWorkerOptions,
  WorkerHost,
  HostConnections,
} from './embedded-worker-options.ts'

export type { EmbeddedWorker, EmbeddedWorkerOptions } from './embedded-worker-options.ts'

/** The workers that an application has started, so that it can stop them. Loads the worker's code on first use. */
export class EmbeddedWorkers {
  readonly #workers = new Set<Promise<EmbeddedWorker>>()

  get isUsed(): boolean {
    return this.#workers.size > 0
  }

  start(host: WorkerHost, app: HostConnections, options: EmbeddedWorkerOptions): Promise<EmbeddedWorker> {
    const starting = import('./embedded-worker.ts').then(({ startEmbeddedWorker }) =>
      startEmbeddedWorker(host, app, options),
    )
    this.#workers.add(starting)
    const forget = (): void => void this.#workers.delete(starting)
    starting.then(({ stopped }) => stopped).then(forget, forget)
    return starting
  }

  /** Also stops workers that are still starting. */
  async stop(): Promise<void> {
    const started = await Promise.allSettled(this.#workers)
    await Promise.all(started.map(async (each) => each.status === 'fulfilled' && each.value.stop()))
  }
}
