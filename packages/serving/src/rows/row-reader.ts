/**
 * Reads large bodies beside the event loop: to parse, check and encode the rows of a few megabytes takes a tenth of a
 * second and more, in which nobody else would be answered. The thread comes with the first of them. One is enough: a
 * second one would take the processor from everybody else.
 */
import { AppError, type Clock, type Instant } from '@celeriac/core'
import { JobThread, type JobFault, entryBeside } from '@celeriac/runtime/threads'
import { deadlinePassed, stopping, tooMuch } from '../call-errors.ts'
import type { ReadBody, RowsJob } from './read-rows.ts'

export interface RowReaderOptions {
  readonly clock: Clock
  /** The thread gets these options of Node. @default none */
  readonly execArgv?: readonly string[]
  /** When the bodies that wait to be read would have more bytes, the next is PREDICT_SHED. @default 128 MiB */
  readonly mostWaitingBytes?: number
}

/** A body of 16 MiB may be a hundred times as much when it is parsed: then the thread ends, and not the process. */
const heapMib = 1_024

const entry = entryBeside(import.meta.url, 'row-reader-thread')
/** Sources that were not compiled run in no thread. */
export const canReadInThread = entry.pathname.endsWith('.js')

export class RowReader {
  readonly #options: RowReaderOptions
  readonly #thread: JobThread<RowsJob, ReadBody>
  #isStopped = false
  #bytes = 0

  constructor(options: RowReaderOptions) {
    const worker = {
      name: 'row-reader',
      execArgv: [...(options.execArgv ?? [])],
      resourceLimits: { maxOldGenerationSizeMb: heapMib },
    }
    this.#options = options
    this.#thread = new JobThread({ entry, worker, clock: options.clock, errorOf })
  }

  async stop(): Promise<void> {
    this.#isStopped = true
    await this.#thread.stop(stopping())
  }

  /** Throws what `readRows` throws, and PREDICT_DEADLINE or PREDICT_SHED. */
  async read(job: RowsJob, deadlineAt: Instant): Promise<ReadBody> {
    const { clock, mostWaitingBytes = 134_217_728 } = this.#options
    if (this.#isStopped) throw stopping()
    const bytes = job.bytes.length
    if (this.#bytes + bytes > mostWaitingBytes) throw tooMuch()
    this.#bytes += bytes
    return this.#thread.run(job, Math.max(0, deadlineAt - clock.now())).finally(() => (this.#bytes -= bytes))
  }
}

function errorOf(fault: JobFault, cause: Error): AppError {
  switch (fault) {
    case 'time':
      return deadlinePassed()
    case 'memory':
      return new AppError('VALIDATION_BODY_TOO_LARGE', 'the request body takes too much memory', { cause })
    case 'crash':
      return new AppError('INTERNAL_ERROR', 'the thread that reads large bodies has ended', { cause })
    case 'defect':
      return new AppError('INTERNAL_ERROR', 'the request body could not be read', { cause })
  }
}
