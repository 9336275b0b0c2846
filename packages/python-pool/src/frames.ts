import { AppError } from '@celeriac/core'
import { z } from 'zod'

/**
 * The runner protocol, version 1: what the Python parent and its children say, and what they are told.
 * A parent has one connection. A child has control, stdout and stderr; the last two carry raw bytes after their hello.
 */
export const maxFrameBytes = 1_048_576
/** A result may hold the lists of a `for_each`. */
export const maxResultFrameBytes = 16 * maxFrameBytes
/** A hello is a few hundred bytes; nobody unauthenticated gets to fill a larger buffer. */
export const maxHelloBytes = 8_192

const v = z.literal(1)
const pid = z.number().int().min(2)

const anyHello = z.looseObject({ v, type: z.literal('hello'), token: z.string(), pid })
const helloSchema = z.discriminatedUnion('role', [
  anyHello.extend({
    role: z.literal('parent'),
    versions: z.record(z.string(), z.string().nullable()).default({}),
    unconfined: z.string().nullish(),
  }),
  anyHello.extend({ role: z.enum(['control', 'stdout', 'stderr']), child_id: z.string().min(1).max(64) }),
])
export type HelloFrame = z.output<typeof helloSchema>
export type ChildRole = 'control' | 'stdout' | 'stderr'

const exitedSchema = z.looseObject({
  v,
  type: z.literal('exited'),
  child_id: z.string(),
  pid,
  exit_code: z.number().int().nullable(),
  signal: z.string().nullable(),
})
export type ExitedFrame = z.output<typeof exitedSchema>

export const errorSchema = z.looseObject({
  code: z.string(),
  exc_type: z.string().default('Exception'),
  exc_module: z.string().nullish(),
  message: z.string().default(''),
  traceback: z.string().nullish(),
  retryable: z.boolean().optional(),
  details: z.json().optional(),
})
export type ErrorOfChild = z.output<typeof errorSchema>

const readySchema = z.looseObject({ v, type: z.literal('ready'), held_bytes: z.number().optional() })
const progressSchema = z.looseObject({
  v,
  type: z.literal('progress'),
  delivery_id: z.string(),
  current: z.number().nonnegative(),
  total: z.number().nonnegative(),
  message: z.string().nullish(),
})
/** Changes what counts towards the memory limit of the running task. */
const memorySchema = z.looseObject({
  v,
  type: z.literal('memory'),
  delivery_id: z.string(),
  /** A process outside the child's tree works for the task, and held this much before. */
  host: z.object({ pid, held_bytes: z.number() }).optional(),
  is_lifted: z.boolean().optional(),
})
export type MemoryFrame = z.output<typeof memorySchema>
/** The process ends after this: it has loaded a user's code, used a GPU or left other processes behind. */
const isLast = z.boolean().optional()
const anyResult = z.looseObject({
  v,
  type: z.literal('result'),
  delivery_id: z.string(),
  is_last: isLast,
  spans: z.array(z.unknown()).optional(),
})
const resultSchema = z.discriminatedUnion('status', [
  // Whoever asked checks the result, because that of an operator and a prediction look different.
  anyResult.extend({ status: z.literal('SUCCESS'), result: z.unknown() }),
  anyResult.extend({
    status: z.literal('FAILURE'),
    error: errorSchema,
    had_processes: z.boolean().optional(),
    needs_own_process: z.boolean().optional(),
  }),
])
const childFrameSchema = z.union([resultSchema, readySchema, progressSchema, memorySchema])
export type ChildFrame = z.output<typeof childFrameSchema>
export type ProgressFrame = z.output<typeof progressSchema>
export type ResultFrame = z.output<typeof resultSchema>

export const parseHello = (frame: unknown): HelloFrame => parseFrame(helloSchema, frame)
export const parseExited = (frame: unknown): ExitedFrame => parseFrame(exitedSchema, frame)
export const parseChildFrame = (frame: unknown): ChildFrame => parseFrame(childFrameSchema, frame)

/** Throws EXECUTOR_PROTOCOL naming what does not fit. */
function parseFrame<S extends z.ZodType>(schema: S, frame: unknown): z.output<S> {
  const parsed = schema.safeParse(frame)
  if (parsed.success) return parsed.data
  throw new AppError('EXECUTOR_PROTOCOL', 'a frame does not match its schema', {
    details: {
      problems: parsed.error.issues
        .slice(0, 5)
        .map((issue) => `${issue.path.join('.') || 'frame'}: ${issue.message}`),
    },
  })
}

/** What a child is told to do; `delivery_id` comes back in everything it says about it. */
export type RequestFrame =
  | {
      readonly type: 'run'
      readonly delivery_id: string
      readonly task: object
      readonly soft_time_limit_s: number | null
      readonly host?: object | undefined
      readonly memory_limit_bytes: number | null
      /** The cores that the other running attempts of the pool occupy. */
      readonly taken_cores?: number
    }
  | {
      readonly type: 'predict'
      readonly delivery_id: string
      readonly model_uri: string
      readonly rows: readonly unknown[]
      readonly columns: readonly string[] | null
      readonly explain?: true
    }
  | {
      readonly type: 'load'
      readonly delivery_id: string
      readonly model_uri: string
      /** Other models use the process, so one with a user's code fails with `needs_own_process`. */
      readonly is_shared?: boolean
      /** Models that leave the process first. */
      readonly unload: readonly string[]
      /** Rows to score once it is there, in batches of one, two and three. */
      readonly warm_up: readonly unknown[]
    }
  | { readonly type: 'unload'; readonly delivery_id: string; readonly unload: readonly string[] }

/** The line by which a child says on stdout and stderr that all output of a delivery was written. */
export const sentinelPrefix = '\0celeriac-end '
