import type { DueTimes, Instant } from '@celeriac/core'
import { z } from 'zod'

/** When the workers call a task by themselves, without arguments. */
export type TaskSchedule =
  | {
      /** Five fields, or six with the second first, or a name such as `@daily`. */
      readonly cron: string
      /** An IANA name, such as `Europe/Berlin`. @default `UTC` */
      readonly timezone?: string
      readonly every?: never
    }
  | {
      /** Seconds, at least 1. Due times are multiples of it in Unix time, so `3600` means every full hour. */
      readonly every: number
      readonly cron?: never
      readonly timezone?: never
    }

/** An entry of a Python application's `beat_schedule`. A task can have several. @internal */
export interface ScheduleEntry {
  /** It may hold arguments, so it is never shown. */
  readonly name: string
  readonly task: string
  readonly text: string
  readonly times: DueTimes
  readonly publish: (id: string, dueAt: Instant) => Promise<unknown>
}

const expected = 'write either { cron, timezone } or { every: seconds }'
const tenYearsS = 3_650 * 86_400

/** Only a worker reads the expression and the zone, so that callers need not load the parser. */
export const taskScheduleSchema = z
  .strictObject(
    {
      cron: z.string().max(200).optional(),
      timezone: z.string().max(64).optional(),
      every: z.number().min(1, 'an interval must be at least one second').max(tenYearsS).optional(),
    },
    { error: ({ code }) => (code === 'invalid_type' ? expected : undefined) },
  )
  .refine(
    ({ cron, timezone, every }) =>
      every === undefined ? cron !== undefined : (cron ?? timezone) === undefined,
    expected,
  )

/** Workers also compare this text to tell whether a deploy has changed the schedule. */
export const describeSchedule = ({ cron, timezone = 'UTC', every }: TaskSchedule): string =>
  cron === undefined ? `every ${every}s` : `${cron.trim().replaceAll(/\s+/g, ' ')} ${timezone}`
