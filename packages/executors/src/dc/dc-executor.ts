import type { Clock, Executor } from '@celeriac/core'
import { defaultLogLimits, type LogLimits, type PythonCommand } from '@celeriac/python-pool'
import { createMetrics, systemClock, type Logger, type MetricsRegistry } from '@celeriac/runtime'
import { BaseExecutor } from '../own/base-executor.ts'
import type { ExecutorBehaviour } from '../own/behaviour.ts'
import { choosePlatform } from './choose-platform.ts'
import { connectBehaviour } from './connect/connect-behaviour.ts'
import { connectServer } from './connect/connect-server.ts'
import { createDriver } from './create-driver.ts'
import type { ComputeDriver } from './driver.ts'
import { jobBehaviour } from './job-behaviour.ts'
import { jobPacker } from './job-code.ts'
import { findRecord } from './job-record.ts'
import { dcMetricTable, platformMeter } from './metrics.ts'
import { checkConnectSettings } from './operator-conf.ts'
import type { JobPlatform, Platform } from './platforms.ts'
import { defaultJobTiming, waitForStore, type JobTiming } from './waiting.ts'

export interface DcExecutorOptions {
  readonly platforms: readonly Platform[]
  /** Its environment also names the directories of own algorithms, which travel with each job. */
  readonly python: PythonCommand
  /** Makes the Python processes that are clients of Spark Connect. Not called without such a platform. */
  readonly createPool: () => Executor
  readonly logger: Logger
  readonly clock?: Clock
  readonly metrics?: MetricsRegistry
  readonly logs?: LogLimits
  readonly timing?: Partial<JobTiming>
  /** @default the driver of the platform's kind */
  readonly driverOf?: (platform: JobPlatform) => ComputeDriver
}

/** The executor `dc`, which hands each attempt to one of several compute platforms. It starts while they are away. */
export function createDcExecutor(options: DcExecutorOptions): Executor {
  const { python, clock = systemClock, logs = defaultLogLimits, driverOf = createDriver } = options
  const metrics = options.metrics ?? createMetrics({ processMetrics: false })
  metrics.register(dcMetricTable)
  const timing = { ...defaultJobTiming, ...options.timing }
  const pack = jobPacker(python.env ?? {})
  let pool: Executor | undefined

  const behaviourOf = (platform: Platform): ExecutorBehaviour => {
    const { name } = platform
    const logger = options.logger.child({ component: 'executor', executor: 'dc', platform: name })
    const meter = platformMeter(metrics, name)
    if (platform.kind !== 'spark-connect')
      return jobBehaviour({ platform, driver: driverOf(platform), pack, meter, clock, timing }, logger)
    pool ??= options.createPool()
    return connectBehaviour(
      { name, server: connectServer(platform, python), pool, meter, clock, timing },
      logger,
    )
  }
  const served = options.platforms.map((platform) => ({ ...platform, behaviour: behaviourOf(platform) }))

  const behaviour: ExecutorBehaviour = {
    start: async () => {
      await pool?.start()
      for (const each of served) await each.behaviour.start?.()
    },
    stop: async () => {
      for (const each of served) await each.behaviour.stop?.()
      await pool?.stop()
    },
    execute: async (attempt, job) => {
      // A job stays where it was submitted, even when this worker would choose another platform.
      const record = await findRecord(attempt, waitForStore(job, clock, timing))
      const chosen = choosePlatform(
        served,
        record === null ? attempt : { ...attempt, platform: record.platform },
      )
      if (chosen.kind === 'spark-connect') checkConnectSettings(chosen, attempt, (text) => job.note(text))
      return chosen.behaviour.execute(attempt, job, (await chosen.behaviour.adopt?.(attempt)) ?? null)
    },
  }
  return new BaseExecutor({ name: 'dc', behaviour, logger: options.logger, clock, logs })
}
