export { noLogs, type LogSink, logFields } from './running-attempt.ts'
export { taskWorkerMetricTable } from './metrics.ts'
export { OperatorExtension, type OperatorOptions } from './operator-extension.ts'
