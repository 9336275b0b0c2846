import { z } from 'zod'
import { isTaskObject } from './task-body.ts'

/**
 * A task that is sent back to its queue says in this header how often it has been delivered, because a classic queue does
 * not count.
 */
export const returnsHeader = 'celeriac_returns'

/** Counts how often a worker replaced the message with a copy to keep a quorum queue from dropping it. */
export const rescuesHeader = 'x-celeriac-rescues'

/** Counts the redeliveries of a classic queue that may have been crashes. */
export const crashesHeader = 'celeriac_crashes'

export const signatureHeader = 'celeriac-signature'

const name = z.string().min(1).max(255)
const text = z.string().nullish()
const seconds = z.number().nullable()
const count = z.number().int().nonnegative()

/** A time without a zone is UTC, in which Celery writes unless it is told otherwise. */
const moment = z
  .string()
  .transform(withZone)
  .refine((value) => !Number.isNaN(Date.parse(value)), 'not an ISO 8601 time')
  .nullish()

function withZone(value: string): string {
  const iso = value.replace(' ', 'T')
  return /T.*(?:Z|[+-]\d{2}:?\d{2}(?::?\d{2})?)$/i.test(iso) ? iso : `${iso}+00:00`
}

export const taskHeadersSchema = z.looseObject({
  task: name,
  id: name,
  root_id: text,
  parent_id: text,
  group: text,
  group_index: count.nullish(),
  retries: count.nullish(),
  eta: moment,
  expires: moment,
  timelimit: z.tuple([seconds, seconds]).nullish(),
  shadow: text,
  origin: text,
  argsrepr: text,
  kwargsrepr: text,
  ignore_result: z.boolean().nullish(),
  replaced_task_nesting: count.nullish(),
  stamped_headers: z.array(z.string()).nullish(),
  stamps: z.record(z.string(), z.unknown()).nullish(),
})

export type TaskHeaders = z.output<typeof taskHeadersSchema>

type WireHeaders = Readonly<Record<string, unknown>>

/** These headers belong to the protocol or to our workers. All others belong to the user. */
export const protocolHeaders: ReadonlySet<string> = new Set([
  ...Object.keys(taskHeadersSchema.shape),
  'lang',
  'compression',
  'meth',
  returnsHeader,
  rescuesHeader,
  crashesHeader,
  signatureHeader,
])

/**
 * Gives the checked headers, or null when they are not those of a task. The schema would return nearly all headers
 * unchanged. Recognising those by hand costs a tenth as much, and the schema has the last word on all others.
 */
export function readHeaders(headers: WireHeaders): TaskHeaders | null {
  if (arePlainHeaders(headers) || arePlainTimedHeaders(headers)) return headers
  return taskHeadersSchema.safeParse(headers).data ?? null
}

export const arePlainHeaders = (headers: WireHeaders): headers is TaskHeaders =>
  isAbsent(headers['eta']) && isAbsent(headers['expires']) && arePlainApartFromTimes(headers)

const arePlainTimedHeaders = (headers: WireHeaders): headers is TaskHeaders =>
  isUtc(headers['eta']) && isUtc(headers['expires']) && arePlainApartFromTimes(headers)

const utcPattern =
  /^\d{4}-(?:0[1-9]|1[0-2])-(?:0[1-9]|[12]\d|3[01])T(?:[01]\d|2[0-3]):[0-5]\d:[0-5]\d(?:\.\d+)?(?:Z|\+00:00)$/
const isUtc = (value: unknown): boolean =>
  isAbsent(value) || (typeof value === 'string' && utcPattern.test(value))

const arePlainApartFromTimes = (headers: WireHeaders): boolean =>
  isName(headers['task']) &&
  isName(headers['id']) &&
  isAbsentOr(headers['root_id'], 'string') &&
  isAbsentOr(headers['parent_id'], 'string') &&
  isAbsentOr(headers['group'], 'string') &&
  isCount(headers['group_index']) &&
  isCount(headers['retries']) &&
  isTimeLimit(headers['timelimit']) &&
  isAbsentOr(headers['shadow'], 'string') &&
  isAbsentOr(headers['origin'], 'string') &&
  isAbsentOr(headers['argsrepr'], 'string') &&
  isAbsentOr(headers['kwargsrepr'], 'string') &&
  isAbsentOr(headers['ignore_result'], 'boolean') &&
  isCount(headers['replaced_task_nesting']) &&
  isAbsent(headers['stamped_headers']) &&
  (isAbsent(headers['stamps']) || isTaskObject(headers['stamps']))

const isAbsent = (value: unknown): value is null | undefined => value === null || value === undefined

const isAbsentOr = (value: unknown, type: 'string' | 'boolean'): boolean =>
  isAbsent(value) || typeof value === type

const isName = (value: unknown): boolean =>
  typeof value === 'string' && value.length > 0 && value.length <= 255

const isCount = (value: unknown): boolean =>
  isAbsent(value) || (typeof value === 'number' && Number.isSafeInteger(value) && value >= 0)

const isTimeLimit = (value: unknown): boolean =>
  isAbsent(value) ||
  (Array.isArray(value) && value.length === 2 && isSeconds(value[0]) && isSeconds(value[1]))

const isSeconds = (value: unknown): boolean => value === null || Number.isFinite(value)
