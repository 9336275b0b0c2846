import { RecentMap } from '@celeriac/runtime'
import { CodeServer, codeNotFetched, type CodeOffer } from '../code-server.ts'
import type { ComputeDriver, JobOutput, JobRequest, JobStatus, Room } from '../driver.ts'
import { clusterRoom, counted } from './cluster-room.ts'
import { isFetchFailure, javaError } from './java-error.ts'
import { jobProgram } from './job-program.ts'
import { jobProperties, jobSize, type SparkJobOptions } from './job-properties.ts'
import { jobStatus } from './job-status.ts'
import {
  aliveWorkers,
  applicationName,
  applicationOf,
  driverOf,
  labelArgument,
  labelIn,
  workerOf,
  type JobLabel,
  type MasterState,
} from './master-state.ts'
import { SparkMaster, SUBMIT_CLASS } from './spark-master.ts'
import { logPageUrl, readWorkerLog } from './worker-log.ts'

const OUTPUT_BYTES = 1024 * 1024
const SPARK_LOG_BYTES = 64 * 1024

export interface SparkDriverOptions extends SparkJobOptions {
  /** The master's web UI, by default on port 8080 of the host of `url`, which is the REST server. */
  readonly webUrl?: string | undefined
}

export const createSparkDriver = (options: SparkDriverOptions): ComputeDriver => new SparkDriver(options)

/** Spark standalone through the master's REST server. The id of a job is Spark's id of its driver process. */
class SparkDriver implements ComputeDriver {
  readonly #options: SparkDriverOptions
  readonly #master: SparkMaster
  readonly #code: CodeServer
  // Nobody tells a driver when a job is done with, so its oldest notes make way.
  readonly #offers = new RecentMap<string, CodeOffer>(1_000)
  /** Null marks a job that is not Celeriac's. */
  readonly #labels = new RecentMap<string, JobLabel | null>(1_000)

  constructor(options: SparkDriverOptions) {
    this.#options = options
    this.#master = new SparkMaster(options)
    this.#code = new CodeServer(options)
  }

  async describe(): Promise<string> {
    const version = await this.#master.version()
    const workers = aliveWorkers(await this.#master.state())
    const cores = workers.reduce((sum, worker) => sum + worker.cores, 0)
    return `Spark ${version} standalone, ${counted(workers.length, 'worker')}, ${counted(cores, 'core')}`
  }

  async room(job: Pick<JobRequest, 'resources' | 'conf' | 'usesSpark'>): Promise<Room> {
    const size = jobSize(job, this.#options)
    return clusterRoom(await this.#labelledState(), this.#labels, size)
  }

  async submit(job: JobRequest): Promise<string> {
    const earlier = await this.adopt(job.attemptId)
    // A job that was lost, for example before it had its code, is no reason to hold back another.
    if (earlier !== null && (await this.status(earlier)).state !== 'lost') return earlier
    const size = jobSize(job, this.#options)
    const label = { attemptId: job.attemptId, executors: size.executors }
    const properties = {
      ...jobProperties(size, this.#options, job.conf),
      'spark.app.name': applicationName(job.title, job.attemptId),
    }
    const offer = await this.#code.offer(jobProgram(job))
    try {
      const jobId = await this.#master.create({
        programUrl: offer.url,
        argument: labelArgument(label),
        properties,
      })
      this.#labels.set(jobId, label)
      this.#offers.set(jobId, offer)
      return jobId
    } catch (error) {
      // If only the answer was lost, the job either has its code and can be adopted, or will not get it.
      offer.withdraw()
      throw error
    }
  }

  async adopt(attemptId: string): Promise<string | null> {
    const { activedrivers, completeddrivers } = await this.#labelledState()
    return (
      [...activedrivers, ...completeddrivers.toReversed()].find(
        ({ id }) => this.#labels.get(id)?.attemptId === attemptId,
      )?.id ?? null
    )
  }

  async status(jobId: string): Promise<JobStatus> {
    const state = await this.#master.state()
    const driver = driverOf(state, jobId)
    const isActive = driver !== undefined && state.activedrivers.includes(driver)
    if (!isActive) this.#offers.get(jobId)?.withdraw()
    if (driver === undefined) {
      return {
        state: 'unknown',
        reason: 'the Spark master does not know the job: it was restarted, or the job ended long ago',
      }
    }
    const label = await this.#labelOf(state, jobId)
    const status = jobStatus(state, driver, label)
    // A job that is given up must not keep its cores.
    if (status.state === 'lost' && isActive) await this.stop(jobId)
    const reason = status.reason ?? (await this.#causeOf(state, jobId, status))
    return { ...status, ...(reason !== null && { reason }), pageUrl: this.#pageOf(state, jobId, label) }
  }

  async logs(jobId: string, offset: number): Promise<JobOutput> {
    const worker = workerOf(await this.#master.state(), jobId)
    if (worker === undefined || worker.state === 'DEAD') return { text: '', offset }
    return readWorkerLog(
      worker,
      { driverId: jobId, logType: 'stdout', offset, byteLength: OUTPUT_BYTES },
      this.#options.caFile,
    )
  }

  async stop(jobId: string): Promise<void> {
    await this.#master.kill(jobId)
    this.#offers.get(jobId)?.withdraw()
  }

  close(): Promise<void> {
    return this.#code.close()
  }

  /** Also learns the labels of the jobs that other Celeriac workers have started. */
  async #labelledState(): Promise<MasterState> {
    const state = await this.#master.state()
    const candidates = state.activedrivers.filter(({ mainclass }) => mainclass === SUBMIT_CLASS)
    await Promise.all(candidates.map(({ id }) => this.#labelOf(state, id)))
    return state
  }

  async #labelOf(state: MasterState, jobId: string): Promise<JobLabel | null> {
    if (!this.#labels.has(jobId)) {
      const log = await this.#sparkLog(state, jobId, { offset: 0 })
      if (log !== '') this.#labels.set(jobId, labelIn(log))
    }
    return this.#labels.get(jobId) ?? null
  }

  async #causeOf(state: MasterState, jobId: string, status: JobStatus): Promise<string | null> {
    if (status.state === 'lost') {
      const stack = await this.#master.failure(jobId)
      const cause = javaError(stack) ?? 'no cause given'
      return isFetchFailure(stack)
        ? codeNotFetched(cause)
        : `the Spark worker could not run the job (${cause})`
    }
    if (status.state !== 'failed') return null
    return javaError(await this.#sparkLog(state, jobId)) ?? 'the program ended with an error'
  }

  /** Empty where the Spark worker cannot be asked: jobs can be run without what this log adds. */
  async #sparkLog(state: MasterState, driverId: string, from: { offset?: number } = {}): Promise<string> {
    const worker = workerOf(state, driverId)
    if (worker === undefined || worker.state === 'DEAD') return ''
    return readWorkerLog(
      worker,
      { driverId, logType: 'stderr', ...from, byteLength: SPARK_LOG_BYTES },
      this.#options.caFile,
    ).then(
      ({ text }) => text,
      () => '',
    )
  }

  #pageOf(state: MasterState, jobId: string, label: JobLabel | null): string {
    const application = applicationOf(state, label)
    if (application !== undefined)
      return `${this.#master.webUrl}/app/?appId=${encodeURIComponent(application.id)}`
    const worker = workerOf(state, jobId)
    return worker === undefined ? `${this.#master.webUrl}/` : logPageUrl(worker, jobId)
  }
}
