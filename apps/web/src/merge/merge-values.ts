import { createOrdered, isOrdered, orderedEntries, type JsonObject, type JsonValue } from '@celeriac/core'
import { dependencyKeys } from '@celeriac/dag'
import {
  isEqual,
  isList,
  isObject,
  isReordered,
  listIn,
  objectIn,
  printJson,
  textIn,
} from '../document/json.ts'
import { mapThree, mergeLines, type Side, type Three } from './merge-lines.ts'

export interface Conflict {
  /** Stays the same while other conflicts are decided. */
  readonly id: string
  readonly kind: 'value' | 'lines' | 'deleted' | 'port' | 'layout'
  readonly place: string
  /** The line in the base, or the input port, counted from 1. */
  readonly number?: number
  /** Null if that side has deleted it. */
  readonly mine: string | null
  readonly theirs: string | null
}

/** Records a conflict, and returns the side that wins it. */
export type Choose = (conflict: Conflict) => Side

type Value = JsonValue | undefined
type Path = readonly string[]

const printValue = (value: Value): string | null =>
  value === undefined ? null : (textIn(value) ?? printJson(value))

const isBelow = (path: Path, section: string, depth: number): boolean =>
  path.length === depth + 2 && path[0] === 'dag' && path[1] === section
const isTopKey = (path: Path, key: string): boolean => [key, `dag.${key}`].includes(path.join('.'))

/** The order of other lists, such as a command's arguments, has a meaning, so they change as a whole. */
const isSet = (path: Path): boolean =>
  isTopKey(path, 'tags') ||
  isTopKey(path, 'operator_list') ||
  isBelow(path, 'operator_rels', 1) ||
  (isBelow(path, 'operator_details', 2) && dependencyKeys.some((key) => key === path[3]))

const isLayout = (path: Path): boolean => isBelow(path, 'operator_details', 2) && path[3] === 'coordinate'

const locate = (path: Path) => ({
  id: JSON.stringify(path),
  place: (path[0] === 'dag' && path[1] === 'operator_details' ? path.slice(2) : path).join(' › '),
})

/** Undefined stands for a key that is absent. */
function mergeValues(values: Three<Value>, path: Path, choose: Choose): Value {
  const { base, mine, theirs } = values
  if (isEqual(base, theirs) || isEqual(mine, theirs)) return mine
  if (isEqual(base, mine)) return theirs
  // Arranging the canvas moves every operator, so all positions share one choice.
  if (isLayout(path)) return values[choose({ id: 'layout', kind: 'layout', place: '', mine: '', theirs: '' })]
  const areLists = [base, mine, theirs].every((value) => value == null || isList(value))
  if (areLists && isSet(path)) return mergeSets(mapThree(values, listIn))
  // The editor removes these mappings together with their last entry.
  if ([base, mine, theirs].every((value) => value == null || isObject(value))) {
    const mappings = mapThree(values, objectIn)
    if (isTopKey(path, 'params.sticky_notes')) return mergeMappings(separateNotes(mappings), path, choose)
    if (['params', 'parameters', 'operator_rels'].includes(path.at(-1) ?? ''))
      return mergeMappings(mappings, path, choose)
  }
  // Two new operators with one id have nothing else in common.
  const hasAncestor = isObject(base) || (base == null && !isBelow(path, 'operator_details', 1))
  if (hasAncestor && isObject(mine) && isObject(theirs))
    return mergeMappings(mapThree(values, objectIn), path, choose)
  const { id, place } = locate(path)
  if (
    typeof base === 'string' &&
    typeof mine === 'string' &&
    typeof theirs === 'string' &&
    base.includes('\n')
  )
    return mergeLines({ base, mine, theirs }, (stretch, at) => {
      const shown = mapThree(stretch, (lines) => (lines.length === 0 ? null : lines.join('\n')))
      return stretch[
        choose({ ...shown, id: `${id} ${at}+${stretch.base.length}`, kind: 'lines', place, number: at + 1 })
      ]
    })
  return values[choose({ ...mapThree(values, printValue), id, kind: 'value', place })]
}

export function mergeMappings(mappings: Three<JsonObject>, path: Path, choose: Choose): JsonObject {
  const { base, mine, theirs } = mappings
  const order = isReordered(base, theirs) ? [theirs, mine] : [mine, theirs]
  const keys = new Set(order.flatMap((each) => orderedEntries(each).map(([key]) => key)))
  const entries = [...keys].flatMap((key): [string, JsonValue][] => {
    const parts = mapThree(mappings, (each) => (Object.hasOwn(each, key) ? each[key] : undefined))
    const value = mergeValues(parts, [...path, key], choose)
    return value === undefined ? [] : [[key, value]]
  })
  return isOrdered(mine) ? createOrdered(entries) : Object.fromEntries(entries)
}

const has = (list: readonly JsonValue[], item: JsonValue): boolean => list.some((each) => isEqual(each, item))

const mergeSets = ({ base, mine, theirs }: Three<readonly JsonValue[]>): JsonValue => [
  ...mine.filter((item) => has(theirs, item) || !has(base, item)),
  ...theirs.filter((item) => !has(mine, item) && !has(base, item)),
]

/** If both sides have added a note with the same id, the draft's gets another one. */
function separateNotes({ base, mine, theirs }: Three<JsonObject>): Three<JsonObject> {
  const own = Object.entries(mine).map(([id, note]) => {
    let free = id
    if (!Object.hasOwn(base, id) && Object.hasOwn(theirs, id) && !isEqual(note, theirs[id]))
      while ([base, mine, theirs].some((notes) => Object.hasOwn(notes, free))) free += '_2'
    return [free, note] as const
  })
  return { base, mine: Object.fromEntries(own), theirs }
}
