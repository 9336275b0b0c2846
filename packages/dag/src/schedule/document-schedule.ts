import { z } from 'zod'
import type { JsonValue } from '@celeriac/core'
import { yaml11Value } from '../values/yaml11-values.ts'
import { eventWhenSchema, scheduleWhenSchema, type ScheduleWhen } from './schedule-spec.ts'
import { findAfterConflict, scheduleDefaults, scheduleSettingsWithDefaults } from './schedule-settings.ts'

/** `schedule` of a DAG document beside its times: `{cron, timezone}`, `{every}` or `{solar}` stand among them. */
// Not `enabled`: a document that pauses its own schedule could never be told from somebody who did.
const { enabled: _, ...documentFields } = scheduleSettingsWithDefaults
const settingsSchema = z.object(documentFields)
export type ScheduleSettingsInput = z.output<typeof settingsSchema>

export interface DocumentSchedule {
  readonly spec: ScheduleWhen
  readonly settings: ScheduleSettingsInput
  /** The schedule is paused when it is created. Later versions leave it as people have set it. */
  readonly startsPaused?: true
  /** Where the list of sources stands in the document, for problems that only the database can show. */
  readonly afterPath?: readonly (string | number)[]
}

const settingNames: ReadonlySet<string> = new Set(Object.keys(documentFields))

/** A setting that would have no effect, as its name and a message. */
function findIdleSetting(
  settings: ScheduleSettingsInput,
): readonly [setting: string, message: string] | null {
  if (settings.overlap_limit_s !== scheduleDefaults.overlap_limit_s)
    return ['overlap_limit_s', 'overlap_limit_s is only for the schedule of a task; give the DAG a timeout']
  if (settings.catch_up_limit !== scheduleDefaults.catch_up_limit && settings.catch_up !== 'all')
    return ['catch_up_limit', 'catch_up_limit needs catch_up: all']
  return null
}

/**
 * `schedule` of a DAG document: a cron expression, or a mapping of its times and settings. Problems come as
 * `[path below schedule, message]`.
 */
export function readDocumentSchedule(
  value: unknown,
): DocumentSchedule | { readonly problems: readonly (readonly [readonly (string | number)[], string])[] } {
  const given = typeof value === 'string' ? { cron: value } : value
  if (typeof given !== 'object' || given === null || Array.isArray(given))
    return { problems: [[[], 'expected a cron expression, or a mapping with cron, every, solar or after']] }
  const pausing = ['paused', 'enabled'].find((key) => key in given)
  if (pausing !== undefined)
    return {
      problems: [
        [
          [],
          `a document cannot set ${pausing}; write start_paused: true, and resume the schedule when it should fire`,
        ],
      ],
    }
  const startsPaused =
    'start_paused' in given && yaml11Value((given.start_paused ?? false) as JsonValue, ['boolean'])
  if (typeof startsPaused !== 'boolean')
    return { problems: [[['start_paused'], 'start_paused must be true or false']] }
  // Its `parameters` are read together with those of the document.
  const entries = Object.entries(given).filter(
    ([key]) => key !== 'parameters' && key !== 'start_paused' && !key.startsWith('x-'),
  )
  const pick = (isSetting: boolean): object =>
    Object.fromEntries(entries.filter(([key]) => settingNames.has(key) === isSetting))
  // Without the union, a problem keeps the place of its source.
  const isEvents = 'after' in given && !['cron', 'every', 'solar'].some((key) => key in given)
  const spec = (isEvents ? eventWhenSchema : scheduleWhenSchema).safeParse(pick(false))
  const settings = settingsSchema.safeParse(pick(true))
  if (spec.success && settings.success) {
    const conflict = findAfterConflict(spec.data, settings.data) ?? findIdleSetting(settings.data)
    return conflict === null
      ? { spec: spec.data, settings: settings.data, ...(startsPaused && { startsPaused }) }
      : { problems: [[[conflict[0]], conflict[1]]] }
  }
  const issues = [...(spec.error?.issues ?? []), ...(settings.error?.issues ?? [])]
  return {
    problems: issues.map(
      (issue) =>
        [issue.path.map((step) => (typeof step === 'number' ? step : String(step))), issue.message] as const,
    ),
  }
}
