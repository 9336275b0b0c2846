/** Operators that are written as `wait`, `run`, `command` or `http` in place of `algo_name`. */
import type { JsonObject, JsonValue } from '@celeriac/core'
import { isObject, objectIn, withKey } from './json.ts'

export const flowKinds = [
  'duration',
  'time',
  'file',
  'sql',
  'answer',
  'approval',
  'run',
  'command',
  'http',
] as const
export type FlowKind = (typeof flowKinds)[number]

export const flowKeys = ['wait', 'run', 'command', 'http'] as const

/** The field that tells one kind of wait from another. It stays in the document while it is empty. */
const waitFields = {
  approval: 'approval',
  file: 'file',
  sql: 'sql',
  answer: 'http',
  time: 'until',
  duration: 'for',
} as const
type WaitKind = keyof typeof waitFields

export const isWait = (kind: FlowKind | null): kind is WaitKind => kind !== null && kind in waitFields

/** The scheduler handles these itself, so they have no executor, pool or log. */
export const needsNoWorker = (kind: FlowKind | null): boolean =>
  kind === 'duration' || kind === 'time' || kind === 'approval' || kind === 'run'

export function flowKindOf(details: JsonObject): FlowKind | null {
  const key = flowKeys.find((each) => details[each] != null)
  if (key !== 'wait') return key ?? null
  if (details['wait'] === 'approval') return 'approval'
  const wait = objectIn(details['wait'])
  return flowKinds.find((kind) => isWait(kind) && Object.hasOwn(wait, waitFields[kind])) ?? 'duration'
}

/** The keys from the operator's details to the mapping that its form edits. */
export const flowPath = (kind: FlowKind): readonly string[] =>
  kind === 'approval' ? ['wait', 'approval'] : [isWait(kind) ? 'wait' : kind]

/** The one field that a short form gives: `wait: 10m` is `wait: { for: 10m }`, and `run: a` is `run: { dag: a }`. */
const shortFields: Partial<Readonly<Record<FlowKind, string>>> = { duration: 'for', run: 'dag' }

const writtenFields = (kind: FlowKind, details: JsonObject): JsonValue | undefined =>
  flowPath(kind).reduce<JsonValue | undefined>((value, key) => objectIn(value)[key], details)

/** The fields of the form. */
export function flowFieldsOf(kind: FlowKind, details: JsonObject): JsonObject {
  const [written, short] = [writtenFields(kind, details), shortFields[kind]]
  return short === undefined || isObject(written) ? objectIn(written) : { [short]: written ?? '' }
}

/** Sets one field, or removes it if the value is undefined. A short form stays short. */
export function withFlowField(
  kind: FlowKind,
  details: JsonObject,
  name: string,
  given: JsonValue | undefined,
): JsonObject {
  const key = isWait(kind) ? 'wait' : kind
  if (name === shortFields[kind] && !isObject(details[key])) return withKey(details, key, given ?? '')
  const value = given === undefined && isWait(kind) && name === waitFields[kind] ? '' : given
  const fields = withKey(flowFieldsOf(kind, details), name, value)
  return withKey(details, key, kind === 'approval' ? withKey(objectIn(details[key]), kind, fields) : fields)
}

/** The details of a new operator. */
export function newFlowDetails(kind: FlowKind): JsonObject {
  if (kind === 'duration') return { wait: '10m' }
  if (!isWait(kind)) return { [kind]: {} }
  return { wait: { [waitFields[kind]]: kind === 'approval' ? {} : '' } }
}
