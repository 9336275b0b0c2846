/** Converts between task states and the rows that django-celery-results' `DatabaseBackend` writes. */
import {
  decodeJson,
  defined,
  encodeJson,
  parseResultTuples,
  pythonRepr,
  readyStates,
  type ResultTuple,
  type TaskMeta,
  type TaskValue,
} from '@celeriac/celery'
import { AppError, type DjangoResultRow, type DjangoResultVersion } from '@celeriac/core'
import type { StoredResult } from '../result-backend.ts'

const encode = (value: TaskValue): string => encodeJson(value, { nonFinite: 'write' })

/** PostgreSQL text cannot hold NUL. JSON escapes it, so only the plain columns need this. */
const toStorableText = (text: unknown): string | null =>
  typeof text === 'string' ? text.replaceAll('\0', '\uFFFD') : null

export function encodeResultRow({ meta, request }: Omit<StoredResult, 'replyTo'>): DjangoResultRow {
  const call = request?.call
  return {
    taskId: meta.task_id,
    status: meta.status,
    result: encode(meta.result),
    traceback: toStorableText(meta.traceback),
    meta: encode({ children: meta.children, ...defined({ celeriac_call: meta.celeriac_call }) }),
    dateDone: meta.date_done,
    hasStarted: meta.status === 'STARTED',
    taskName: toStorableText(call?.task ?? meta.name),
    worker: toStorableText(request?.worker ?? meta.worker),
    ...(call !== undefined && {
      // Django stores the display texts, which a caller can replace to keep arguments private.
      taskArgs: encode(call.argsrepr ?? pythonRepr(call.args, { isTuple: true })),
      taskKwargs: encode(call.kwargsrepr ?? pythonRepr(call.kwargs)),
      periodicTaskName: toStorableText(call.headers['periodic_task_name']),
    }),
  }
}

/** @throws AppError BROKER_CONTENT_REFUSED, BROKER_MESSAGE_MALFORMED */
export function decodeResultRow(row: DjangoResultVersion): TaskMeta {
  const subject = `the result of task ${row.taskId}`
  const meta = decodeColumn(row.meta, row.contentType, subject) as {
    readonly children?: TaskValue
    readonly celeriac_call?: TaskValue
  } | null
  return {
    task_id: row.taskId,
    status: row.status,
    result: decodeColumn(row.result, row.contentType, subject),
    traceback: row.traceback,
    children: parseResultTuples(meta?.children ?? []),
    // Django sets the column at every write.
    date_done: readyStates.has(row.status) ? row.dateDone : null,
    ...defined({ name: row.taskName, worker: row.worker }),
    ...(typeof meta?.celeriac_call === 'string' && { celeriac_call: meta.celeriac_call }),
  }
}

/** @throws AppError BROKER_CONTENT_REFUSED, BROKER_MESSAGE_MALFORMED */
export function decodeGroupRow(
  groupId: string,
  row: Pick<DjangoResultVersion, 'contentType' | 'result'>,
): ResultTuple | null {
  const result = decodeColumn(row.result, row.contentType, `the group ${groupId}`)
  return result === null ? null : (parseResultTuples([result])[0] ?? null)
}

/** Only JSON is read. Django ignores the content type of a row, so with another serializer it could not read ours. */
function decodeColumn(text: string | null, contentType: string, subject: string): TaskValue {
  if (text === null || text === '') return null
  if (contentType === 'application/json') return decodeJson(text)
  const format = contentType === 'application/x-python-serialize' ? 'pickled' : `stored as ${contentType}`
  throw new AppError(
    'BROKER_CONTENT_REFUSED',
    `${subject} is ${format}, and Celeriac reads only JSON from Django's tables: set CELERY_RESULT_SERIALIZER = "json"`,
    { details: { content_type: contentType } },
  )
}
