import { readIdentity, type TaskCall } from '@celeriac/celery'
import { retryOfHeader } from '@celeriac/contracts/task-messages'
import type { Instant } from '@celeriac/core'
import { z } from 'zod'
import { parseJsonHeader } from '../json-header.ts'

/** Calls that releases up to 0.6.0 sent hold their time here. Programs may set it too, so it takes precedence. */
export const sentHeader = 'celeriac_debounce_sent'

/** Holds a {@link CallNote} as JSON. */
export const noteHeader = 'celeriac_limits'

/** Times are by the store's clock unless they say otherwise. */
const noteSchema = z.object({
  /** A copy of the message under another id, such as a retry from the history, is a new call and ignores the note. */
  id: z.string(),
  /** How often it has waited at the broker for the store. */
  waits: z.int().nonnegative(),
  /** When a worker first saw it, and when it was made. Only unique and debounced calls have a position. */
  position: z.object({ arrivedAt: z.number(), order: z.number(), isUnordered: z.boolean() }).nullable(),
  /** When a worker first saw it, by that worker's clock. It is set only if the store was unreachable then. */
  seenAt: z.number().optional(),
  missed: z.number().nullable(),
  /** A copy of a stored call, such as its retry, takes that call's place in the store. */
  entry: z.object({ id: z.string().regex(/^[\w-]{1,64}$/), generation: z.int32().nonnegative() }).optional(),
  /** The unique or debounced key that it has arrived under. */
  key: z
    .string()
    .regex(/^[\w:-]{1,64}$/)
    .optional(),
  /** The holder of its unique key has made it. */
  isFollowUp: z.boolean().optional(),
  /** The debounced calls that it is merged with, and when its wait is over. */
  burst: z.object({ id: z.string().regex(/^[\w-]{1,64}$/), dueAt: z.number() }).optional(),
})

/** The keys that another process has found, by their paths in the task's options. */
export type FoundKeys = Readonly<Record<string, string | readonly string[]>>

/** The note holds the state of a limited call. It is stored with the call, and travels with its retries. */
export type CallNote = z.output<typeof noteSchema> & {
  /** Only in the store: the call holds its key for a retry, which should have come by this time of the worker's clock. */
  readonly awayUntil?: Instant | undefined
  /** Only in the store: it holds its key for its replacement. With `hasResult`, the result backend will show the end. */
  readonly replaced?: {
    readonly startedAt: number
    readonly hasResult: boolean
    readonly queues?: readonly string[]
  }
  /** Only in the store, because they may be secret. */
  readonly found?: FoundKeys | undefined
  /** Only in the store: its name in the `AckLog`. */
  readonly token?: string | undefined
  /** Only in the store: it has kept its place while it waits for a newer worker, since this time. */
  readonly unfitSince?: Instant
  /** Only in the store: it waits for a marker to pass through its queue. */
  readonly probe?: { readonly token: string; readonly checks: number } | undefined
}

/** A task that replaces another has its id, but is a new call. */
const identify = ({ id, replacedTaskNesting }: TaskCall): string => `${id}/${replacedTaskNesting}`

export function readNote(call: TaskCall): CallNote {
  const id = identify(call)
  const note = parseJsonHeader(noteSchema, call.headers[noteHeader])
  // Without its note the call is treated as new, which can repeat work but loses none.
  return note?.id === id ? note : { id, waits: 0, position: null, missed: null }
}

export interface CallTimes {
  /** When the call was made, by its caller's clock; null if the caller did not say. */
  readonly madeAt: number | null
  /** When it was made or became due. */
  readonly sentAt: number | null
  /** Names the process whose clock gave the time, if that orders the call for certain among the others from there. */
  readonly origin: string | null
  /** It is the retry of a failed call, with the time of that call. */
  readonly isResent: boolean
}

export const noTimes: CallTimes = { madeAt: null, sentAt: null, origin: null, isResent: false }

export function readTimes(call: TaskCall): CallTimes {
  const { time, isDeferred } = readIdentity(call)
  const text = call.headers[sentHeader]
  const given = typeof text === 'string' ? Number.parseFloat(text) : Number.NaN
  const isResent = retryOfHeader in call.headers
  const madeAt = Number.isFinite(given) && !isResent ? given : time
  if (madeAt === null) return noTimes
  return {
    madeAt,
    sentAt: call.eta === null ? madeAt : Math.max(madeAt, Date.parse(call.eta)),
    origin: madeAt === time && !isDeferred && !isResent && call.retries === 0 ? call.origin : null,
    isResent,
  }
}
