import { AppError } from '@celeriac/core'
import { z } from 'zod'
import { defined } from '../protocol/defined.ts'
import type { TaskObject, TaskValue } from '../protocol/task-value.ts'
import { decodeJson, encodeJson } from '../serializers/json.ts'
import type { ExceptionInfo, ResultTuple, TaskMeta } from './task-meta.ts'

/**
 * Task metas and saved groups are written as Celery's redis and rpc backends write them: JSON with kombu's tagged values.
 * Fields that Celery leaves out are left out here.
 */

const tuple: z.ZodType<ResultTuple> = z.lazy(() =>
  z.tuple([
    z.union([
      z.tuple([z.string(), tuple.nullable()]),
      // Old versions of Celery wrote the id alone.
      z.string().transform((id): [string, null] => [id, null]),
    ]),
    z.array(tuple).nullable(),
  ]),
)

const isoText = z.union([z.string(), z.date().transform((date) => date.toISOString())])

const metaSchema = z.looseObject({
  task_id: z.string().min(1),
  status: z.string().min(1),
  result: z.unknown().optional(),
  traceback: z.unknown().optional(),
  children: z.array(tuple).nullish(),
  date_done: isoText.nullish(),
  group_id: z.string().nullish(),
  parent_id: z.string().nullish(),
  name: z.string().nullish(),
  args: z.custom<TaskValue>().optional(),
  kwargs: z.custom<TaskObject>().optional(),
  worker: z.string().nullish(),
  retries: z.number().nullish(),
  queue: z.string().nullish(),
  stamped_headers: z.array(z.string()).nullish(),
})

const groupSchema = z.looseObject({ result: tuple })

const exceptionSchema = z.looseObject({
  exc_type: z.string().min(1),
  exc_message: z.unknown().optional(),
  exc_module: z.string().nullish(),
})

/** A task must not fail because of a value that it has computed, and `NaN` is such a value. */
const asPython = { nonFinite: 'write' } as const

/** @internal */
export function encodeMeta(meta: TaskMeta): string {
  const { task_id, status, result, traceback, children, date_done, stamps, ...more } = meta
  const wire: Record<string, TaskValue> = { status, result, traceback, children, date_done }
  for (const [name, value] of Object.entries(more)) {
    // Celery writes the group and the parent only where there is one.
    if (value === undefined || (value === null && (name === 'group_id' || name === 'parent_id'))) continue
    wire[name] = value as TaskValue
  }
  return encodeJson({ ...wire, ...stamps, task_id }, asPython)
}

/** Celery 5.2 writes UTC without an offset, which JavaScript would read as local time. */
const addUtcOffset = (time: string): string => (/T[\d:.]+$/.test(time) ? `${time}+00:00` : time)

/** @throws AppError BROKER_MESSAGE_MALFORMED @internal */
export function decodeMeta(text: string): TaskMeta {
  const wire = parseStored(metaSchema, text, 'a task meta')
  const { group_id, parent_id, name, args, kwargs, worker, retries, queue } = wire
  const stampNames = wire.stamped_headers ?? []
  return {
    task_id: wire.task_id,
    status: wire.status,
    result: (wire.result ?? null) as TaskValue,
    traceback: textOrNull(wire.traceback),
    children: wire.children ?? [],
    date_done: wire.date_done == null ? null : addUtcOffset(wire.date_done),
    ...defined({ group_id, parent_id, name, args, kwargs, worker, retries, queue }),
    ...(typeof wire['celeriac_call'] === 'string' && { celeriac_call: wire['celeriac_call'] }),
    ...(typeof wire['eta'] === 'string' && { eta: wire['eta'] }),
    ...(wire['sensitive'] === true && { sensitive: true }),
    ...(stampNames.length > 0 && {
      stamped_headers: stampNames,
      stamps: Object.fromEntries(stampNames.map((name) => [name, (wire[name] ?? null) as TaskValue])),
    }),
  }
}

export const encodeGroup = (result: ResultTuple): string => encodeJson({ result })

/** @throws AppError BROKER_MESSAGE_MALFORMED */
export const decodeGroup = (text: string): ResultTuple =>
  parseStored(groupSchema, text, 'a group result').result

const tupleList = z.array(tuple)

/** Validates a decoded list of results. @throws AppError BROKER_MESSAGE_MALFORMED */
export const parseResultTuples = (value: unknown): readonly ResultTuple[] =>
  validate(tupleList, value, 'a list of results')

/** Reads the error in the result of a failed, retried or revoked task, whatever a worker wrote there. @internal */
export function exceptionOf(meta: Pick<TaskMeta, 'status' | 'result'>): ExceptionInfo {
  const parsed = exceptionSchema.safeParse(meta.result)
  if (!parsed.success) return { exc_type: meta.status, exc_message: [meta.result], exc_module: null }
  const { exc_type, exc_message, exc_module } = parsed.data
  return {
    exc_type,
    exc_message: Array.isArray(exc_message)
      ? (exc_message as readonly TaskValue[])
      : [(exc_message ?? '') as TaskValue],
    exc_module: exc_module ?? null,
  }
}

/** A traceback is text; what is none (a tuple of an old version) is shown as JSON. */
const textOrNull = (value: unknown): string | null =>
  value === null || value === undefined ? null : typeof value === 'string' ? value : JSON.stringify(value)

/** @throws AppError BROKER_MESSAGE_MALFORMED */
export function parseStored<T>(schema: z.ZodType<T>, text: string, what: string): T {
  return validate(schema, decodeJson(text), what)
}

function validate<T>(schema: z.ZodType<T>, value: unknown, what: string): T {
  const parsed = schema.safeParse(value)
  if (parsed.success) return parsed.data
  throw new AppError('BROKER_MESSAGE_MALFORMED', `${what} does not match its schema`, {
    details: { problems: parsed.error.issues.map(({ path, message }) => `${path.join('.')}: ${message}`) },
  })
}
