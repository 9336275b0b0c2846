import { parseDateShift, shiftDate } from '../time/date-shift.ts'
import type { JsonObject, JsonValue } from '../encoding/json.ts'
import type { RunOrigin } from './run-origin.ts'
import { partOf, type ValueForm } from '../encoding/value-form.ts'

export const parameterTypes = ['string', 'integer', 'number', 'boolean', 'date', 'datetime', 'list'] as const
export type ParameterType = (typeof parameterTypes)[number]

/** A parameter that a document declares, and that each run gives a value. */
export interface Parameter {
  readonly name: string
  readonly type: ParameterType
  readonly description?: string
  readonly default?: JsonValue
  readonly defaultForm?: ValueForm
  /** The time of the run that stands in for a default. */
  readonly defaultFrom?: keyof RunTimes
  /** It has no default and the document refers to it, so no run can do without a value. */
  readonly isRequired: boolean
  /** The allowed values, or for a list the allowed items. */
  readonly enum?: readonly JsonValue[]
  readonly enumForm?: ValueForm
  readonly minimum?: number
  readonly maximum?: number
}

/**
 * The times that a run stands for, under the names that documents, messages and the HTTP interface use. Instants are
 * ISO 8601 in UTC, and dates are those of the schedule's time zone.
 */
export const runTimeTypes = {
  due_at: 'datetime',
  due_date: 'date',
  interval_start: 'datetime',
  interval_end: 'datetime',
  interval_date: 'date',
} as const satisfies Record<string, ParameterType>
export type RunTimes = Readonly<Record<keyof typeof runTimeTypes, string>>

/** What a run was given. It is fixed when the run is created, so retries and reruns see the same. */
export type RunContext = RunTimes & {
  readonly parameters: JsonObject
  /** The form of `parameters`. */
  readonly form?: ValueForm
  /** The ids of the data sets that the values of `parameters` name. */
  readonly dataset_ids?: readonly DatasetBinding[]
}

/** The id that a parameter of an operator gets in place of a data set's name. */
export type DatasetBinding = { readonly operator: string; readonly param: string; readonly id: number }

/** `parameters.NAME`, `run.NAME`, `operators.ID.KEY`, `item` or `item.NAME` in a document. */
export interface Reference {
  readonly scope: 'parameters' | 'run' | 'operators' | 'item'
  /** All that follows the scope, such as `due_date.year`. It is empty for a whole item. */
  readonly name: string
  /** Present in the scope `operators`: the ordinal of that operator, and the name of its value. */
  readonly from?: number
  readonly key?: string
  /** Present for a part of a date, such as `year` or `minus_3d.year`. The name ends with it. */
  readonly part?: string
}

export const referenceName = ({ scope, name }: Reference): string =>
  name === '' ? scope : `${scope}.${name}`

/** Whether the value is known only while the run is under way. */
export const isLateReference = ({ scope }: Reference): boolean => scope === 'operators' || scope === 'item'

/** Where each part stands in the ISO 8601 text of a date or a time. So the parts of a time are in UTC. */
const partRanges = {
  year: [0, 4],
  month: [5, 7],
  day: [8, 10],
  compact: [0, 10],
  hour: [11, 13],
  minute: [14, 16],
} as const

const timeParts = Object.keys(partRanges)
const dateParts = timeParts.filter((part) => part !== 'hour' && part !== 'minute')

/** The parts that a value of this type has, such as the `year` of `run.due_date.year`. */
export const partsOfType = (type: ParameterType): readonly string[] =>
  type === 'datetime' ? timeParts : type === 'date' ? dateParts : []

/** Returns undefined if the run has no such value. */
export function referredValue(
  { scope, name, part }: Reference,
  {
    id,
    context,
    trigger,
    isBackfill,
    isDraft,
    isDryRun,
  }: RunOrigin & { readonly id: string; readonly context?: RunContext },
): JsonValue | undefined {
  if (isLateReference({ scope, name })) return undefined
  if (scope === 'run' && name === 'id') return id
  if (scope === 'run' && name === 'trigger') return trigger ?? 'hand'
  if (scope === 'run' && name === 'is_backfill') return isBackfill === true || trigger === 'backfill'
  if (scope === 'run' && name === 'is_draft') return isDraft === true
  if (scope === 'run' && name === 'is_dry_run') return isDryRun === true
  const values: JsonObject | undefined = scope === 'run' ? context : context?.parameters
  const whole = part === undefined ? name : name.slice(0, -part.length - 1)
  const value = values !== undefined && Object.hasOwn(values, whole) ? values[whole] : undefined
  return pickPart(value, part)
}

function pickPart(value: JsonValue | undefined, part: string | undefined): JsonValue | undefined {
  if (part === undefined) return value
  if (typeof value !== 'string') return undefined
  const shift = parseDateShift(part)
  if (shift !== null) return pickPart(shiftDate(value, shift), shift.part)
  if (!Object.hasOwn(partRanges, part)) return undefined
  return value.slice(...partRanges[part as keyof typeof partRanges]).replaceAll('-', '')
}

export const referredForm = (
  { scope, name }: Reference,
  { context }: { readonly context?: RunContext },
): ValueForm => (scope === 'parameters' ? partOf(context?.form, name) : null)
