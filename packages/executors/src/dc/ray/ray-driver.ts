import { createHash } from 'node:crypto'
import { AppError } from '@celeriac/core'
import { zipSync } from 'fflate'
import { z } from 'zod'
import type {
  ComputeDriver,
  JobCode,
  JobOutput,
  JobRequest,
  JobResources,
  JobStatus,
  Room,
} from '../driver.ts'
import { platformHttp, type PlatformHttp } from '../platform-http.ts'
import { toPipPackages } from './ray-requirements.ts'
import { fits, inWords, readMachines, type RayResources } from './ray-room.ts'
import { rayJobSchema, statusOfRayJob } from './ray-status.ts'

export interface RayDriverOptions {
  /** The dashboard of the head, usually on port 8265. */
  readonly url: string
  readonly token?: string | undefined
  readonly caFile?: string | undefined
  /** @default `python` on the PATH of `ray start` */
  readonly python?: string | undefined
  /** @default 1 */
  readonly cores?: number | undefined
  readonly memoryMib?: number | undefined
  /** The cluster grows for jobs that wait, so they are submitted whether or not there is room. */
  readonly autoscaling?: boolean | undefined
}

/** Ray Jobs. The id of a job is made of the attempt's id, and Ray refuses a second job of one id. */
export const createRayDriver = (options: RayDriverOptions): ComputeDriver => new RayDriver(options)

const jobIdOf = (attemptId: string): string => `celeriac-${attemptId}`
const pathOf = (jobId: string): string => `/api/jobs/${encodeURIComponent(jobId)}`
const shellWord = (text: string): string => `'${text.replaceAll("'", `'\\''`)}'`

class RayDriver implements ComputeDriver {
  readonly #options: RayDriverOptions
  readonly #http: PlatformHttp
  /** Jobs of this driver that were not seen to end. Ray's report of free cores does not know the newest of them. */
  readonly #active = new Map<string, RayResources>()

  constructor(options: RayDriverOptions) {
    this.#options = options
    const http = platformHttp({ name: 'Ray', url: options.url, token: options.token, caFile: options.caFile })
    this.#http = {
      url: http.url,
      call: async (method, path, body) => {
        const answer = await http.call(method, path, body)
        // The dashboard answers so while the control store behind it is away, or the agent that starts jobs.
        if (answer.status === 500 && (method === 'GET' || answer.text.startsWith('No available agent')))
          throw new AppError('EXECUTOR_UNAVAILABLE', answer.refusal().message)
        return answer
      },
    }
  }

  async describe(): Promise<string> {
    const answer = await this.#http.call('GET', '/api/version')
    return `Ray ${answer.json(z.object({ ray_version: z.string() })).ray_version}`
  }

  async room({ resources }: Pick<JobRequest, 'resources'>): Promise<Room> {
    if (this.#options.autoscaling === true) return { fits: 'now' }
    const job = this.#demand(resources)
    const machines = await readMachines(this.#http)
    const totals = machines.map(({ total }) => total)
    const [largest] = totals.toSorted((a, b) => (job.GPU > 0 ? b.GPU - a.GPU : 0) || b.CPU - a.CPU)
    // A head without cores of its own is there before its machines are.
    if (largest === undefined || totals.every(({ CPU }) => CPU === 0))
      return { fits: 'later', reason: 'no machine with cores has joined the cluster' }
    if (!fits(job, totals)) {
      const has = `${inWords(largest)}${job.GPU > 0 && largest.GPU === 0 ? ', but no GPU' : ''}`
      return { fits: 'never', reason: `it needs ${inWords(job)}, and the largest machine has ${has}` }
    }
    const fitsBesideOwn = (): boolean => fits(job, totals, this.#active.values())
    if (!fitsBesideOwn()) for (const jobId of this.#active.keys()) await this.status(jobId)
    const free = machines.map((machine) => machine.free)
    if (fitsBesideOwn() && fits(job, free)) return { fits: 'now' }
    return { fits: 'later', reason: `no machine has ${inWords(job)} free` }
  }

  async submit({ attemptId, title, code, env, resources, requirements = [] }: JobRequest): Promise<string> {
    const jobId = jobIdOf(attemptId)
    const demand = this.#demand(resources)
    const { CPU, GPU, memory } = demand
    // Ray installs into a copy of its own Python's environment, which another interpreter would not see.
    const pip =
      requirements.length > 0 && this.#options.python === undefined ? toPipPackages(requirements) : null
    const variables = { ...env, ...(pip && { CELERIAC_JOB_REQUIREMENTS: JSON.stringify(requirements) }) }
    const answer = await this.#http.call('POST', '/api/jobs/', {
      submission_id: jobId,
      entrypoint: `${shellWord(this.#options.python ?? 'python')} -u starter.py job.zip`,
      entrypoint_num_cpus: CPU,
      ...(GPU === 0 ? {} : { entrypoint_num_gpus: GPU }),
      ...(memory === 0 ? {} : { entrypoint_memory: memory }),
      runtime_env: { working_dir: await this.#upload(code), env_vars: variables, ...(pip && { pip }) },
      metadata: { title },
    })
    // A double is refused with a traceback like any other fault, and a traceback has its cause in the last line.
    if (answer.status !== 200 && (await this.adopt(attemptId)) === null)
      throw answer.refusal(answer.text.split('\n').findLast((line) => /\w/.test(line)))
    this.#active.set(jobId, demand)
    return jobId
  }

  async adopt(attemptId: string): Promise<string | null> {
    const jobId = jobIdOf(attemptId)
    return (await this.status(jobId)).state === 'unknown' ? null : jobId
  }

  async status(jobId: string): Promise<JobStatus> {
    const answer = await this.#http.call('GET', pathOf(jobId))
    const status: JobStatus =
      answer.status === 404
        ? { state: 'unknown', reason: 'Ray does not know the job; the head may have restarted' }
        : { ...statusOfRayJob(answer.json(rayJobSchema)), pageUrl: `${this.#http.url}/#/jobs/${jobId}` }
    if (status.state !== 'waiting' && status.state !== 'running') this.#active.delete(jobId)
    return status
  }

  async logs(jobId: string, offset: number): Promise<JobOutput> {
    const answer = await this.#http.call('GET', `${pathOf(jobId)}/logs`)
    if (answer.status === 404) return { text: '', offset }
    const { logs } = answer.json(z.object({ logs: z.string() }))
    return { text: logs.slice(offset), offset: Math.max(offset, logs.length) }
  }

  async stop(jobId: string): Promise<void> {
    const answer = await this.#http.call('POST', `${pathOf(jobId)}/stop`)
    if (answer.status !== 200 && answer.status !== 404) throw answer.refusal()
    this.#active.delete(jobId)
  }

  close(): Promise<void> {
    return Promise.resolve()
  }

  #demand({
    cores = this.#options.cores ?? 1,
    memoryMib = this.#options.memoryMib,
    gpus = 0,
  }: JobResources): RayResources {
    // Ray takes fractions only below one core.
    return { CPU: cores > 1 ? Math.ceil(cores) : cores, GPU: gpus, memory: (memoryMib ?? 0) * 2 ** 20 }
  }

  /** Resolves with the address of a working directory that holds the code. */
  async #upload({ starter, archive }: JobCode): Promise<string> {
    const name = `_ray_pkg_${createHash('sha256').update(starter).update(archive).digest('hex').slice(0, 40)}.zip`
    const zip = zipSync({ 'starter.py': starter, 'job.zip': archive }, { level: 0 })
    const answer = await this.#http.call('PUT', `/api/packages/gcs/${name}`, zip)
    if (answer.status !== 200) throw answer.refusal()
    return `gcs://${name}`
  }
}
