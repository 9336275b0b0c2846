import type { JsonValue } from '@celeriac/core'
import { isEqual, isObject } from '../json.ts'

/** What becomes of a list: `old` is the position of an item that stays or is changed, null for a new one. */
export interface ItemMatch {
  readonly old: number | null
  readonly value: JsonValue
}

/** Equal items have one key, in whatever order their own keys stand. */
const keyOf = (item: JsonValue | undefined): string =>
  JSON.stringify(item, (_key, value: JsonValue) =>
    isObject(value)
      ? Object.fromEntries(Object.entries(value).toSorted(([a], [b]) => (a < b ? -1 : 1)))
      : value,
  )

/**
 * Finds the items that stay, in order. What lies between them is paired one by one: a changed item keeps its place and
 * what is written around it.
 */
export function matchItems(old: readonly JsonValue[], wanted: readonly JsonValue[]): readonly ItemMatch[] {
  const shorter = Math.min(old.length, wanted.length)
  let head = 0
  while (head < shorter && isEqual(old[head], wanted[head])) head += 1
  let tail = 0
  while (tail < shorter - head && isEqual(old[old.length - 1 - tail], wanted[wanted.length - 1 - tail]))
    tail += 1
  const matches: ItemMatch[] = wanted.slice(0, head).map((value, at) => ({ old: at, value }))
  const oldEnd = old.length - tail
  const places = new Map<string, number[]>()
  for (let at = oldEnd - 1; at >= head; at -= 1) {
    const name = keyOf(old[at])
    const known = places.get(name)
    if (known === undefined) places.set(name, [at])
    else known.push(at)
  }
  let next = head
  let waiting: JsonValue[] = []
  const flush = (end: number): void => {
    for (const value of waiting) {
      matches.push({ old: next < end ? next : null, value })
      if (next < end) next += 1
    }
    waiting = []
  }
  for (const value of wanted.slice(head, wanted.length - tail)) {
    const at = places.get(keyOf(value))
    while (at !== undefined && (at.at(-1) ?? next) < next) at.pop()
    const found = at?.pop()
    if (found === undefined) {
      waiting.push(value)
      continue
    }
    flush(found)
    matches.push({ old: found, value })
    next = found + 1
  }
  flush(oldEnd)
  for (let at = 0; at < tail; at += 1)
    matches.push({ old: oldEnd + at, value: wanted[wanted.length - tail + at] ?? null })
  return matches
}
