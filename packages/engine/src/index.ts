export type { ChildCreation, ChildRequest, CreateChildren } from './children/child-request.ts'
export { demandMetricTable, reportDemand } from './demand/demand-metrics.ts'
export { DeclarationRecorder } from './dispatch/placement/declaration-recorder.ts'
export {
  reportSetAside,
  type SetAsideWorker,
  workerHealthMetricTable,
} from './dispatch/placement/worker-health.ts'
export { changeOf, poolView, poolViews, shownShare } from './dispatch/pools/views.ts'
export type { EngineDeps } from './engine-deps.ts'
export { Engine } from './engine.ts'
export { explainView } from './explain/engine-view.ts'
export { explainRun } from './explain/explain-run.ts'
export { explainTask } from './explain/explain-task.ts'
export type { Reason, TaskExplanation } from './explain/explanation.ts'
export type { Facts } from './explain/facts.ts'
export { type ExplainView, type GatherDeps, gatherFacts } from './explain/gather-facts.ts'
export { type FleetCounts, type WorkerInfo, WorkerRegistry } from './leases/worker-registry.ts'
export { UndeliveredConsumer } from './lost/undelivered-consumer.ts'
export { createEngineMetrics, type EngineMetrics, engineMetricTable, reportEngine } from './metrics.ts'
export { changePartitionCount, hearSchedulers, partitionStandings } from './partitions/change-count.ts'
export type { ChangedRun } from './runs/run-cache.ts'
export { type RunEvent, runMessage } from './runs/run-message.ts'
export type { CommittedRun } from './batch/report-committed.ts'
