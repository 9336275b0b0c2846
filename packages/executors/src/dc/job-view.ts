import { remoteJobSchema } from '@celeriac/contracts/remote-job'
import type { RemoteJob, RemoteJobState, TaskProgress } from '@celeriac/core'
import type { Job } from '../own/behaviour.ts'
import type { JobEnd, PlatformMeter } from './metrics.ts'

const maxMessageChars = 1_000
/** The engine forgets the progress of a worker that it has missed for a moment, so it is told again now and then. */
const looksPerRepeat = 5
const headings = {
  waiting_for_platform: 'waiting for the platform',
  waiting_for_capacity: 'waiting for capacity on',
  pending: 'starting on',
} as const

/** Shows where an attempt stands on its platform: in its progress, in its log and in the metrics. */
export class JobView {
  readonly #job: Job
  readonly #platform: string
  readonly #meter: PlatformMeter
  #place: Pick<RemoteJob, 'id' | 'url'> = { id: null, url: null }
  #state: RemoteJobState | null = null
  #progress: TaskProgress = { current: 0, total: 0, message: '' }
  #told = ''
  #looks = 0
  #hasEnded = false

  constructor(job: Job, platform: string, meter: PlatformMeter) {
    this.#job = job
    this.#platform = platform
    this.#meter = meter
  }

  locate(id: string | null, pageUrl?: string): void {
    const url = remoteJobSchema.shape.url.safeParse(pageUrl).data ?? this.#place.url
    if (url !== this.#place.url) this.#job.note(`page of the job: ${url}`)
    this.#place = { id, url }
  }

  waits(state: keyof typeof headings, reason?: string): void {
    const message = `${headings[state]} ${this.#platform}${reason === undefined ? '' : `: ${reason}`}`
    if (state !== this.#state && state !== 'pending') this.#job.note(message)
    this.#show(state, message)
  }

  runs(progress: TaskProgress = this.#progress): void {
    this.#progress = progress
    this.#show('running', progress.message)
  }

  /** Runs the whole work of the attempt and counts how it ends. */
  async during<T>(work: () => Promise<T>): Promise<T> {
    let end: JobEnd = 'succeeded'
    try {
      return await work()
    } catch (error) {
      if (this.#job.isHandedBack()) end = 'handed_back'
      else if (this.#job.stopSignal.aborted) end = 'stopped'
      else end = (error as { code?: unknown } | null)?.code === 'TASK_NOT_YET' ? 'not_yet' : 'failed'
      throw error
    } finally {
      this.#hasEnded = true
      this.#meter.moved(this.#state, null)
      this.#meter.ended(end)
    }
  }

  #show(state: RemoteJobState, message: string): void {
    if (this.#hasEnded) return
    this.#meter.moved(this.#state, state)
    this.#state = state
    const job = { platform: this.#platform, state, ...this.#place }
    const progress = { ...this.#progress, message: message.slice(0, maxMessageChars), job }
    const told = JSON.stringify(progress)
    if (told !== this.#told || ++this.#looks % looksPerRepeat === 0) this.#job.progress(progress)
    this.#told = told
  }
}
