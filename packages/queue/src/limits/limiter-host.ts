import type { Delivery } from '@celeriac/core'
import type { HandlerOutcome } from '../worker/plain/handler-outcome.ts'
import type { HeldTasks } from '../worker/plain/waiting/held-tasks.ts'
import type { PlainTask } from '../worker/plain/plain-task.ts'
import type { TaskApp } from '../worker/plain/app/task-app.ts'
import type { FeedHost } from './line-feed.ts'
import type { TaskLimitMetrics } from './metrics.ts'
import type { CopiesHost } from './safety-copies.ts'

/** The worker, as its limits need it. */
export interface LimiterHost extends CopiesHost, Pick<FeedHost, 'isTaking' | 'pump' | 'returnSlots'> {
  readonly app: Pick<TaskApp, 'backend' | 'tasks' | 'settler'>
  readonly held: HeldTasks
  readonly metrics: TaskLimitMetrics
  queues(): readonly string[]
  isStopping(): boolean
  /** Reads and checks a delivery as if it came from the broker. */
  receive(delivery: Delivery): void
  /** Executes a task in one of the slots that the feeds hold. */
  start(task: PlainTask): void
  /** Frees the task's slot. */
  free(task: PlainTask): void
  /** Returns a task that has not started to where it came from. */
  giveBack(task: PlainTask): void
  hasSecrets(task: PlainTask): boolean
  /** Ends a task that has not run, as if its handler had had this outcome. */
  answer(task: PlainTask, outcome: HandlerOutcome): void
}
