import { AppError } from '@celeriac/core'
import type { CodeServerOptions } from '../code-server.ts'
import type { JobRequest } from '../driver.ts'

const DEFAULT_EXECUTOR_CORES = 2
const DEFAULT_MEMORY_MIB = 1024
const MIB_PER_UNIT: Readonly<Record<string, number>> = { m: 1, g: 1024, t: 1024 * 1024 }

/** What the drivers that end in `spark-submit` have in common. */
export interface SparkJobOptions extends CodeServerOptions {
  readonly url: string
  readonly token?: string | undefined
  readonly caFile?: string | undefined
  /** The interpreter on the cluster. */
  readonly python?: string | undefined
  /** For jobs that do not say what they need. */
  readonly cores?: number | undefined
  readonly memoryMib?: number | undefined
  /** Spark properties of every job. */
  readonly conf?: Readonly<Record<string, string>> | undefined
}

export interface Share {
  readonly cores: number
  readonly memoryMib: number
}

/** `cores` is the sum over all executors and is granted in steps of `coresEach`; `memoryMib` is that of each one. */
export interface ExecutorShare extends Share {
  /** Null lets one executor per machine take as many cores as it gets. */
  readonly coresEach: number | null
}

export interface JobSize {
  readonly driver: Share
  readonly executors: ExecutorShare | null
  /** Of each executor, or of the driver if there are none. */
  readonly gpus?: number
}

/**
 * The resources of a job go where its work is done: to the executors if it has a session, else to its own process. The
 * first that is given applies: the operator's resources, its conf, the platform's size, the platform's conf.
 */
export function jobSize(
  job: Pick<JobRequest, 'resources' | 'conf' | 'usesSpark'>,
  options: SparkJobOptions,
): JobSize {
  const own = job.conf ?? {}
  const conf = { ...options.conf, ...own }
  const [coresKey, memoryKey] = job.usesSpark
    ? ['spark.cores.max', 'spark.executor.memory']
    : ['spark.driver.cores', 'spark.driver.memory']
  const asked = job.resources.cores ?? (coresKey in own ? undefined : options.cores)
  const cores = asked === undefined ? undefined : Math.ceil(asked)
  const memoryMib = job.resources.memoryMib ?? (memoryKey in own ? undefined : options.memoryMib)
  const gpus = job.resources.gpus === undefined ? {} : { gpus: job.resources.gpus }
  const driver = {
    cores: count(conf, 'spark.driver.cores') ?? 1,
    memoryMib: mebibytes(conf, 'spark.driver.memory'),
  }
  if (!job.usesSpark) {
    return {
      driver: { cores: cores ?? driver.cores, memoryMib: memoryMib ?? driver.memoryMib },
      executors: null,
      ...gpus,
    }
  }
  const each = count(conf, 'spark.executor.cores')
  const total = cores ?? count(conf, 'spark.cores.max') ?? each ?? DEFAULT_EXECUTOR_CORES
  const coresEach = each === null ? null : Math.min(each, total)
  return {
    driver,
    executors: {
      cores: total - (total % (coresEach ?? 1)),
      coresEach,
      memoryMib: memoryMib ?? mebibytes(conf, 'spark.executor.memory'),
    },
    ...gpus,
  }
}

export function jobProperties(
  { driver, executors, gpus }: JobSize,
  options: SparkJobOptions,
  operatorConf: JobRequest['conf'] = {},
): Record<string, string> {
  return {
    'spark.ui.showConsoleProgress': 'false',
    ...options.conf,
    ...operatorConf,
    ...(gpus && { [`spark.${executors ? 'executor' : 'driver'}.resource.gpu.amount`]: `${gpus}` }),
    ...(options.python !== undefined && { 'spark.pyspark.python': options.python }),
    'spark.driver.cores': `${driver.cores}`,
    'spark.driver.memory': `${driver.memoryMib}m`,
    // Without an upper bound, the first application takes every core of a standalone cluster.
    ...(executors && {
      'spark.cores.max': `${executors.cores}`,
      'spark.executor.memory': `${executors.memoryMib}m`,
    }),
    ...(executors?.coresEach && { 'spark.executor.cores': `${executors.coresEach}` }),
  }
}

function count(conf: Readonly<Record<string, string>>, key: string): number | null {
  const value = conf[key]
  if (value === undefined) return null
  if (/^[1-9]\d*$/.test(value)) return Number(value)
  throw new AppError('CONFIG_INVALID', `${key} in \`conf\` is "${value}": write a whole number above 0`)
}

function mebibytes(conf: Readonly<Record<string, string>>, key: string): number {
  const value = conf[key]
  if (value === undefined) return DEFAULT_MEMORY_MIB
  const [, amount, unit = ''] = /^([1-9]\d*)([mgt])b?$/.exec(value.toLowerCase()) ?? []
  const factor = MIB_PER_UNIT[unit]
  if (factor !== undefined) return Number(amount) * factor
  throw new AppError('CONFIG_INVALID', `${key} in \`conf\` is "${value}": write a size such as 512m or 4g`)
}
