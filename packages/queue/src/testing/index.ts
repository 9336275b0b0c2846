// Every name here is an export of `celeriac/testing`.
export type { TaskAttempt } from './attempt-log.ts'
export type { EnqueuedCall } from './test-broker.ts'
export {
  createTestQueue,
  type RunOptions,
  type TaskStub,
  type TestQueue,
  type TestQueueOptions,
} from './test-queue.ts'
