import { AppError } from '../errors/app-error.ts'
import { isMapping, type JsonObject, type JsonValue } from '../encoding/json.ts'
import type { DagPlan, PlanOperator } from '../plans/plan.ts'
import { referenceName } from '../runs/run-context.ts'
import type { OperatorTask, TaskItem, TaskResult } from '../runs/run.ts'
import { placeholdersOf, placementFault, type Placeholder } from './template.ts'
import { exactItems, listForm, partOf, type Exact } from '../encoding/value-form.ts'

/** The values of one operator, as JSON. They travel in its result message, which may have 256 KiB. */
export const maxValuesBytes = 200_000

/** The lists that a `for_each` repeats over have this much room of their own: 400 bytes for each of `maxItems`. */
export const maxItemListsBytes = 8_000_000

/** The names of the operator's values that are the whole list of a `for_each`. */
export function findItemLists({ operators }: DagPlan, { ordinal, downstream }: PlanOperator): string[] {
  // An operator with a condition may follow only its guard.
  const readers = downstream.flatMap((next) =>
    operators[next]?.condition ? operators[next].downstream : next,
  )
  const names = readers
    .flatMap((reader) => operators[reader]?.forEach?.templates ?? [])
    .flatMap((template) => (template.path.length === 1 ? placeholdersOf(template) : []))
    .flatMap(({ from, key = '' }) => (from === ordinal ? key : []))
  return [...new Set(names)]
}

/**
 * A returned value is kept whole up to this many characters of JSON, because it is held in memory while its run goes on
 * and is shown with the run. A larger one belongs into a store of the task's own.
 */
export const maxReturnedCharacters = 16_384

const grouped = (count: number): string => String(count).replace(/\B(?=(\d{3})+$)/g, ',')

/** Writes a size exactly, in the largest unit that divides it. */
export function showBytes(bytes: number): string {
  const units = ['bytes', 'KiB', 'MiB', 'GiB']
  const power = units.findLastIndex((_, each) => each === 0 || (bytes > 0 && bytes % 1_024 ** each === 0))
  return `${grouped(bytes / 1_024 ** power)} ${units[power]}`
}

export const metricsOf = (result: TaskResult | null): TaskResult['metrics'] =>
  result?.hiddenMetrics ?? result?.metrics ?? {}

/**
 * What `operators.ID.NAME` can read. A plain task offers what it returned as `result`, and each key if that is a
 * mapping. Otherwise a value takes precedence over a metric of the same name.
 */
export function valuesOf(result: TaskResult): JsonObject {
  const { values, returned } = result
  const metrics = metricsOf(result)
  if (returned === undefined || returned.isCutOff) return { ...metrics, ...values }
  return { ...metrics, result: returned.value, ...(isMapping(returned.value) && returned.value), ...values }
}

/** What becomes of the gaps in a list of a `for_each`. A gap that is not dropped is null. */
export type GapRule = 'kept' | 'dropped' | 'kept_unless_hidden'

/** Code may pair a list with another by position, so it keeps the gaps. Other systems would take a null for an argument. */
export function gapRuleOf({ algoName, connectionParams, wait }: PlanOperator): GapRule {
  if (/^algo_(local|dc)_python$/.test(algoName)) return 'kept_unless_hidden'
  const passesOn = (connectionParams ?? wait) !== undefined || algoName === 'algo_local_values'
  return passesOn ? 'dropped' : 'kept_unless_hidden'
}

/** The places in the list `name` of the items that were skipped, failed or gave no such value. */
export function listGaps({ result, wait }: OperatorTask, name: string): readonly number[] {
  if (result?.gaps !== undefined) return Object.hasOwn(result.gaps, name) ? (result.gaps[name] ?? []) : []
  // Release 0.3 recorded no gaps.
  const list = wait?.items === undefined ? undefined : result?.values?.[name]
  return Array.isArray(list) ? list.flatMap((value, index) => (value === null ? index : [])) : []
}

/** Applies the rule to the value `name` of the task. */
export function applyGapRule(found: Exact, task: OperatorTask, name: string, rule: GapRule): Exact {
  const { value, form } = found
  const isKept = rule === 'kept' || (rule === 'kept_unless_hidden' && task.result?.hidesGaps !== true)
  const gaps = new Set(isKept ? [] : listGaps(task, name))
  if (gaps.size === 0 || !Array.isArray(value)) return found
  const good = exactItems({ value, form }).filter((_, index) => !gaps.has(index))
  return { value: good.map((each) => each.value), form: listForm(good.map((each) => each.form)) }
}

export interface UpstreamSource {
  readonly plan?: DagPlan
  task(ordinal: number): OperatorTask | undefined
}

/** The kind of operator that the reference leads to, if it had nothing to do. Work that was left undone does not count. */
export function findSkip({ from }: Placeholder, source: UpstreamSource): 'for_each' | 'branch' | null {
  if (from === undefined) return null
  const task = source.task(from)
  if (task?.state !== 'skipped') return null
  const { skippedBy, dryRun, reuse } = task.result ?? {}
  if ((skippedBy ?? dryRun) !== undefined || reuse?.kind === 'left_out') return null
  return source.plan?.operators[from]?.forEach === undefined ? 'branch' : 'for_each'
}

/** Looks up an item or a value from upstream. Throws TASK_INVALID_PARAMS if it is missing or unsafe in its place. */
export function lateExact(
  placeholder: Placeholder,
  source: UpstreamSource,
  item: TaskItem | undefined,
  gaps: GapRule = 'kept_unless_hidden',
): Exact {
  const found =
    placeholder.scope === 'item'
      ? itemValue(placeholder, item)
      : upstreamValue(placeholder, source, placeholder.place === 'sql_value' ? 'dropped' : gaps)
  const fault = placementFault(placeholder, found.value)
  if (fault === null) return found
  throw unfit(placeholder, `${fault}; got ${showJson(found.value)}`)
}

export const lateValue = (...given: Parameters<typeof lateExact>): JsonValue => lateExact(...given).value

function itemValue(placeholder: Placeholder, item: TaskItem | undefined): Exact {
  if (item === undefined) throw unfit(placeholder, 'is known only within a for_each')
  if (placeholder.name === '') return item
  const field = ownValue(item, placeholder.name)
  if (field !== undefined) return field
  throw unfit(placeholder, `is missing in item ${item.index}, which is ${showJson(item.value)}`)
}

function upstreamValue(placeholder: Placeholder, source: UpstreamSource, gaps: GapRule): Exact {
  const [task, skip] = [source.task(placeholder.from ?? -1), findSkip(placeholder, source)]
  if (skip === 'for_each') return { value: /^(failed_)?items$/.test(placeholder.key ?? '') ? 0 : [] }
  const otherwise =
    skip === null ? '' : ', or pass the value to a Python operator as an argument with a default'
  if (task?.result == null || (task.state !== 'succeeded' && task.result.hidesGaps !== true))
    throw unfit(
      placeholder,
      `is missing, because that operator's state is ${task?.state ?? 'unknown'}; run this one only after it has succeeded${otherwise}`,
    )
  const values = valuesOf(task.result)
  const value = ownValue({ value: values, form: task.result.values_form }, placeholder.key ?? '')
  if (value !== undefined) return applyGapRule(value, task, placeholder.key ?? '', gaps)
  if (task.result.returned?.isCutOff === true)
    throw unfit(
      placeholder,
      `is missing, because the task returned more than ${grouped(maxReturnedCharacters)} characters of JSON, and such a result is not kept; return less, or a reference to the data`,
    )
  if (placeholder.key === 'table' && task.result.outputs['0']?.type === 'Table')
    throw unfit(
      placeholder,
      'is a table; connect it to a values operator, and refer to the items of that one',
    )
  const names = Object.keys(values).slice(0, 20).join(', ')
  const hint = task.wait?.items === undefined ? '' : `, and keeps at most ${maxValuesBytes} bytes of lists`
  const leftOut = (task.result.warnings ?? []).filter(({ code }) => code === 'value_left_out')
  const name = `"${placeholder.key?.split('.')[0]}"`
  const warning = leftOut.find(({ message }) => message.includes(name)) ?? leftOut[0]
  const reason = warning === undefined ? '' : `, and warned that ${warning.message}`
  throw unfit(placeholder, `is missing; that operator has ${names || 'no values'}${hint}${reason}`)
}

/** A name with dots leads into mappings, unless a value has that very name. */
function ownValue(values: Exact, name: string): Exact | undefined {
  const { value, form } = values
  if (!isMapping(value)) return undefined
  if (Object.hasOwn(value, name)) return { value: value[name] ?? null, form: partOf(form, name) }
  const dot = name.indexOf('.')
  const inner = dot < 0 ? undefined : ownValue(values, name.slice(0, dot))
  return inner && ownValue(inner, name.slice(dot + 1))
}

const unfit = (placeholder: Placeholder, fault: string): AppError =>
  new AppError('TASK_INVALID_PARAMS', `${referenceName(placeholder)} ${fault}`)

/** The start of a value's JSON text, for a message. */
export function showJson(value: JsonValue): string {
  const text = JSON.stringify(value)
  return text.length > 80 ? `${text.slice(0, 79)}…` : text
}
