import { AppError } from '@celeriac/core'
import { z } from 'zod'
import { RecentMap } from '@celeriac/runtime'
import { CodeServer, codeNotFetched, withoutCodeSecrets, type CodeOffer } from '../code-server.ts'
import type { ComputeDriver, JobOutput, JobRequest, JobStatus, Room } from '../driver.ts'
import { platformHttp, type PlatformHttp } from '../platform-http.ts'
import { isFetchFailure, javaError } from '../spark/java-error.ts'
import { jobProgram } from '../spark/job-program.ts'
import { jobProperties, jobSize, type SparkJobOptions } from '../spark/job-properties.ts'
import { logParts, outputFrom, slide, type LogWindow } from './batch-log.ts'

const STARVING = 'Initial job has not accepted any resources'
const DIAGNOSTIC_LINES = 3

const logSchema = z.object({ log: z.array(z.string()) })
const batchSchema = logSchema.extend({
  id: z.number(),
  state: z.string(),
  appInfo: z
    .object({
      sparkUiUrl: z
        .url({ protocol: /^https?$/ })
        .nullish()
        .catch(null),
    })
    .nullish(),
})
type Batch = z.infer<typeof batchSchema>

export interface LivyDriverOptions extends SparkJobOptions {
  /** The YARN queue. */
  readonly queue?: string | undefined
  /** The user whom Livy runs the job as. */
  readonly proxyUser?: string | undefined
}

export const createLivyDriver = (options: LivyDriverOptions): ComputeDriver => new LivyDriver(options)

const batchName = (attemptId: string): string => `celeriac-${attemptId}`
const batchPath = (name: string): string => `/batches/${encodeURIComponent(name)}`

/**
 * Batches of Apache Livy. The id of a job is the name of its batch: Livy refuses a name that is taken, whereas its numbers
 * begin again after a restart and could come to mean somebody else's batch.
 */
class LivyDriver implements ComputeDriver {
  readonly #options: LivyDriverOptions
  readonly #http: PlatformHttp
  readonly #code: CodeServer
  // Nobody tells a driver when a job is done with, so its oldest notes make way.
  readonly #offers = new RecentMap<string, CodeOffer>(1_000)
  readonly #windows = new RecentMap<string, LogWindow>(1_000)
  /** Livy stops a batch only by deleting it. */
  readonly #stopped = new RecentMap<string, true>(1_000)

  constructor(options: LivyDriverOptions) {
    this.#options = options
    // Livy's protection against cross-site requests asks for this header.
    this.#http = platformHttp({
      name: 'Livy',
      url: options.url,
      token: options.token,
      caFile: options.caFile,
      headers: { 'x-requested-by': 'celeriac' },
    })
    this.#code = new CodeServer(options)
  }

  async describe(): Promise<string> {
    const { version } = (await this.#http.call('GET', '/version')).json(z.object({ version: z.string() }))
    return `Livy ${version}`
  }

  /** Livy tells nothing about the cluster behind it, which does its own queueing. */
  async room(): Promise<Room> {
    await this.describe()
    return { fits: 'now' }
  }

  async submit(job: JobRequest): Promise<string> {
    const name = batchName(job.attemptId)
    const settings = this.#settingsOf(job)
    // A batch that never got its code, or that Livy refused, must not keep the name from one that will.
    if ((await this.status(name)).state === 'lost') {
      await this.#delete(name)
      this.#windows.delete(name)
    }
    const offer = await this.#code.offer(jobProgram(job, { opensContextOnYarn: !job.usesSpark }))
    try {
      const answer = await this.#http.call('POST', '/batches', { name, file: offer.url, ...settings })
      if (answer.status === 400 && answer.text.includes('Duplicate session name')) {
        offer.withdraw()
        return name
      }
      if (answer.status === 400 && answer.text.includes('too many sessions')) {
        throw new AppError(
          'EXECUTOR_UNAVAILABLE',
          `Livy at ${this.#http.url} has reached its limit of concurrent jobs`,
        )
      }
      if (answer.status !== 201) throw answer.refusal(withoutCodeSecrets(messageIn(answer.text)))
    } catch (error) {
      // The batch may be there although the answer was lost, or although Livy refused it.
      const batch = await this.#batch(name).catch(() => null)
      if (batch === null || wasNeverLaunched(batch)) {
        offer.withdraw()
        // If this fails, the next submission deletes the batch, and Livy's reason matters more.
        if (batch !== null) await this.#delete(name).catch(() => undefined)
        throw error
      }
    }
    this.#offers.set(name, offer)
    return name
  }

  async adopt(attemptId: string): Promise<string | null> {
    const name = batchName(attemptId)
    const batch = await this.#batch(name)
    return batch === null || wasNeverLaunched(batch) ? null : name
  }

  async status(jobId: string): Promise<JobStatus> {
    const batch = await this.#batch(jobId)
    if (batch === null || hasEnded(batch)) this.#offers.get(jobId)?.withdraw()
    if (batch === null) {
      if (this.#stopped.has(jobId)) return { state: 'stopped' }
      return {
        state: 'unknown',
        reason: 'Livy does not know the batch: it was restarted, or the batch ended long ago',
      }
    }
    const pageUrl = batch.appInfo?.sparkUiUrl ?? `${this.#http.url}/ui/batch/${batch.id}/log`
    if (wasNeverLaunched(batch))
      return { state: 'lost', reason: 'Livy registered the batch but never launched it', pageUrl }
    if (batch.state === 'success') return { state: 'finished', pageUrl }
    if (batch.state === 'killed') return { state: 'stopped', pageUrl }
    return { ...(hasEnded(batch) ? failureIn(await this.#log(jobId)) : progressOf(batch)), pageUrl }
  }

  async logs(jobId: string, offset: number): Promise<JobOutput> {
    const { output } = logParts(await this.#log(jobId))
    const window = slide(this.#windows.get(jobId) ?? { start: offset, lines: [] }, output)
    this.#windows.set(jobId, window)
    return outputFrom(window, offset)
  }

  async stop(jobId: string): Promise<void> {
    const batch = await this.#batch(jobId)
    // Deleting a batch that has ended would only take its log away.
    if (batch === null || hasEnded(batch)) return
    this.#stopped.set(jobId, true)
    await this.#delete(jobId)
    this.#offers.get(jobId)?.withdraw()
  }

  close(): Promise<void> {
    return this.#code.close()
  }

  #settingsOf(job: JobRequest): object {
    const { queue, proxyUser } = this.#options
    const size = jobSize(job, this.#options)
    const { executors } = size
    // YARN and Kubernetes count executors and ignore spark.cores.max. The cluster's defaults may give each several cores.
    const coresEach = executors?.coresEach ?? 1
    const counted = executors && {
      'spark.executor.instances': `${executors.cores / coresEach}`,
      'spark.executor.cores': `${coresEach}`,
    }
    const hasOwnCores = job.resources.cores !== undefined || job.conf?.['spark.cores.max'] !== undefined
    const conf = {
      // Spark's own chatter would push the program's output out of the few lines that Livy keeps.
      'spark.log.level': 'WARN',
      // A second run by YARN would find the attempt claimed. Retries are the engine's.
      'spark.yarn.maxAppAttempts': '1',
      ...counted,
      ...jobProperties(size, this.#options, job.conf),
      ...(hasOwnCores && counted),
    }
    return { queue, proxyUser, conf }
  }

  async #delete(name: string): Promise<void> {
    const answer = await this.#http.call('DELETE', batchPath(name))
    if (answer.status !== 200 && answer.status !== 404) throw answer.refusal()
  }

  async #batch(name: string): Promise<Batch | null> {
    const answer = await this.#http.call('GET', batchPath(name))
    return answer.status === 404 ? null : answer.json(batchSchema)
  }

  async #log(name: string): Promise<string[]> {
    const answer = await this.#http.call('GET', `${batchPath(name)}/log?from=0&size=-1`)
    return answer.status === 404 ? [] : answer.json(logSchema).log.map(withoutCodeSecrets)
  }
}

const hasEnded = ({ state }: Batch): boolean => ['success', 'killed', 'dead', 'error'].includes(state)

/**
 * Livy registers a batch before it validates it, and a refused one stays `starting` for ever. The log of a batch with a
 * process has at least its headings.
 */
const wasNeverLaunched = ({ state, log }: Batch): boolean => state === 'starting' && log.length === 0

function progressOf({ state, log }: Batch): JobStatus {
  if (logParts(log).output.at(-1)?.includes(STARVING)) {
    return {
      state: 'waiting',
      reason: 'the job has asked for executors and got none: the cluster is full, or they are too large',
    }
  }
  if (state === 'running') return { state }
  // In client mode the program runs while Livy still says `starting`, so only the job's pulse shows whether it has begun.
  return {
    state: state === 'starting' ? 'running' : 'waiting',
    reason: `Livy's batch is in the state "${state}"`,
  }
}

/** Livy's own errors are `{"msg": …}`. A gateway in front of it may send any text. */
function messageIn(text: string): string {
  try {
    return z.object({ msg: z.string() }).parse(JSON.parse(text)).msg
  } catch {
    return text
  }
}

function failureIn(log: readonly string[]): JobStatus {
  const text = log.join('\n')
  const cause = javaError(text)
  if (cause !== null && isFetchFailure(text)) return { state: 'lost', reason: codeNotFetched(cause) }
  const diagnostics = logParts(log).diagnostics.slice(-DIAGNOSTIC_LINES).join(' ').trim()
  return { state: 'failed', reason: cause ?? (diagnostics || 'the program ended with an error') }
}
