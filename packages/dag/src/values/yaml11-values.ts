import type { JsonValue } from '@celeriac/core'

const booleans: Readonly<Record<string, boolean>> = { yes: true, on: true, no: false, off: false }
const groupedNumber = /^[-+]?\d{1,3}(_\d{3})+(\.\d+)?$|^[-+]?\d+(_\d+)+$/

/**
 * What a text of YAML 1.1 means where one of these JSON types is expected: `yes`, `no`, `on`, `off`, and `1_000`. In YAML
 * 1.2 they are texts, so where a text is expected as well they stay as they are.
 */
export function yaml11Value(value: JsonValue, expected: readonly string[]): JsonValue {
  if (typeof value !== 'string' || expected.includes('string')) return value
  const word = value.toLowerCase()
  if (expected.includes('boolean') && Object.hasOwn(booleans, word)) return booleans[word] ?? value
  const isNumber = expected.includes('integer') || expected.includes('number')
  return isNumber && groupedNumber.test(value) ? Number(value.replaceAll('_', '')) : value
}
