import { expect, it } from 'vitest'
import { ChurnMap } from '../src/churn-map.ts'

it.each([1, 3_000])('keeps %i entries in their order while thousands of others pass through', (size) => {
  const map = new ChurnMap()
  const total = 10_000
  for (let key = 0; key < total; key++) {
    map.set(key, `value ${key}`)
    map.delete(key - size)
  }
  const kept = Array.from({ length: size }, (_, index) => `value ${total - size + index}`)
  expect(map.values()).toEqual(kept)
  expect(map.size).toBe(size)
  expect(map.get(total - size)).toBe(kept[0])
  expect(map.get(total - size - 1)).toBeUndefined()
})
