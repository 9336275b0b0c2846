export { backfill, type BackfillDeps } from './backfill/backfill.ts'
export { changeRuns, type ChangeRunsDeps, runChangesAudit } from './bulk/change-runs.ts'
export { listDagViews, readDagGrid } from './grid/dag-grid.ts'
export { Beat } from './beat/beat.ts'
export { beatMetricTable, createBeatMetrics } from './beat/metrics.ts'
export { triggerSchedule } from './beat/trigger-schedule.ts'
export { checkDagCalls } from './children/check-calls.ts'
export { childCreator } from './children/create-children.ts'
export { DocumentDesk } from './dags/document-desk.ts'
export type { DocumentChecks } from './dags/document-work.ts'
export { findDag, registerDocument } from './dags/register-document.ts'
export type { SentDocument } from './dags/sent-document.ts'
export { checkBundles, type CodeGate } from './dags/step-code.ts'
export { dagSummaryView, dagView, listedDagView } from './dags/views.ts'
export {
  checkConnections,
  listConnections,
  requireConnection,
  type ConnectionCheckDeps,
} from './fleet/connections.ts'
export { Fleet } from './fleet/fleet.ts'
export { inspectWorker, readWorkerSettings } from './fleet/inspect-worker.ts'
export { listParked, replayParked } from './fleet/parked-messages.ts'
export { listPartitions, listQueues, purgeQueue } from './fleet/queues.ts'
export { controlWorkers, listWorkers } from './fleet/workers.ts'
export { idOf } from './inputs/dataset-pins.ts'
export { submitBatchPredict } from './models/batch-predict.ts'
export { importModel, refuseImportRerun } from './models/import-model.ts'
export { discardUpload, requireWithinLimit } from './models/model-upload.ts'
export {
  describeMismatches,
  modelChangeView,
  modelRouteView,
  modelStateView,
  modelView,
} from './models/views.ts'
export { checkConnectionUses, type ConnectionDeps } from './dags/unknown-connections.ts'
export { readFairSchedulerFile } from './pools/fair-scheduler-file.ts'
export { poolMetricTable, reportPools } from './pools/metrics.ts'
export { PoolCatalog } from './pools/pool-catalog.ts'
export { poolNotFound, requirePool, checkPools } from './pools/unknown-pools.ts'
export { Admission, type RunLimits, runLimitsOf } from './runs/admission.ts'
export { type ChangeRunDeps, requestCancel, requestRerun, runNotFound } from './runs/change-run.ts'
export { annotateRun, readAnnotations } from './runs/annotations.ts'
export { listExperiments } from './runs/experiments.ts'
export { Intake } from './runs/intake.ts'
export { listRuns } from './runs/list-runs.ts'
export { resolveValues } from './runs/values-as-run.ts'
export { planSelection, type SelectedRun, submitSelection } from './runs/partial/submit-selection.ts'
export { runPlanView, selectionOf } from './runs/partial/views.ts'
export { StoreProbe } from './runs/store-probe.ts'
export { type Submission, type SubmissionDeps, submitRun } from './runs/submit-run.ts'
export { runHeadView, runSummaryView, runView, taskViews } from './runs/views.ts'
export { requestDecision, requestSkip } from './runs/change-operator.ts'
export { findSchedule, findSchedulesReading, scheduleNotFound } from './schedules/dag-schedules.ts'
export {
  createSchedule,
  patchSchedule,
  replaceSchedule,
  type ScheduleDeps,
} from './schedules/edit-schedule.ts'
export { checkDocumentSources } from './schedules/check-sources.ts'
export { loadScheduleViews, releaseSchedule } from './schedules/schedule-waits.ts'
export { dueAfter } from './schedules/schedule-times.ts'
export { documentScheduleView, firingView, scheduleChanged, scheduleView } from './schedules/views.ts'
export { plainTaskView } from './tasks/plain-task-view.ts'
export { taskEvents } from './tasks/task-events.ts'
export { runTaskView } from './tasks/task-view.ts'
export { datasetPreviews } from './training/dataset-previews.ts'
export type { MadeDocument } from './training/plain-document.ts'
export { registerMadeDocument, submitTraining } from './training/submit-training.ts'
export { documentOf } from './training/training-steps.ts'
export { LiveFeed } from './live/live-feed.ts'
export { LivePublisher } from './live/live-publisher.ts'
export { hasSeenEnd, parseEventId, runEvents } from './live/run-events.ts'
export type { CallDeps } from './history/call-selection.ts'
export { listCalls, measureCalls, readCall, recordedTaskView } from './history/call-views.ts'
export { historyMetricTable } from './history/metrics.ts'
export { Recorder } from './history/recorder.ts'
export { createTaskBroker } from './history/task-broker.ts'
export { retryCall, retryCalls } from './history/retry-calls.ts'
export { RevocationKeeper } from './history/revocation-keeper.ts'
export { revokeCalls } from './history/revoke-calls.ts'
export { callTask } from './history/call-task.ts'
