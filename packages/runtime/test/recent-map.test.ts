import { expect, test } from 'vitest'
import { RecentMap } from '../src/recent-map.ts'

test('the entry that was set longest ago makes way, also after deletions and renewals', () => {
  const recent = new RecentMap<string, true>(3)
  const after = (keys: string): string => {
    for (const key of keys) recent.set(key, true)
    return [...recent.keys()].join('')
  }
  expect(after('abcde')).toBe('cde')
  expect(after('cf')).toBe('ecf')
  recent.delete('e')
  expect(after('g')).toBe('cfg')
  expect(after('h')).toBe('fgh')
  recent.clear()
  expect(after('ijklm')).toBe('klm')
})
