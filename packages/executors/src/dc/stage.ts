/**
 * Hands an attempt to the job that already runs its stage (ADR 0038). The other side is `celeriac/job/stage.py`.
 *
 * The attempt's claim decides who runs it, so an offer that is repeated, or that races a submission, does no harm.
 */
import { createHash } from 'node:crypto'
import { artifactLayout, type JobFolder } from '@celeriac/artifacts'
import { z } from 'zod'
import type { JobRequest } from './driver.ts'
import { readPackage } from './job-code.ts'
import type { JobContext } from './job-context.ts'
import { parse, type JobRecord } from './job-record.ts'
import { pauses } from './waiting.ts'
import { isActive, sightJob } from './watch-job.ts'

/** A job that takes attempts, with the attempt that it was submitted for. Its inbox is in that attempt's folder. */
const hostSchema = z.object({ job_id: z.string(), attempt: z.int(), output_prefix: z.string() })
type Host = z.output<typeof hostSchema>

/** These say how one worker reaches the platform, and do not shape the job. */
const settingsOfWorker: ReadonlySet<string> = new Set([
  'url',
  'web_url',
  'token',
  'ca_file',
  'code_url',
  'code_listen',
])

let packageHash: Promise<string> | undefined

/** The job that has claimed an offered attempt, for a worker that did not see it happen. */
export async function findHostJob({ folder }: JobRecord): Promise<string | null> {
  const host = parse(hostSchema, await folder.read('host'), folder)
  return host !== null && (await folder.has('claim')) ? host.job_id : null
}

/** The stage of one attempt, as far as its jobs are interchangeable with the one that this worker would submit. */
export class Stage {
  readonly #context: JobContext
  readonly #archive: Uint8Array
  /** The latest job is named in the folder of the stage's first operator, where all workers look. */
  readonly #board: JobFolder
  readonly #notice: `stage-${string}`
  readonly #endedJobs = new Set<string>()

  private constructor(context: JobContext, request: JobRequest, board: JobFolder, key: string) {
    this.#context = context
    this.#archive = request.code.archive
    this.#board = board
    this.#notice = `stage-${key}`
  }

  /** Returns null for an attempt that gets a job of its own. */
  static async of(context: JobContext, request: JobRequest): Promise<Stage | null> {
    const { attempt, record } = context
    if (!record.isStaged || attempt.stage === undefined) return null
    const first = { runId: attempt.runId, operatorId: attempt.stage.id, attempt: 1 }
    const outputPrefix = artifactLayout(attempt.artifactRoot).attemptPrefix(first)
    const board = record.folder.other({ attempt: 1, outputPrefix })
    return new Stage(context, request, board, await hashApplication(context, request))
  }

  async hasOpenJob(): Promise<boolean> {
    return (await this.#findOpenJob()) !== null
  }

  /** Lets later attempts of the stage find the job that was submitted for this one. */
  announce(jobId: string): Promise<void> {
    const { attempt, outputPrefix } = this.#context.record.folder
    const host: Host = { job_id: jobId, attempt, output_prefix: outputPrefix }
    return this.#board.write(this.#notice, JSON.stringify(host))
  }

  /** Resolves with the id of the job that has claimed the attempt, or with null if none takes it. */
  async join(): Promise<string | null> {
    const { record, job, platform } = this.#context
    const { folder } = record
    const host = await this.#findOpenJob()
    if (host === null || (await folder.has('claim'))) return null
    await folder.write('host', JSON.stringify(host))
    if (!(await this.#offer(host))) return null
    await folder.write('job_id', host.job_id)
    job.note(`joined ${host.job_id} on ${platform.name}, the application of its stage`)
    return host.job_id
  }

  async #offer(host: Host): Promise<boolean> {
    const { record, view, job, clock, timing } = this.#context
    const hostFolder = this.#folderOf(host)
    const offer = `inbox/${record.attemptId}.zip` as const
    await hostFolder.write(offer, this.#archive)
    for (const pause = pauses(clock, timing, job.stopSignal); ;) {
      await pause()
      if (await record.folder.has('claim')) return true
      const status = await sightJob(this.#context, host.job_id)
      const hasEnded = status.state !== 'away' && !isActive(status)
      if (hasEnded) this.#endedJobs.add(host.job_id)
      if (hasEnded || (await hostFolder.read('door')) === 'closed' || !(await hostFolder.has(offer))) {
        await hostFolder.delete(offer)
        // The claim is read last: a job that has done any of the above has written it by then, or never will.
        return record.folder.has('claim')
      }
      if (status.state === 'away') view.waits('waiting_for_platform', status.reason)
      else view.waits('pending', status.reason)
    }
  }

  async #findOpenJob(): Promise<Host | null> {
    const host = parse(hostSchema, await this.#board.read(this.#notice), this.#board)
    if (host === null || this.#endedJobs.has(host.job_id)) return null
    // A backup may have brought the notice from another store.
    if (!host.output_prefix.startsWith(`${this.#context.attempt.artifactRoot}/`)) return null
    return ((await this.#folderOf(host).read('door')) ?? 'open') === 'open' ? host : null
  }

  #folderOf({ attempt, output_prefix: outputPrefix }: Host): JobFolder {
    return this.#board.other({ attempt, outputPrefix })
  }
}

/**
 * Workers of another version, or with other settings for the platform, do not share their jobs. Neither does a rerun
 * with its run: by then, the platform may have given the old job's id to another job.
 */
async function hashApplication(
  { platform, attempt }: JobContext,
  { resources, conf }: JobRequest,
): Promise<string> {
  const settings = Object.entries(platform).filter(([key]) => !settingsOfWorker.has(key))
  const [version, , createdAt] = attempt.workKey?.split('.') ?? []
  const properties = Object.entries(conf ?? {}).toSorted(([a], [b]) => (a < b ? -1 : 1))
  const parts = [await (packageHash ??= hashPackage()), settings, resources, properties, version, createdAt]
  return createHash('sha256').update(JSON.stringify(parts)).digest('hex').slice(0, 16)
}

async function hashPackage(): Promise<string> {
  const hash = createHash('sha256')
  for (const [name, content] of Object.entries(await readPackage()).toSorted(([a], [b]) => (a < b ? -1 : 1)))
    hash.update(name).update(content)
  return hash.digest('hex')
}
