import {
  decodeExact,
  encodeExact,
  isOrdered,
  type JsonObject,
  type JsonValue,
  type ValueForm,
} from '@celeriac/core'
import { isEqual, isObject } from './json.ts'

/** A difference between two documents as data: what travels between a page and its worker in place of the whole. */
export interface DataChange {
  readonly path: readonly string[]
  /** The new value; absent: the key is gone. */
  readonly value?: JsonValue
  readonly form?: ValueForm | undefined
  /** The order of the keys of the mapping at `path`, where it is not that of adding them. */
  readonly order?: readonly string[]
  /** The new key takes the place of this one, wherever the receiver has it: page and worker may order keys differently. */
  readonly replaces?: string
}

/** Parts that are the same object cost nothing. Lists and ordered mappings are sent as a whole. */
export function changesBetween(before: JsonObject, after: JsonObject): readonly DataChange[] {
  const changes: DataChange[] = []
  compare(before, after, [], changes)
  return changes
}

function compare(
  before: JsonObject,
  after: JsonObject,
  path: readonly string[],
  changes: DataChange[],
): void {
  if (before === after) return
  const names = Object.keys(after)
  const oldNames = Object.keys(before)
  const kept = oldNames.filter((name) => Object.hasOwn(after, name))
  const added = names.filter((name) => !Object.hasOwn(before, name))
  const others = oldNames.filter((name, at) => name !== names[at])
  const isRenamed = names.length === oldNames.length && others.length === 1
  const [replaces] = isRenamed ? others : []
  for (const name of oldNames) if (!Object.hasOwn(after, name)) changes.push({ path: [...path, name] })
  for (const name of names) {
    const [old, value] = [Object.hasOwn(before, name) ? before[name] : undefined, after[name]]
    if (value === undefined || old === value) continue
    if (isObject(old) && isObject(value) && !isOrdered(old) && !isOrdered(value))
      compare(old, value, [...path, name], changes)
    else if (old === undefined && replaces !== undefined)
      changes.push({ path: [...path, name], ...encodeExact(value), replaces })
    else if (!isEqual(old, value)) changes.push({ path: [...path, name], ...encodeExact(value) })
  }
  const usual = [...kept, ...added]
  if (!isRenamed && names.some((name, at) => name !== usual[at])) changes.push({ path, order: names })
}

/** Each mapping is copied once, however many of its keys change. */
export function applyChanges(data: JsonObject, changes: readonly DataChange[], depth = 0): JsonObject {
  const copy: Record<string, JsonValue> = { ...data }
  const inner = new Map<string, DataChange[]>()
  let order: readonly string[] | undefined
  for (const change of changes) {
    const name = change.path[depth]
    if (name === undefined) order = change.order
    else if (depth === change.path.length - 1 && change.order === undefined) {
      if (change.value === undefined) delete copy[name]
      else copy[name] = decodeExact({ value: change.value, form: change.form })
      if (change.replaces !== undefined)
        order = Object.keys(data).map((key) => (key === change.replaces ? name : key))
    } else {
      const known = inner.get(name)
      if (known === undefined) inner.set(name, [change])
      else known.push(change)
    }
  }
  for (const [name, own] of inner) {
    const old = copy[name]
    if (isObject(old)) copy[name] = applyChanges(old, own, depth + 1)
  }
  if (changes.length === 0) return data
  return order === undefined ? copy : inOrder(copy, order)
}

const inOrder = (object: JsonObject, order: readonly string[]): JsonObject => {
  const listed = order.filter((name) => Object.hasOwn(object, name))
  const known = new Set(order)
  const others = Object.keys(object).filter((name) => !known.has(name))
  return Object.fromEntries([...listed, ...others].map((name) => [name, object[name] ?? null]))
}
