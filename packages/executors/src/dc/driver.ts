/** The code of a job: a program that needs nothing but Python, and an archive that it unpacks. */
export interface JobCode {
  /** Python source. It is run as `python starter.py ARCHIVE`, where ARCHIVE is a path or an HTTP address. */
  readonly starter: Uint8Array
  /** A zip archive with the operators and the task. */
  readonly archive: Uint8Array
}

/** What a job asks of its platform. A driver takes the platform's default for what is left out. */
export interface JobResources {
  readonly cores?: number
  readonly memoryMib?: number
  readonly gpus?: number
}

export interface JobRequest {
  readonly attemptId: string
  /** What people read on the platform's own pages. */
  readonly title: string
  readonly code: JobCode
  readonly env: Readonly<Record<string, string>>
  readonly resources: JobResources
  /** The operator's Spark properties, which the platform allows. They take precedence over the platform's own. */
  readonly conf?: Readonly<Record<string, string>>
  /** The packages that a Python step asks for, as it writes them. A job builds its own environment unless its driver does. */
  readonly requirements?: readonly string[]
  /** A job with a Spark session needs executors beside its own process. */
  readonly usesSpark: boolean
}

export interface JobStatus {
  /**
   * `unschedulable` asks for more than the cluster has when it is idle, and `unknown` is a job that the platform has
   * forgotten. `lost` is a failure of the platform, such as a machine that died, and is worth another try.
   * `finished` does not promise a result: only the artifact store does.
   */
  readonly state:
    | 'waiting'
    | 'unschedulable'
    | 'running'
    | 'finished'
    | 'failed'
    | 'lost'
    | 'stopped'
    | 'unknown'
  /** A sentence that says why it waits or how it ended, where the platform tells. */
  readonly reason?: string
  /** The platform's own page about the job. */
  readonly pageUrl?: string
}

export interface JobOutput {
  readonly text: string
  /** Where the next read begins. Its unit is the driver's own. */
  readonly offset: number
}

/** Whether the cluster has room for a job at present, once others have ended, or not even when it is idle. */
export type Room = { readonly fits: 'now' } | { readonly fits: 'later' | 'never'; readonly reason: string }

/**
 * One compute platform, as the executor `dc` needs it. Every method ends within a time limit of its own. It rejects with
 * EXECUTOR_UNAVAILABLE while the platform is away, which is waited out; any other error is a refusal.
 */
export interface ComputeDriver {
  /** Reaches the platform and resolves with its name and version. */
  describe(): Promise<string>
  room(job: Pick<JobRequest, 'resources' | 'conf' | 'usesSpark'>): Promise<Room>
  /**
   * Resolves with the platform's id of the job. A second call for one attempt finds the first job where the platform
   * allows that; where it does not, the starter's claim in the artifact store keeps the second job from working.
   */
  submit(job: JobRequest): Promise<string>
  /** The id of the job that was submitted for an attempt, or null where the platform shows none. */
  adopt(attemptId: string): Promise<string | null>
  status(jobId: string): Promise<JobStatus>
  /** What the program has printed from `offset` on. The first offset is 0. */
  logs(jobId: string, offset: number): Promise<JobOutput>
  /** Does nothing to a job that has ended or is unknown. */
  stop(jobId: string): Promise<void>
  /** Frees what the driver holds. Jobs go on. */
  close(): Promise<void>
}
