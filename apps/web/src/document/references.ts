/** `${{ operators.ID.NAME }}` in the texts of an operator. */
import type { JsonObject, JsonValue } from '@celeriac/core'
import { braces, parseReference } from '@celeriac/dag'
import { flowKeys } from './flow-operators.ts'
import { isList, isObject, withKey } from './json.ts'

const templateKeys = ['params', 'args', 'kwargs', 'for_each', ...flowKeys]

/** The `ID.NAME` of each reference. */
export function listReferences(details: JsonObject): readonly string[] {
  const names: string[] = []
  mapTemplates(details, (text) => {
    for (const piece of text.includes('${{') ? text.split(braces) : []) {
      const reference = parseReference(piece)
      if (reference?.scope === 'operators') names.push(reference.name)
    }
    return text
  })
  return names
}

/** Changes every text that can hold a reference. Unchanged parts keep their identity. */
export function mapTemplates(details: JsonObject, change: (text: string) => string): JsonObject {
  const mapKeys = (mapping: JsonObject, keys: readonly string[]): JsonObject =>
    keys.reduce((all, key) => {
      const value = all[key]
      return value === undefined ? all : withKey(all, key, map(value))
    }, mapping)
  const map = (value: JsonValue): JsonValue => {
    if (typeof value === 'string') return change(value)
    if (!isList(value)) return isObject(value) ? mapKeys(value, Object.keys(value)) : value
    const items = value.map(map)
    return items.every((item, at) => item === value[at]) ? value : items
  }
  return mapKeys(details, templateKeys)
}
