export { backfill, type BackfillDeps } from './backfill/backfill.ts'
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
export { Intake } from './runs/intake.ts'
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
