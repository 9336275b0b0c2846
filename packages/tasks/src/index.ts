import './bundled-require.ts'

export { logFields, noLogs, taskWorkerMetricTable, type LogSink } from '@celeriac/executors/operators'
export * from '@celeriac/queue'
export type { Predict, PredictAnswer, PredictRuntime, ReceivedCall } from '@celeriac/serving/worker'
export { createTaskWorker, type TaskWorker, type TaskWorkerOptions } from './task-worker.ts'
