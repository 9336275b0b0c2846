// The worker, and the parts from which another package builds a `WorkerExtension`.
export { listenPrivately, type StopListening } from '../control/private-queue.ts'
export type { AppLimits } from '../limits/app-limits.ts'
export type { FoundKeys } from '../limits/call-note.ts'
export type * from '../limits/key-finder.ts'
export { isRate } from '../limits/limit-options.ts'
export { createLimitStore } from '../limits/store-address.ts'
export { sortKeys, type LimitedDeclaration } from '../limits/task-limits.ts'
export { markMs } from '../schedules/schedule-state.ts'
export type { ScheduleEntry } from '../schedules/task-schedule.ts'
export type { Room } from './delivery/paced-consumer.ts'
export { isExpired, ReceivedTask } from './delivery/received-task.ts'
export { copyOf, mostLostWorkers, returnsOf, returnUnspent } from './delivery/redelivery.ts'
export { Reservations } from './delivery/reservations.ts'
export { SlotConsumer } from './delivery/slot-consumer.ts'
export { type ConsumerOptions, TaskConsumer } from './delivery/task-consumer.ts'
export type { WorkerNode } from './node/worker-node.ts'
export type { PlainTask } from './plain/plain-task.ts'
export * from './plain/settling/settler.ts'
export type { ExtraSlots, ExtraSlotsHost } from './plain/waiting/extra-slots.ts'
export { tasksPerSecond } from './plain/waiting/rate-limit.ts'
export type { Child, ChildListener } from './pool/spawn-child.ts'
export type {
  AheadCall,
  AheadSender,
  Job,
  JobEnd,
  KillReason,
  RunningJob,
  TaskPool,
} from './pool/task-pool.ts'
export type { WorkerExtension, WorkerOptions } from './worker-options.ts'
export { createWorkerNode, Worker } from './worker.ts'
