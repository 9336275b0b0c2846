export {
  checkConnections,
  listConnections,
  requireConnection,
  type ConnectionCheckDeps,
} from './connections.ts'
export { directControlOptions, hasControlQueues, sendToWorkers } from './direct-control.ts'
export { Fleet, type Site } from './fleet.ts'
export { inspectWorker, readWorkerSettings } from './inspect-worker.ts'
export { listParked, replayParked } from './parked-messages.ts'
export { countQueue, setQueuePaused } from './queue-pause.ts'
export { keepWorkerPauses, listWorkerPauses, pauseWorkers, resumeWorkers } from './worker-pauses.ts'
export { listPartitions, listQueues, purgeQueue } from './queues.ts'
export { reportTaskBacklog } from './task-backlog.ts'
export { controlWorkers, listWorkers } from './workers.ts'
export { findMissingImports } from './imports.ts'
