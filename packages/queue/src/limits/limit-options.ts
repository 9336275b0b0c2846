import { isRedisUrl } from '@celeriac/broker'
import type { TaskLimitStore } from '@celeriac/core'
import { z } from 'zod'
import { tasksPerSecond } from '../worker/plain/waiting/rate-limit.ts'

/** Calls with equal keys share a limit. A list combines several values. */
export type LimitKey = string | number | bigint | readonly (string | number | bigint | boolean | null)[]

/** Limits that hold across all workers. `key` gets the same arguments as the handler. Times are seconds. */
export interface TaskLimitOptions<Args = never> {
  /** Calls with one key run once and share the result. */
  readonly unique?: {
    /** @default all arguments */
    readonly key?: (args: Args) => LimitKey
    /** The key is held this long from the first call, and at least until that call ends. A failure frees it. */
    readonly for: number
  } | null
  /** Only the last call of a burst with one key runs. The others get its result. */
  readonly debounce?: {
    /** @default all arguments */
    readonly key?: (args: Args) => LimitKey
    /** A burst ends after this long without a call. */
    readonly wait: number
    /** A burst also ends this long after its first call. @default a steady stream never ends its burst */
    readonly maxWait?: number
    /** Calls join a burst that still waits behind a run of its key, instead of forming one of their own. @default false */
    readonly coalesce?: boolean
  } | null
  /** At most `max` calls with one key run at a time. A call waits for every limit of a list. */
  readonly concurrency?: ConcurrencyLimit<Args> | readonly ConcurrencyLimit<Args>[] | null
  /** Calls with one key start evenly spaced. A call waits for every limit of a list. */
  readonly rate?: RateLimit<Args> | readonly RateLimit<Args>[] | null
}

interface RateLimit<Args> extends SharedLimit<Args> {
  /** `10/s`, `100/m`, `5/h`, or a number per second. A function should give all calls of a key the same value. */
  readonly limit: string | number | ((args: Args) => string | number)
}

interface ConcurrencyLimit<Args> extends SharedLimit<Args> {
  /** A function should give all calls of a key the same value. */
  readonly max: number | ((args: Args) => number)
  /** Calls with one key run in the order of their queue, also after a retry or a crash. Needs `max: 1` and Redis as the broker. */
  readonly ordered?: boolean
}

interface SharedLimit<Args> {
  /** @default one key for all calls */
  readonly key?: (args: Args) => LimitKey
  /** Tasks that give the same name share the limit. @default the limit belongs to this task alone */
  readonly name?: string
}

export interface LimitStoreOptions {
  /**
   * Holds the state of task limits: a Redis URL, `postgres://…`, or `memory://` for a single process.
   * @default the server of the result backend, or else of a Redis broker
   */
  readonly limitStore?: string | TaskLimitStore
  /** The limits that a killed worker held are freed after this many seconds. @default 60 */
  readonly limitLease?: number
}

export const isPostgresUrl = (url: string): boolean => /^postgres(?:ql)?:\/\//.test(url)

const yearS = 366 * 86_400
const key = z.custom((value) => typeof value === 'function', 'a function is expected').optional()
const period = z.number().positive().max(yearS)
const name = z.string().min(1).optional()

export function isRate(limit: string | number): boolean {
  try {
    return (tasksPerSecond(limit) ?? 0) >= 1 / yearS
  } catch {
    return false
  }
}

const limit = z
  .union([z.string(), z.number()])
  .refine(isRate, 'a rate above zero is expected, written as 10/s, 100/m or 5/h')

/** Checks a value against the schema for its form. A union would report the problems of every form, without their paths. */
const byForm = (choose: (value: unknown) => z.ZodType): z.ZodType =>
  z.unknown().superRefine((value, context) => {
    for (const issue of choose(value).safeParse(value).error?.issues ?? []) context.addIssue({ ...issue })
  })
const orFunction = (schema: z.ZodType): z.ZodType =>
  byForm((value) => (typeof value === 'function' ? key : schema))
const orList = (schema: z.ZodType): z.ZodType =>
  byForm((value) => (Array.isArray(value) ? z.array(schema) : schema))

export const taskLimitSchemas = {
  unique: z.strictObject({ key, for: z.number().min(0).max(yearS) }).nullish(),
  debounce: z
    .strictObject({ key, wait: period, maxWait: period.optional(), coalesce: z.boolean().optional() })
    .nullish(),
  concurrency: orList(
    z.strictObject({ key, name, max: orFunction(z.int32().positive()), ordered: z.boolean().optional() }),
  ).nullish(),
  rate: orList(z.strictObject({ key, name, limit: orFunction(limit) })).nullish(),
}

const isLimitStore = (value: unknown): boolean =>
  typeof value === 'string'
    ? isRedisUrl(value) || isPostgresUrl(value) || value === 'memory://'
    : typeof value === 'object' && value !== null && 'acquireLease' in value

export const limitStoreSchemas = {
  limitStore: z.custom(isLimitStore, 'a URL is expected: redis://, postgres:// or memory://').optional(),
  limitLease: z.number().min(1).max(86_400).optional(),
}
