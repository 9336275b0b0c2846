export { noLogs, type LogSink } from './log-sink.ts'
export { taskWorkerMetricTable } from './metrics.ts'
export { OperatorExtension, type OperatorOptions } from './operator-extension.ts'
export { logFields } from './running-attempt.ts'
