export { adminToken, type AdminToken } from './admin-token.ts'
export { schedulerConfigSchema } from './config.ts'
export { resolveFrontDoor } from './front-door.ts'
export { retentionPolicyOf } from './housekeeping/retention-policy.ts'
export { openApiDocument } from './api/openapi.ts'
export { routes } from './api/route-table.ts'
export { schedulerMetrics } from './metrics.ts'
export type { SchedulerParts } from './scheduler-parts.ts'
export { startScheduler, type RunningScheduler } from './start-scheduler.ts'

// These names were released here.
export {
  Engine,
  type EngineDeps,
  createEngineMetrics,
  type EngineMetrics,
  changePartitionCount,
  hearSchedulers,
  partitionStandings,
} from '@celeriac/engine'
export { runLimitsOf, type RunLimits } from '@celeriac/workflows'
export { tarArchive, type TarEntry } from '@celeriac/artifacts'
export type { FileLink } from './datasets/linked-files.ts'
