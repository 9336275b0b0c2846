import { isRedisUrl } from '@celeriac/broker'
import type { TaskLimitStore } from '@celeriac/core'
import { z } from 'zod'
import { tasksPerSecond } from '../worker/plain/rate-limit.ts'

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
  } | null
  /** At most `max` calls with one key run at a time. */
  readonly concurrency?: (SharedLimit<Args> & ConcurrencyOptions) | null
  /** Calls with one key start evenly spaced. `limit` is `10/s`, `100/m`, `5/h`, or a number per second. */
  readonly rate?: (SharedLimit<Args> & { readonly limit: string | number }) | null
}

interface ConcurrencyOptions {
  readonly max: number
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
  /** The limits that a killed worker held are freed after this many seconds. @default 30 */
  readonly limitLease?: number
}

export const isPostgresUrl = (url: string): boolean => /^postgres(?:ql)?:\/\//.test(url)

const yearS = 366 * 86_400
const key = z.custom((value) => typeof value === 'function', 'a function is expected').optional()
const period = z.number().positive().max(yearS)
const name = z.string().min(1).optional()

function isRate(limit: string | number): boolean {
  try {
    return (tasksPerSecond(limit) ?? 0) >= 1 / yearS
  } catch {
    return false
  }
}

const limit = z
  .union([z.string(), z.number()])
  .refine(isRate, 'a rate above zero is expected, written as 10/s, 100/m or 5/h')

export const taskLimitSchemas = {
  unique: z.strictObject({ key, for: z.number().min(0).max(yearS) }).nullish(),
  debounce: z.strictObject({ key, wait: period, maxWait: period.optional() }).nullish(),
  concurrency: z
    .strictObject({ key, name, max: z.int32().positive(), ordered: z.boolean().optional() })
    .nullish(),
  rate: z.strictObject({ key, name, limit }).nullish(),
}

const isLimitStore = (value: unknown): boolean =>
  typeof value === 'string'
    ? isRedisUrl(value) || isPostgresUrl(value) || value === 'memory://'
    : typeof value === 'object' && value !== null && 'acquireLease' in value

export const limitStoreSchemas = {
  limitStore: z.custom(isLimitStore, 'a URL is expected: redis://, postgres:// or memory://').optional(),
  limitLease: z.number().min(1).max(86_400).optional(),
}
