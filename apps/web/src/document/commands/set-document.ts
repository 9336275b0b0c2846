import type { JsonObject, JsonValue } from '@celeriac/core'
import { usualSchedule } from '@celeriac/dag'
import type { DagDocument, Point } from '../document.ts'
import { isEqual, isObject, listIn, numberIn, objectIn, withKey } from '../json.ts'
import { withData } from './change-dag.ts'

/** These may stand at the top or below `dag`: they are changed where they are, and new ones come to the top. */
type DocumentKey =
  | 'name'
  | 'frames'
  | 'description'
  | 'owner'
  | 'tags'
  | 'operator_defaults'
  | 'schedule'
  | 'max_active_runs'
  | 'timeout'
  | 'cache'
  | 'pool'
  | 'priority'

export const readKey = ({ data }: DagDocument, key: DocumentKey): JsonValue | undefined =>
  data[key] ?? objectIn(data['dag'])[key] ?? undefined

/** `frames` changes what an operator does while its own text stays the same. */
export const hasSameDefaults = (one: DagDocument, other: DagDocument): boolean =>
  isEqual(readKey(one, 'frames'), readKey(other, 'frames'))

export function setKey(document: DagDocument, key: DocumentKey, value: JsonValue | undefined): DagDocument {
  const { data } = document
  const dag = objectIn(data['dag'])
  const isBelow = (data[key] ?? null) === null && (dag[key] ?? null) !== null
  if (isBelow) return withData(document, withKey(data, 'dag', withKey(dag, key, value)))
  const isNewName = key === 'name' && value !== undefined && !Object.hasOwn(data, key)
  return withData(document, isNewName ? { name: value, ...data } : withKey(data, key, value))
}

/** `parameters` and `notify` are read only at the top. A new one is written above `dag`, where it is seen first. */
export function setSection(
  document: DagDocument,
  key: 'parameters' | 'notify',
  value: JsonValue | undefined,
): DagDocument {
  const { data } = document
  if (value === undefined || Object.hasOwn(data, key)) return withData(document, withKey(data, key, value))
  const entries = Object.entries(data)
  const at = entries.findIndex(([name]) => name === 'dag')
  return withData(
    document,
    Object.fromEntries(entries.toSpliced(at < 0 ? entries.length : at, 0, [key, value])),
  )
}

/** Undefined takes it out. */
export const setName = (document: DagDocument, name: string | undefined): DagDocument =>
  setKey(document, 'name', name)

/** A cron expression or a mapping; undefined: the DAG runs when asked to. */
export const setSchedule = (document: DagDocument, schedule: string | JsonObject | undefined): DagDocument =>
  setKey(document, 'schedule', schedule)

export const setAfter = (document: DagDocument, after: JsonValue | undefined): DagDocument =>
  setScheduleKey(document, 'after', after)

/** A schedule that is written as a text becomes a mapping. */
export function setScheduleKey(
  document: DagDocument,
  key: 'after' | 'start_paused',
  value: JsonValue | undefined,
): DagDocument {
  const written = readKey(document, 'schedule')
  const usual = typeof written === 'string' ? usualSchedule(written, null) : written
  const schedule = withKey(typeof usual === 'string' ? { cron: usual } : objectIn(usual), key, value)
  return setSchedule(
    document,
    Object.keys(schedule).every((each) => each === 'start_paused') ? undefined : schedule,
  )
}

export const setMaxActiveRuns = (document: DagDocument, limit: number | undefined): DagDocument =>
  setKey(document, 'max_active_runs', limit)

/** How the canvas was moved and scaled when the document was last looked at. */
export interface View {
  readonly translate: Point
  readonly scale: number
}

export function viewOf({ data }: DagDocument): View | null {
  const kept = isObject(data['params']) ? data['params'] : objectIn(objectIn(data['dag'])['params'])
  const [x, y] = listIn(kept['translate']).map(numberIn)
  const scale = numberIn(kept['scale'])
  return x == null || y == null || scale === null || scale <= 0 ? null : { translate: { x, y }, scale }
}

export function keepView(document: DagDocument, { translate, scale }: View): DagDocument {
  const { data } = document
  const view = (canvas: JsonValue | undefined): JsonObject => ({
    ...objectIn(canvas),
    translate: [Math.round(translate.x) + 0, Math.round(translate.y) + 0],
    scale: Math.round(scale * 1_000) / 1_000,
  })
  if (isObject(data['params'])) return withData(document, withKey(data, 'params', view(data['params'])))
  const dag = objectIn(data['dag'])
  return withData(document, withKey(data, 'dag', withKey(dag, 'params', view(dag['params']))))
}
