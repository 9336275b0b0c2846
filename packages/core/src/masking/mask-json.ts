import type { JsonValue } from '../encoding/json.ts'

/** Applies `mask` to every string and key. Numbers are never changed. */
export function maskJson<T extends JsonValue>(value: T, mask: (text: string) => string): T {
  if (typeof value === 'string') return mask(value) as T
  if (typeof value !== 'object' || value === null) return value
  if (Array.isArray(value)) return value.map((item: JsonValue) => maskJson(item, mask)) as JsonValue as T
  return Object.fromEntries(
    Object.entries(value).map(([key, item]) => [mask(key), maskJson(item, mask)]),
  ) as T
}
