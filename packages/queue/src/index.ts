// Every name here is also an export of `celeriac`.
export {
  CalendarDate,
  celeryTaskStates,
  ChordError,
  ClockTime,
  createMessageCodec,
  Decimal,
  decodeMeta,
  decodeTaskCall,
  encodeException,
  encodeMeta,
  encodeTaskCall,
  exceptionOf,
  exceptionStates,
  Ignore,
  ImproperlyConfigured,
  joinValues,
  MaxRetriesExceededError,
  NotRegistered,
  pythonRepr,
  readyStates,
  Reject,
  replacesState,
  ResultTimeoutError,
  Retry,
  SoftTimeLimitExceeded,
  TaskError,
  taskIdsOf,
  TaskRevokedError,
  TimeLimitExceeded,
  toTaskError,
  tracebackOf,
  Uuid,
  WorkerLostError,
  type CeleryTaskState,
  type ChordPart,
  type ExceptionInfo,
  type MessageCodec,
  type MessageCodecOptions,
  type ReprOptions,
  type ResultTuple,
  type SignatureDict,
  type SignatureOptions,
  type SigningKey,
  type StampingVisitor,
  type Stamps,
  type TaggedValue,
  type TaskCall,
  type TaskErrorDetails,
  type TaskMeta,
  type TaskObject,
  type TaskRoute,
  type TaskValue,
} from '@celeriac/celery'
export type { ScaleRange } from './worker/plain/waiting/autoscaler.ts'
export { containHandlerErrors } from './worker/plain/app/current-task.ts'
export { importTaskApp, loadTaskApp, type HasTaskApp } from './worker/plain/app/load-task-app.ts'
export type { LimitKey, TaskLimitOptions } from './limits/limit-options.ts'
export type { HistoryOptions } from './history/history-options.ts'
export { taskLimitMetricTable } from './limits/metrics.ts'
export { BacklogReader, type QueueBacklog } from './backlog/backlog-reader.ts'
export { backlogMetricTable, reportBacklog } from './backlog/metrics.ts'
export { readinessMetricTable, reportReadiness } from './worker/readiness-metrics.ts'
export type { TaskSchedule } from './schedules/task-schedule.ts'
export { plainTaskMetricTable } from './worker/plain/metrics.ts'
export type { PlainTasksOptions } from './worker/plain/plain-tasks-options.ts'
export type {
  Isolation,
  RegisteredTask,
  TaskOptions,
  TaskRegistry,
} from './worker/plain/app/registered-task.ts'
export type { TaskApp } from './worker/plain/app/task-app.ts'
export { ChildPool, type ChildPoolOptions } from './worker/pool/child-pool.ts'
export { InlinePool } from './worker/pool/inline-pool.ts'
export { spawnProcess, spawnThread, type SpawnOptions } from './worker/pool/spawn-child.ts'
export type { TaskPool } from './worker/pool/task-pool.ts'
export {
  backendFromUrl,
  type BackendContext,
  type OpenResultStore,
  type ResultStoreOptions,
} from './result/backend-from-url.ts'
export { createDisabledBackend } from './result/disabled-backend.ts'
export { MemoryBackend, type MemoryBackendOptions } from './result/memory/memory-backend.ts'
export { MemoryResults } from './result/memory/memory-results.ts'
export { PostgresBackend, type PostgresBackendOptions } from './result/postgres/postgres-backend.ts'
export { RedisBackend, type RedisBackendOptions } from './result/redis/redis-backend.ts'
export type {
  ChordProgress,
  ResultBackend,
  ResultBackendName,
  StoredResult,
} from './result/result-backend.ts'
export type { ResultRetention } from './result/retention.ts'
export { RpcBackend, type RpcBackendOptions } from './result/rpc/rpc-backend.ts'
export type { AnyResult, GetOptions, RevokeOptions } from './app/any-result.ts'
export type { CeleriacOptions, TaskQueue } from './app/app-options.ts'
export { AsyncResult } from './app/async-result.ts'
export type { ApplyOptions, CallOptions, InTransaction } from './app/call-options.ts'
export type { Middleware, OutgoingCall, TaskInvocation } from './app/middleware.ts'
export type { OutboxOptions } from './outbox/outbox.ts'
export type { Transaction } from './outbox/transaction.ts'
export { Celeriac } from './app/celeriac.ts'
export type { EmbeddedWorker, EmbeddedWorkerOptions } from './app/embedded-workers.ts'
export { GroupResult } from './app/group-result.ts'
export type { TaskSchema } from './app/task-schema.ts'
export type { Route, RouteFunction, RouteRule, Routes } from './app/routes.ts'
export { ArgumentsError } from './app/task-arguments.ts'
export type { TaskDeclarationOptions, TaskHandler } from './app/task-declaration.ts'
export { Task } from './app/task.ts'
export {
  chain,
  chord,
  chunks,
  group,
  map,
  signature,
  Signature,
  signatureFromDict,
  starmap,
  type AnySignature,
  type GroupSignature,
  type ResultOf,
  type Settled,
} from './canvas/signature.ts'
export type { CallWait, FoundCall, WaitingFilter } from './lookup/found-call.ts'
export type { FailedCall, FailureFilter, FailureRetryOptions } from './failures/failed-call.ts'
export {
  ControlClient,
  type CommandOptions,
  type ConsumerOptions,
  type RevokeCommandOptions,
} from './control/control-client.ts'
export {
  decodeControlReply,
  encodeControlRequest,
  encodeWorkerCommand,
  type ControlTarget,
} from './control/control-message.ts'
export { ControlRequests, type Replies, type RequestOptions } from './control/control-requests.ts'
export { declareMarker, pauseMarker, QueueHandle, type QueueCounts } from './control/queue-handle.ts'
export * from './control/inspect-replies.ts'
export type { RevokedFilter } from './revocation/call-filter.ts'
export { RevocationLog } from './revocation/revocation-log.ts'
export type { Inspect } from './control/inspect.ts'
export {
  celeryEventSchemas,
  isTaskEvent,
  isWorkerEvent,
  type CeleryEvent,
  type CeleryEventOf,
  type CeleryEventType,
  type CustomEvent,
  type TaskEvent,
  type WorkerEvent,
} from './events/celery-event.ts'
export type { PurgeOptions } from './control/purge-queue.ts'
export { reportPurge } from './history/report-purge.ts'
export { ClusterState, hasEnded, isAlive, type SeenTask, type SeenWorker } from './events/cluster-state.ts'
export type { EventHandlers, EventReceiver, EventReceiverOptions } from './events/event-receiver.ts'
export type { UserControlCommand, WorkerInfo } from './worker/plain/app/task-app.ts'
export type { TaskContext, TaskRequest } from './worker/plain/app/task-context.ts'
export { describeDurableCall, type DurableCallDescription } from './durable/describe-call.ts'
export type { DurableContext, StepOptions, Stored } from './durable/durable-context.ts'
export { emitEvent } from './durable/events.ts'
