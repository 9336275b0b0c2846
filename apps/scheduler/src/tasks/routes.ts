import type { ArtifactLayout } from '@celeriac/artifacts'
import {
  isEndTaskState,
  taskEventData,
  taskLogPageSchema,
  taskLogsQuerySchema,
  taskOutcomeSchema,
  taskSchema,
  type TaskView,
} from '@celeriac/contracts'
import { AppError, type PlanOperator, type RunRecord } from '@celeriac/core'
import type { AlgorithmCatalog } from '@celeriac/dag'
import {
  readCallLog,
  recordedTaskView,
  revokeCalls,
  type CallDeps,
  plainTaskView,
} from '@celeriac/task-history'
import {
  requestCancel,
  taskEvents,
  runTaskView,
  runView,
  type ChangeRunDeps,
  hasSeenEnd,
  parseEventId,
  runEvents,
  type LiveFeed,
} from '@celeriac/workflows'
import { z } from 'zod'
import { eventStreamAnswer } from '../http/event-stream.ts'
import { defineRoute, ok, type Route } from '../http/route.ts'
import { readLogs } from '../runs/log-routes.ts'
import { maySeeSensitive, isRunId } from '../runs/operator-task.ts'
import { taskParams } from '../http/path-params.ts'
import { runCancelled } from '../runs/change-routes.ts'
import { toReader } from './call-routes.ts'

export interface TaskDeps extends ChangeRunDeps, Pick<CallDeps, 'history' | 'taskBroker' | 'newId'> {
  readonly algorithms: AlgorithmCatalog
  readonly artifacts: ArtifactLayout
  readonly live: Pick<LiveFeed, 'watch'>
  readonly basePath: string
}

export const taskRoutes: readonly Route<TaskDeps>[] = [
  defineRoute('GET /api/v1/tasks/{id}', {
    operationId: 'getTask',
    reads: 'task',
    summary: 'A task: state, progress, and at the end its result or error.',
    description: [
      'Every run is a task, under the same id. A plain task is known here when it has a state in the result backend',
      '`postgres://`, or is in the task history. In the second case, its `value` is masked and shortened display text.',
    ].join('\n'),
    access: 'viewer',
    params: taskParams,
    answers: { 200: { description: 'The task', schema: taskSchema } },
    errors: ['NOT_FOUND_TASK'],
    handle: ({ params }, deps) => ok(readTask(params.id, deps)),
  }),
  defineRoute('GET /api/v1/tasks/{id}/result', {
    operationId: 'getTaskResult',
    reads: 'task',
    summary: "Returns a task's result or error, or 409 if it has not finished.",
    access: 'viewer',
    params: taskParams,
    answers: { 200: { description: 'The outcome of the task', schema: taskOutcomeSchema } },
    errors: ['NOT_FOUND_TASK', 'CONFLICT_TASK_ACTIVE'],
    async handle({ params, caller }, deps) {
      const task = await readTask(params.id, deps, maySeeSensitive(caller))
      const { id, state, run_id, result, error, result_hidden, finished_at } = task
      if (isEndTaskState(state))
        return { status: 200, body: { id, state, run_id, result, error, result_hidden, finished_at } }
      throw new AppError('CONFLICT_TASK_ACTIVE', 'the task has not finished yet', {
        details: { task_id: id, state },
      })
    },
  }),
  defineRoute('GET /api/v1/tasks/{id}/events', {
    operationId: 'watchTask',
    reads: 'task',
    summary: "Streams a task's progress as Server-Sent Events. Runs only; poll for plain tasks.",
    description: [
      'First `task`, the task as `GET /api/v1/tasks/{id}` shows it; then `progress` for what changes: state and progress of',
      'the task, and the stage that changed; last `end`, the task with its result or error. Reconnecting with',
      '`Last-Event-ID`, heartbeats and slow readers: the same as `GET /api/v1/runs/{id}/events`.',
    ].join('\n'),
    access: 'viewer',
    params: taskParams,
    headers: {
      'Last-Event-ID': {
        description: 'Id of the last event received for this task. Any other value is ignored.',
        schema: z.string(),
      },
    },
    answers: {
      200: {
        description: 'The events, until the task has ended',
        contentType: 'text/event-stream',
        events: taskEventData,
      },
      204: { description: 'The client has seen the end of the task already' },
    },
    errors: ['NOT_FOUND_TASK', 'CONFLICT_TASK_PLAIN', 'STREAM_LIMIT', 'BROKER_UNAVAILABLE'],
    async handle({ params: { id }, headers, signal }, deps) {
      if (!isRunId(id)) await refusePlain(id, deps)
      const { store, live, clock, logger } = deps
      const lastEventId = parseEventId(headers['last-event-id']?.toString())
      // Before the run is read, so that no change falls between.
      const inbox = live.watch(id, signal)
      const record = await store.findRunOutline(id)
      if (record === null) return refusePlain(id, deps)
      if (hasSeenEnd(record, lastEventId)) return { status: 204 }
      const events = runEvents(
        { inbox, record, view: runView(record, []), lastEventId },
        { findRun: (runId) => store.findRunOutline(runId), clock, logger },
      )
      const told = taskEvents(record, await runTaskView(record, deps), events, {
        readTask: () => readTask(id, deps),
      })
      return eventStreamAnswer(told)
    },
  }),
  defineRoute('GET /api/v1/tasks/{id}/logs', {
    operationId: 'getTaskLogs',
    reads: 'task',
    summary:
      'Log lines of one stage of a task from a byte offset; to follow the log, repeat the request with `next_offset`.',
    description:
      'For a plain task in the task history, these are the latest records that it has logged. They need the editor role. Offsets then count records, and `stage` is empty.',
    access: 'viewer',
    params: taskParams,
    query: taskLogsQuerySchema,
    answers: { 200: { description: 'A page of lines', schema: taskLogPageSchema } },
    errors: ['NOT_FOUND_TASK', 'CONFLICT_TASK_PLAIN', 'NOT_FOUND_OPERATOR', 'NOT_FOUND_OUTPUT'],
    examples: {
      TaskLogPage: {
        attempt: 1,
        lines: [{ at: '2026-11-21T02:50:01.040Z', stream: 'stdout', text: 'auc = 0.998300' }],
        next_offset: 71,
        complete: true,
        stage: 'train',
      },
    },
    async handle({ params: { id }, query: { stage, ...query }, caller }, deps) {
      const run = isRunId(id) ? await deps.store.findRunOutline(id) : null
      if (run === null) {
        const [call] = (await deps.history?.findCalls([id])) ?? []
        if (call === undefined)
          return refusePlain(id, deps, 'the task history has no record of this plain task, and so no log')
        return { status: 200, body: { ...readCallLog(call, query, toReader(caller)), stage: '' } }
      }
      const operator = stage ?? mainStageOf(run, deps)
      const page = await readLogs({ id, operator }, query, caller, deps).catch((error: unknown) =>
        unknownRun(error, id, deps),
      )
      return { status: 200, body: { ...page, stage: operator } }
    },
  }),
  defineRoute('POST /api/v1/tasks/{id}/cancel', {
    operationId: 'cancelTask',
    summary: 'Cancels a task: stops its running stages and starts no new ones. Safe to repeat.',
    description: 'A plain task must be in the task history. It is revoked, but not stopped if it is running.',
    access: 'editor',
    ownership: 'run',
    audit: { ...runCancelled, target: ({ id }) => id },
    params: taskParams,
    answers: {
      202: { description: "Accepted; the task's current state", schema: taskSchema, location: 'The task' },
    },
    errors: [
      'NOT_FOUND_TASK',
      'CONFLICT_TASK_PLAIN',
      'CONFLICT_TASK_FINISHED',
      'CONFLICT_RUN_FINISHED',
      'BROKER_UNAVAILABLE',
    ],
    async handle({ params: { id } }, deps) {
      await cancelTask(id, deps)
      const body = await readTask(id, deps)
      return { status: 202, headers: { location: `/api/v1/tasks/${id}` }, body }
    },
  }),
]

/** Throws NOT_FOUND_TASK. */
export async function readTask(id: string, deps: TaskDeps, isAdmin = false): Promise<TaskView> {
  const run = isRunId(id) ? await deps.store.findRunOutline(id) : null
  if (run !== null) return runTaskView(run, deps)
  return readPlainTask(id, deps, isAdmin)
}

/** The result backend has the real value and the progress. The history also knows of ends that were never stored there. */
async function readPlainTask(id: string, { store, history }: TaskDeps, isAdmin = false): Promise<TaskView> {
  const [[row], calls = []] = await Promise.all([store.findTaskResults([id]), history?.findCalls([id])])
  const stored =
    row && plainTaskView({ ...row, isHiddenInHistory: calls[0]?.args === '(...)', maySeeSensitive: isAdmin })
  if (stored !== undefined && isEndTaskState(stored.state)) return stored
  const [recorded] = calls.map(recordedTaskView)
  const task = recorded !== undefined && isEndTaskState(recorded.state) ? recorded : (stored ?? recorded)
  if (task === undefined) throw taskNotFound(id)
  return task
}

async function cancelTask(id: string, deps: TaskDeps): Promise<void> {
  const run = isRunId(id) ? await deps.store.findRunOutline(id) : null
  if (run !== null) return requestCancel(id, deps)
  if (!(await deps.history?.findCalls([id]))?.length) return refusePlain(id, deps)
  const { items } = await revokeCalls({ ids: [id], terminate: false, dry_run: false }, deps)
  if (items[0]?.outcome === 'revoked') return
  throw new AppError('CONFLICT_TASK_FINISHED', 'the task has already finished', { details: { task_id: id } })
}

const taskNotFound = (id: string): AppError =>
  new AppError('NOT_FOUND_TASK', 'there is no such task', { details: { task_id: id } })

async function refusePlain(
  id: string,
  deps: TaskDeps,
  message = 'the task is a plain task, not a run: only its worker can handle this request',
): Promise<never> {
  const { state } = await readPlainTask(id, deps)
  throw new AppError('CONFLICT_TASK_PLAIN', message, { details: { task_id: id, state } })
}

async function unknownRun(error: unknown, id: string, deps: TaskDeps): Promise<never> {
  if (error instanceof AppError && error.code === 'NOT_FOUND_RUN') return refusePlain(id, deps)
  throw error
}

/** The stage that a task is about: the one that trains, else the last one. */
function mainStageOf({ plan }: RunRecord, { algorithms }: TaskDeps): string {
  const isTrainer = ({ algoName }: PlanOperator): boolean => algorithms.get(algoName)?.category === 'train'
  return (plan.operators.find(isTrainer) ?? plan.operators.at(-1))?.id ?? ''
}
