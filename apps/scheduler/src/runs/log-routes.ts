import { readLogPage, readLogTail, type ArtifactLayout } from '@celeriac/artifacts'
import { logPageSchema, logsQuerySchema, type LogPageView } from '@celeriac/contracts'
import { AppError, engineExecutor, isFinalTaskState, type OperatorTask, type Store } from '@celeriac/core'
import { isoOf } from '@celeriac/runtime'
import type { z } from 'zod'
import { defineRoute, ok, type Route } from '../http/route.ts'
import type { Caller } from '../http/caller.ts'
import { findOperatorTask, maySeeSensitive } from './operator-task.ts'
import { operatorParams } from '../http/path-params.ts'

export interface LogDeps {
  readonly store: Store
  readonly artifacts: ArtifactLayout
}

export const logRoutes: readonly Route<LogDeps>[] = [
  defineRoute('GET /api/v1/runs/{id}/operators/{operator}/logs', {
    operationId: 'getLogs',
    reads: 'run',
    summary:
      'Log lines of an attempt from a byte offset; to follow the log, repeat the request with `next_offset`.',
    access: 'viewer',
    params: operatorParams,
    query: logsQuerySchema,
    answers: { 200: { description: 'A page of lines', schema: logPageSchema } },
    errors: ['NOT_FOUND_RUN', 'NOT_FOUND_OPERATOR', 'NOT_FOUND_OUTPUT'],
    handle: ({ params, query, caller }, deps) => ok(readLogs(params, query, caller, deps)),
  }),
]

const hiddenLog = 'Only admins can read the log of a sensitive operator.'

const isBetweenAttempts = ({ state }: OperatorTask): boolean => state === 'retry_wait' || state === 'waiting'

/** Throws NOT_FOUND_RUN, NOT_FOUND_OPERATOR, NOT_FOUND_OUTPUT. */
export async function readLogs(
  params: { readonly id: string; readonly operator: string },
  query: z.output<typeof logsQuerySchema>,
  caller: Caller | null,
  deps: LogDeps,
): Promise<LogPageView> {
  // The state is read before the file: a worker writes its last line before it reports the end, so that an end seen
  // here means that the file is whole.
  const { operator, task } = await findOperatorTask(params, deps)
  const attempt = query.attempt ?? task.attempt
  if (attempt > task.attempt)
    throw new AppError('NOT_FOUND_OUTPUT', 'the operator task has no such attempt', {
      details: { run_id: params.id, operator_id: operator.id, attempt, last_attempt: task.attempt },
    })
  const hasEnded = attempt < task.attempt || isFinalTaskState(task.state) || isBetweenAttempts(task)
  // The engine writes no log, and a `for_each` has one only if a worker collects its tables.
  const isOfEngine =
    operator.forEach === undefined ? operator.executor === engineExecutor : task.worker === null
  if (attempt === 0 || isOfEngine)
    return { attempt, lines: [], next_offset: query.offset, complete: isFinalTaskState(task.state) }
  // A line says why, so that clients that follow the log of a whole run go on.
  if (task.sensitivity !== undefined && !maySeeSensitive(caller)) {
    const line = { at: isoOf(task.readyAt ?? 0), stream: 'stderr', text: hiddenLog } as const
    const start = query.before === undefined ? {} : { first_offset: 0 }
    return { attempt, lines: query.offset === 0 ? [line] : [], ...start, next_offset: 1, complete: hasEnded }
  }
  const uri = deps.artifacts.logUri({ runId: params.id, operatorId: operator.id, attempt })
  const owner =
    attempt === task.attempt
      ? task
      : (await deps.store.listAttempts(params.id)).find(
          (earlier) => earlier.ordinal === task.ordinal && earlier.attempt === attempt,
        )
  const wanted = { maxLines: query.limit, attemptId: owner?.attemptId ?? undefined }
  const { before } = query
  const tail =
    before === undefined
      ? null
      : await readLogTail(uri, { before: before === 'end' ? null : before, ...wanted })
  const page = tail ?? (await readLogPage(uri, { offset: query.offset, ...wanted }))
  return {
    attempt,
    lines: page.lines.map(({ at, stream, text }) => ({ at: isoOf(at), stream, text })),
    ...(tail === null ? {} : { first_offset: tail.firstOffset }),
    next_offset: page.nextOffset,
    complete: hasEnded && page.eof,
    ...(hasEnded && page.isMissing === true ? { missing: true } : {}),
  }
}
