/**
 * Decodes users' files in a child process. A file of two kilobytes can expand to gigabytes, and a worker thread cannot
 * contain that: its limits do not cover ArrayBuffers, and one large allocation can abort the whole process.
 *
 * The child starts on demand, runs one job at a time and exits when idle. It is killed when a job exceeds the time or
 * memory limit, and the next job gets a new one.
 */
import { openStore } from '@celeriac/artifacts'
import { AppError, isAppError, type Clock } from '@celeriac/core'
import { systemClock } from '@celeriac/runtime'
import type { ThreadAnswer } from '@celeriac/runtime/threads'
import { fork, type ChildProcess } from 'node:child_process'
import type { DecoderJobs } from './decoder-jobs.ts'
import type { RangeRequest } from './file-source.ts'

export interface DecoderLimits {
  readonly timeoutMs: number
  /** Resident memory of the child, including Node.js itself. */
  readonly memoryMib: number
  /** Further jobs are rejected with LIMIT_DOCUMENTS. */
  readonly maxQueued: number
}

export type DecoderAnswer = ThreadAnswer<unknown> & { readonly residentMib: number }

type JobName = keyof DecoderJobs
type Job<Name extends JobName> = Awaited<ReturnType<DecoderJobs[Name]>>

/** The child always runs compiled code, also when tests import this module from source. */
const entry = new URL('../../dist/decoding/decoder-main.js', import.meta.url)
const idleMs = 30_000
/** A range passes through this process, which has no memory watch. */
const maxRangeBytes = 128 * 1_048_576

export class Decoder {
  readonly #limits: DecoderLimits
  readonly #clock: Clock
  #child: ChildProcess | null = null
  #last: Promise<unknown> = Promise.resolve()
  #queued = 0
  #idleTimer: NodeJS.Timeout | undefined

  constructor(limits: DecoderLimits, clock: Clock = systemClock) {
    this.#limits = limits
    this.#clock = clock
  }

  /** Rejects with the job's own error, STORE_UNAVAILABLE, VALIDATION_DECODING_LIMIT or LIMIT_DOCUMENTS. */
  async run<Name extends JobName>(
    name: Name,
    ...args: Parameters<Job<Name>>
  ): Promise<Awaited<ReturnType<Job<Name>>>> {
    if (this.#queued >= this.#limits.maxQueued)
      throw new AppError('LIMIT_DOCUMENTS', 'too many files are waiting to be read; try again later')
    this.#queued += 1
    const answered = this.#last.then(() => this.#send({ name, args })).finally(() => (this.#queued -= 1))
    this.#last = answered.catch(() => undefined)
    const answer = await answered
    if ('result' in answer) return answer.result as Awaited<ReturnType<Job<Name>>>
    if ('defect' in answer) throw new Error(answer.defect)
    const { code, message, details } = answer.refusal
    throw new AppError(code, message, { details })
  }

  async #send(job: object): Promise<DecoderAnswer> {
    const { timeoutMs, memoryMib } = this.#limits
    clearTimeout(this.#idleTimer)
    const child = (this.#child ??= this.#start())
    let cancelTimeout: (() => void) | undefined
    try {
      const answer = await new Promise<DecoderAnswer>((resolve, reject) => {
        let isFetching = false
        cancelTimeout = this.#clock.after(timeoutMs, () =>
          reject(isFetching ? storeTooSlow() : overLimit(`${timeoutMs / 1_000} seconds`)),
        )
        const sendRange = async ({ file, start, length }: RangeRequest): Promise<void> => {
          if (length > maxRangeBytes) throw overLimit(`${maxRangeBytes / 1_048_576} MiB per page`)
          isFetching = true
          const bytes = await openStore(file.root).get(file.key, { start, length })
          isFetching = false
          child.send(bytes ?? new Uint8Array(), (error) => error !== null && reject(error))
        }
        child.once('error', reject).on('message', (message: DecoderAnswer | { range: RangeRequest }) => {
          if ('range' in message) sendRange(message.range).catch(reject)
          else resolve(message)
        })
        child.once('exit', (code, signal) =>
          reject(
            // The memory watch sends SIGKILL. V8 aborts or traps when it cannot allocate.
            signal === 'SIGKILL' || signal === 'SIGABRT' || signal === 'SIGTRAP'
              ? overLimit(`${memoryMib} MiB of memory`)
              : new Error(`the decoder process exited with ${signal ?? `code ${code}`}`),
          ),
        )
        child.send(job, (error) => error !== null && reject(error))
      })
      // Garbage from this job must not count against the next one.
      if (answer.residentMib > memoryMib / 4) this.#kill()
      else this.#idleTimer = setTimeout(() => this.#kill(), idleMs).unref()
      return answer
    } catch (error) {
      this.#kill()
      throw error
    } finally {
      cancelTimeout?.()
      for (const event of ['message', 'error', 'exit']) child.removeAllListeners(event)
      child.on('error', () => undefined)
    }
  }

  #start(): ChildProcess {
    const { memoryMib } = this.#limits
    const child = fork(entry, [String(memoryMib)], {
      // With a lower heap limit, V8 collects garbage before the memory watch steps in.
      execArgv: [`--max-old-space-size=${Math.floor(memoryMib * 0.7)}`],
      env: {},
      stdio: ['ignore', 'ignore', 'ignore', 'ipc'],
      serialization: 'advanced',
    })
    child.once('disconnect', () => this.#child === child && (this.#child = null))
    // An idle child must not keep this process alive.
    child.unref()
    child.channel?.unref()
    return child
  }

  #kill(): void {
    this.#child?.kill('SIGKILL')
    this.#child = null
  }
}

const overLimit = (limit: string): AppError =>
  new AppError(
    'VALIDATION_DECODING_LIMIT',
    `the server cannot decode the file within ${limit}; write Parquet with the default page and row group sizes, and save a workbook as CSV`,
    { details: { limit } },
  )

const storeTooSlow = (): AppError =>
  new AppError('STORE_UNAVAILABLE', 'the artifact store did not answer in time')

export const isDecoderLimit = (error: unknown): boolean =>
  isAppError(error) && (error.code === 'VALIDATION_DECODING_LIMIT' || error.code === 'LIMIT_DOCUMENTS')

/** Separate processes, so that a slow preview or workbook does not hold up other uploads. */
export const decoders = {
  views: new Decoder({ timeoutMs: 60_000, memoryMib: 1_024, maxQueued: 16 }),
  footers: new Decoder({ timeoutMs: 60_000, memoryMib: 1_024, maxQueued: 256 }),
  workbooks: new Decoder({ timeoutMs: 900_000, memoryMib: 1_024, maxQueued: 64 }),
} as const
