export { checkPlatform, type Finding } from '@celeriac/executors'
export { workerConfigSchema, type WorkerConfig } from './config.ts'
export { workerMetrics } from './metrics.ts'
export { ensurePython, type EnsureOptions, type PythonEnvironment } from './python/ensure-python.ts'
export { installSparkClient, sparkClientRequirement } from './python/spark-client.ts'
export { prepareWorker, type PreparedWorker } from './prepare-worker.ts'
export { pythonCommand } from './python-command.ts'
export { ownExecutorsOf } from './worker-executors.ts'
export {
  startDistributedWorker,
  startWorker,
  type RunningWorker,
  type WorkerParts,
  type WorkerSettings,
} from './start-worker.ts'
export { usesTaskBroker } from './worker-broker.ts'
