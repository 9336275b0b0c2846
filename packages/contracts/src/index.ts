export {
  decodeControlMessage,
  encodeControlReply,
  encodeHeartbeatRequest,
  encodeRevoke,
  type ControlMessage,
} from '@celeriac/celery/protocol'
export * from './messages/engine-message.ts'
export * from './messages/json-body.ts'
export * from './messages/model-changed.ts'
export * from './messages/models-routed.ts'
export * from './messages/names.ts'
export * from './messages/operator-task.ts'
export {
  isTaskCallback,
  decodeTaskCallback,
  plainTaskMessage,
  type PlainTaskAttempt,
  type PlainTaskSender,
} from './messages/plain-task.ts'
export { maxReturnedCharacters } from './messages/plain-task-result.ts'
export * from './messages/pool-report.ts'
export * from './messages/result-message.ts'
export { type ResultEvent, type TaskEvent, taskProgressSchema } from './messages/result-meta.ts'
export * from './messages/run-changes.ts'
export * from './messages/task-message.ts'
export * from './messages/versions.ts'
export * from './messages/worker-event.ts'
export * from './http/index.ts'
export * from './predict/check-rows.ts'
export * from './predict/model-signature.ts'
export * from './predict/predict-answer.ts'
export * from './predict/predict-call.ts'
export * from './messages/placement.ts'

// These names were released here, and `celeriac/contracts` is the public entry for DAG documents too.
export {
  portCoercions,
  columnsAfter,
  type OperatorTrails,
  readTrails,
  dagNameFault,
  bindParameters,
  bindPlan,
  type BindingFault,
  runTimes,
  timetableOf,
  type Timetable,
  datasetUsesOf,
  type DatasetUse,
  dumpDagDocument,
  parseDurationMs,
  deadlineRule,
  parseDeadlineMs,
  type DagLimits,
  defaultDagLimits,
  type DagDocument,
  type DagParseResult,
  parseDagDocument,
  type ParseDagOptions,
  type Problem,
  type ProblemCode,
  problemCodes,
  type ProblemSeverity,
  unreadableText,
  type AlgorithmCatalog,
  createAlgorithmCatalog,
  checkManifest,
  type ManifestCheck,
  type ManifestCheckOptions,
  type ManifestProblem,
  baseOfManifest,
  extendManifest,
  portTypes,
  type PortType,
  algorithmCategories,
  type AlgorithmCategory,
  manifestSchema,
  type InputPort,
  type OutputPort,
  type ParamSpec,
  type ParamsSchema,
  type AlgorithmManifest,
  type ParamViolation,
  paramsValidatorOf,
  type ParamsValidator,
  decodeText,
  type DecodedText,
  type DocumentSchedule,
  type ScheduleSettingsInput,
  timeZoneWarning,
  dueTimesOf,
  catchUpKinds,
  scheduleDefaults,
  scheduleSpecSchema,
  storedScheduleSpecSchema,
  type ScheduleSpec,
  cpuForm,
  memoryForm,
  labelForm,
  mostLabels,
  mostGpus,
  isLabelText,
  milliCpuOf,
  memoryMibOf,
} from '@celeriac/dag'
export { nearestName } from '@celeriac/dag/names'
