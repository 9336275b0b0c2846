import { commitMarker, isObjectStore, parseAttemptEntry, pathOf } from './artifact-layout.ts'
import { objectAt, type StoredObject } from './references.ts'

/**
 * The files of a job on a compute platform; `celeriac/job/folder.py` is the other side. Workers write `record`,
 * `job_id`, `holder` and `log_offset`. The job writes `claim`, `double`, `pulse` and `outcome`. Workers and schedulers
 * write `stop`. On an object store, a job also ends when its `record` is deleted. An attempt on Spark Connect has only its `sessions`.
 *
 * In a stage, workers also write `host` and the offers in `inbox`, and the job writes `door`, `output.N` and `ended`.
 */
export type JobFile =
  | 'record'
  | 'job_id'
  | 'holder'
  | 'log_offset'
  | 'claim'
  | 'double'
  | 'pulse'
  | 'outcome'
  | 'stop'
  | 'sessions'
  | 'host'
  | 'door'
  | 'ended'
  | `output.${number}`
  | `inbox/${string}.zip`
  | `stage-${string}`

/** Runs a request to the store, and may repeat it while the store is unreachable. */
export type RetryRequest = <T>(request: () => Promise<T>) => Promise<T>

/** `<attempt>.job` beside the outputs of an attempt: what outlives the worker that submitted its job. */
export class JobFolder {
  readonly attempt: number
  /** Where the job commits its outputs. */
  readonly outputPrefix: string
  /** Where the cluster finds this folder: a path on the shared file system, or a URL in an object store. */
  readonly path: string
  readonly #outputs: StoredObject
  readonly #retry: RetryRequest

  constructor(
    { attempt, outputPrefix }: Pick<JobFolder, 'attempt' | 'outputPrefix'>,
    retry: RetryRequest = (request) => request(),
  ) {
    this.attempt = attempt
    this.outputPrefix = outputPrefix
    this.path = `${isObjectStore(outputPrefix) ? outputPrefix : pathOf(outputPrefix)}.job`
    this.#outputs = objectAt(outputPrefix)
    this.#retry = retry
  }

  /** The folders that exist of this attempt and of earlier ones of its operator task, the latest first. */
  history(): Promise<readonly JobFolder[]> {
    return this.#retry(() => this.#listHistory())
  }

  async #listHistory(): Promise<readonly JobFolder[]> {
    const found: { readonly attempt: number; readonly name: string }[] = []
    for await (const { name } of this.#outputs.store.list('')) {
      const entry = parseAttemptEntry(name)
      if (entry?.kind === 'job' && entry.attempt <= this.attempt)
        found.push({ attempt: entry.attempt, name: name.replace(/\.job$/, '') })
    }
    return found
      // Attempt ids sort by time, so the latest sibling comes first.
      .toSorted((a, b) => b.attempt - a.attempt || (a.name < b.name ? 1 : -1))
      .map(
        ({ attempt, name }) =>
          new JobFolder({ attempt, outputPrefix: this.outputPrefix.replace(/[^/]+$/, name) }, this.#retry),
      )
  }

  /** The folder of an attempt whose usual place was used before a restore. `storage/commit.py` uses the same name. */
  sibling(attemptId: string): JobFolder {
    const outputPrefix = `${this.outputPrefix}.again-${attemptId.replaceAll(/[^\w-]/g, '_')}`
    return new JobFolder({ attempt: this.attempt, outputPrefix }, this.#retry)
  }

  /** The folder of another attempt, with the same patience for the store. */
  other(attempt: Pick<JobFolder, 'attempt' | 'outputPrefix'>): JobFolder {
    return new JobFolder(attempt, this.#retry)
  }

  read(file: JobFile): Promise<string | null> {
    return this.#readText(this.#keyOf(file))
  }

  readBytes(file: JobFile): Promise<Buffer | null> {
    return this.#retry(() => this.#outputs.store.get(this.#keyOf(file)))
  }

  async has(file: JobFile): Promise<boolean> {
    return (await this.#retry(() => this.#outputs.store.head(this.#keyOf(file)))) !== null
  }

  /** The marker that the commit of the outputs has left, which holds the result. */
  readCommit(): Promise<string | null> {
    return this.#readText(`${this.#outputs.key}/${commitMarker}`)
  }

  /** Readers see the old text or the new one, never a part. */
  write(file: JobFile, content: string | Uint8Array): Promise<void> {
    return this.#retry(() => this.#outputs.store.put(this.#keyOf(file), content))
  }

  /** Writes a file unless it exists: of several writers the first one stands. */
  async create(file: JobFile, text: string): Promise<void> {
    await this.#retry(() => this.#outputs.store.create(this.#keyOf(file), text))
  }

  delete(file: JobFile): Promise<void> {
    return this.#retry(() => this.#outputs.store.delete(this.#keyOf(file)))
  }

  /** The job looks for this file and ends itself, so it needs neither a worker nor its platform to be stopped. */
  async askToStop(reason: string): Promise<void> {
    if (!(await this.has('outcome'))) await this.create('stop', reason)
  }

  #keyOf(file: JobFile): string {
    return `${this.#outputs.key}.job/${file}`
  }

  async #readText(key: string): Promise<string | null> {
    return (await this.#retry(() => this.#outputs.store.get(key)))?.toString() ?? null
  }
}
