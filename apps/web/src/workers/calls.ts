/** What a worker can be asked for: functions of one argument, by name. */
export type Service = Readonly<Record<string, (argument: never) => unknown>>

interface Call {
  readonly id: number
  readonly name: string
  readonly argument: unknown
}

type Answer = { readonly id: number } & ({ readonly value: unknown } | { readonly fault: string })

/** Answers the calls that a page sends to this worker, one after the other. */
export function serve(service: Service): void {
  addEventListener('message', ({ data }: MessageEvent<Call>) => {
    const answer = (): Answer => {
      try {
        const handler = service[data.name] as ((argument: unknown) => unknown) | undefined
        if (handler === undefined) return { id: data.id, fault: `there is no ${data.name}` }
        return { id: data.id, value: handler(data.argument) }
      } catch (error) {
        return { id: data.id, fault: error instanceof Error ? error.message : String(error) }
      }
    }
    postMessage(answer())
  })
}

/** Part of `Worker` that calls need. */
export type WorkerPort = Pick<Worker, 'postMessage' | 'addEventListener' | 'terminate'>

/** Calls a worker. When it breaks down, all that wait for it are told. */
export class WorkerCalls {
  readonly #worker: WorkerPort
  readonly #waiting = new Map<number, { resolve: (value: never) => void; reject: (error: Error) => void }>()
  #lastId = 0

  constructor(worker: WorkerPort) {
    this.#worker = worker
    worker.addEventListener('message', ({ data }: MessageEvent<Answer>) => {
      const caller = this.#waiting.get(data.id)
      this.#waiting.delete(data.id)
      if ('fault' in data) caller?.reject(new Error(data.fault))
      else caller?.resolve(data.value as never)
    })
    worker.addEventListener('error', ({ message }) => this.#fail(new Error(message)))
  }

  call<T>(name: string, argument: unknown): Promise<T> {
    this.#lastId += 1
    const id = this.#lastId
    return new Promise<T>((resolve, reject) => {
      this.#waiting.set(id, { resolve, reject })
      this.#worker.postMessage({ id, name, argument } satisfies Call)
    })
  }

  close(): void {
    this.#worker.terminate()
    this.#fail(new Error('the worker was closed'))
  }

  #fail(error: Error): void {
    for (const { reject } of this.#waiting.values()) reject(error)
    this.#waiting.clear()
  }
}
