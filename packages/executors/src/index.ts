export { checkPlatform } from './dc/check.ts'
export type { Finding } from './dc/check-probe.ts'
export { createDriver } from './dc/create-driver.ts'
export { createDcExecutor, type DcExecutorOptions } from './dc/dc-executor.ts'
export { dcMetricTable } from './dc/metrics.ts'
export { platformsSetting, type JobPlatform, type Platform } from './dc/platforms.ts'
export {
  createLocalExecutor,
  defaultLocalExecutorLimits,
  type LocalExecutor,
  type LocalExecutorLimits,
  type LocalExecutorOptions,
} from './local/local-executor.ts'
export { MemoryGuard, type MemoryGuardOptions } from './local/memory/memory-guard.ts'
export {
  defaultLogLimits,
  type LogLimits,
  executorMetricTable,
  type PythonCommand,
  type MemoryBound,
} from '@celeriac/python-pool'
export { PredictFleet } from '@celeriac/serving/fleet'
export { BaseExecutor, type BaseExecutorOptions } from './own/base-executor.ts'
export type { ExecutorBehaviour, ExecutorContext, Job } from './own/behaviour.ts'
export { loadExecutor, type ExecutorFactory } from './own/load-executor.ts'
export {
  loadDeployment,
  reportServing,
  type LoadedDeployment,
  type Scorer,
  servingMetricTable,
  ModelServer,
  type ModelServerOptions,
  type PredictResponse,
} from '@celeriac/serving/scoring'
