// The worker, and the parts from which another package builds a `WorkerExtension`.
export { listenPrivately, type StopListening } from '../control/private-queue.ts'
export type { Room } from './delivery/paced-consumer.ts'
export { isExpired, ReceivedTask } from './delivery/received-task.ts'
export { copyOf, mostLostWorkers, returnsOf, returnUnspent } from './delivery/redelivery.ts'
export { Reservations } from './delivery/reservations.ts'
export { SlotConsumer } from './delivery/slot-consumer.ts'
export { type ConsumerOptions, TaskConsumer } from './delivery/task-consumer.ts'
export type { WorkerNode } from './node/worker-node.ts'
export {
  isUnread,
  unreadBody,
  type SettledEnd,
  type Settler,
  type UntoldEnd,
} from './plain/settling/settler.ts'
export { tasksPerSecond } from './plain/waiting/rate-limit.ts'
export type { Job, JobEnd, RunningJob } from './pool/task-pool.ts'
export type { WorkerExtension, WorkerOptions } from './worker-options.ts'
export { createWorkerNode, Worker } from './worker.ts'
