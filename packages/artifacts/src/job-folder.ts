import { randomUUID } from 'node:crypto'
import { constants, link, mkdir, open, readdir, readFile, rename, rm } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { pathOf } from './artifact-layout.ts'

/**
 * The files of a job on a compute platform; `celeriac/job/folder.py` is the other side. Workers write `record`,
 * `job_id`, `holder` and `log_offset`. The job writes `claim`, `double`, `pulse` and `outcome`. Workers and schedulers
 * write `stop`. An attempt on Spark Connect has only its `sessions`.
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

const folderName = /^([1-9]\d{0,8})(?:\.again-[\w-]+)?\.job$/

/** `<attempt>.job` beside the outputs of an attempt: what outlives the worker that submitted its job. */
export class JobFolder {
  readonly attempt: number
  /** Where the job commits its outputs. */
  readonly outputPrefix: string
  readonly path: string

  constructor({ attempt, outputPrefix }: Pick<JobFolder, 'attempt' | 'outputPrefix'>) {
    this.attempt = attempt
    this.outputPrefix = outputPrefix
    this.path = `${pathOf(outputPrefix)}.job`
  }

  /** The folders that exist of this attempt and of earlier ones of its operator task, the latest first. */
  async history(): Promise<readonly JobFolder[]> {
    const names = (await readdir(dirname(this.path)).catch(nullIfMissing)) ?? []
    return (
      names
        .map((name) => ({ attempt: Number(folderName.exec(name)?.[1]), name: name.replace(/\.job$/, '') }))
        .filter(({ attempt }) => attempt <= this.attempt)
        // Attempt ids sort by time, so the latest sibling comes first.
        .toSorted((a, b) => b.attempt - a.attempt || (a.name < b.name ? 1 : -1))
        .map(
          ({ attempt, name }) =>
            new JobFolder({ attempt, outputPrefix: this.outputPrefix.replace(/[^/]+$/, name) }),
        )
    )
  }

  /** The folder of an attempt whose usual place was used before a restore. `artifacts/commit.py` uses the same name. */
  sibling(attemptId: string): JobFolder {
    const outputPrefix = `${this.outputPrefix}.again-${attemptId.replaceAll(/[^\w-]/g, '_')}`
    return new JobFolder({ attempt: this.attempt, outputPrefix })
  }

  read(file: JobFile): Promise<string | null> {
    return readText(join(this.path, file))
  }

  async has(file: JobFile): Promise<boolean> {
    return (await this.read(file)) !== null
  }

  /** The marker that the commit of the outputs has left, which holds the result. */
  readCommit(): Promise<string | null> {
    return readText(join(pathOf(this.outputPrefix), '_committed.json'))
  }

  /** Readers see the old text or the new one, never a part. */
  write(file: JobFile, text: string): Promise<void> {
    return this.#place(file, text, rename)
  }

  /** Writes a file unless it exists: of several writers the first one stands. */
  async create(file: JobFile, text: string): Promise<void> {
    await this.#place(file, text, link).catch((error: NodeJS.ErrnoException) => {
      if (error.code !== 'EEXIST') throw error
    })
  }

  /** The job looks for this file and ends itself, so it needs neither a worker nor its platform to be stopped. */
  async askToStop(reason: string): Promise<void> {
    if (!(await this.has('outcome'))) await this.create('stop', reason)
  }

  async #place(
    file: JobFile,
    text: string,
    move: (from: string, to: string) => Promise<void>,
  ): Promise<void> {
    await mkdir(this.path, { recursive: true })
    const draft = join(this.path, `.${randomUUID()}`)
    const handle = await open(draft, 'wx')
    try {
      await handle.writeFile(text)
      await handle.sync()
      await move(draft, join(this.path, file))
    } finally {
      await handle.close()
      await rm(draft, { force: true })
    }
  }
}

/** Links are not followed: the cluster writes here, and what is read may be quoted in a log. */
const readText = (path: string): Promise<string | null> =>
  readFile(path, { encoding: 'utf8', flag: constants.O_RDONLY | constants.O_NOFOLLOW }).catch(nullIfMissing)

function nullIfMissing(error: NodeJS.ErrnoException): null {
  if (error.code === 'ENOENT') return null
  throw error
}
