import type { JsonObject, JsonValue } from '@celeriac/core'
import { hasMeaningfulOrder, isObject, isScalar } from './json.ts'

const numberPattern = /(?<![^\s,:[])[-+]?\.?\d[\w.+-]*/g

/** Whether the server's plain JSON has all that the text says. It has no 1.0, no long integer and no order of keys. */
export const isFullyKnown = (text: string, data: JsonObject): boolean =>
  !text.includes('!!') &&
  (text.match(numberPattern) ?? []).every(
    (word) => Number.isNaN(Number(word)) || String(Number(word)) === word,
  ) &&
  !dependsOnOrder(data, 0, '')

function dependsOnOrder(value: JsonValue, depth: number, key: string): boolean {
  if (isScalar(value)) return false
  const parts = Object.entries(value as JsonObject)
  if (isObject(value) && parts.length > 1 && hasMeaningfulOrder(depth, key)) return true
  return parts.some(([name, part]) => dependsOnOrder(part, depth + 1, name))
}
