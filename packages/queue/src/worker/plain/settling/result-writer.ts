import { storeWithCopies } from '../../../result/own-results.ts'
import type { ResultBackend, StoredResult } from '../../../result/result-backend.ts'
import { Abandoned, type Patience } from '../../delivery/patience.ts'

interface Entry {
  readonly result: StoredResult
  readonly resolve: () => void
  readonly reject: (error: unknown) => void
}

/** Stores what was told in one turn of the event loop with one call of the backend, in the order in which it was told. */
export class ResultWriter {
  readonly #backend: ResultBackend
  readonly #patience: Patience
  readonly #batch: Entry[] = []
  #last: Promise<void> = Promise.resolve()

  constructor(backend: ResultBackend, patience: Patience) {
    this.#backend = backend
    this.#patience = patience
  }

  /** Resolves when it is stored. Rejects with Abandoned, or with the fault of a result that cannot be stored. */
  store(result: StoredResult): Promise<void> {
    return new Promise((resolve, reject) => {
      if (this.#batch.length === 0) setImmediate(() => this.#flush())
      this.#batch.push({ result, resolve, reject })
    })
  }

  /** What the backend knows of these tasks. @throws Abandoned; AppError when that cannot be read */
  find(taskIds: readonly string[]): ReturnType<ResultBackend['find']> {
    return this.#patience.call(() => this.#backend.find(taskIds))
  }

  #flush(): void {
    const batch = this.#batch.splice(0)
    this.#last = this.#last.then(() => this.#write(batch))
  }

  async #write(batch: readonly Entry[]): Promise<void> {
    try {
      await this.#patience.call(() =>
        storeWithCopies(
          this.#backend,
          batch.map(({ result }) => result),
        ),
      )
      for (const { resolve } of batch) resolve()
    } catch (error) {
      // One that cannot be written must not take the others along.
      if (batch.length > 1 && !(error instanceof Abandoned))
        for (const entry of batch) await this.#write([entry])
      else for (const { reject } of batch) reject(error)
    }
  }
}
