import { describe, expect, test } from 'vitest'
import { assignTiers, selectTiers } from '../../scripts/test/selection.mjs'
import { root } from '../support/processes.ts'

const own = 'test/runner/selection.test.ts'
const files = [
  { path: own, part: 'unit', tier: 'quick' },
  { path: 'a/test/runs.slow.ts', part: 'slow', tier: 'full' },
  { path: 'b/test/runs.slow.ts', part: 'slow', tier: 'full' },
]
const select = (names, tiers) => selectTiers(assignTiers(root, files, names), tiers)

describe('the tiers of tests', () => {
  test('a file is named by the end of its path', () => {
    expect(select({ ci: ['b/test/runs.slow.ts'] }, ['quick', 'ci'])).toEqual([
      { path: own, part: 'unit' },
      { path: 'b/test/runs.slow.ts', part: 'slow' },
    ])
  })

  test('a named test leaves the tier of its file, and every run of all tiers has the whole file', () => {
    const names = { ci: ['selection.test.ts > the tiers'] }
    expect(select(names, ['quick'])).toEqual([{ path: own, part: 'unit', except: ['the tiers'] }])
    expect(select(names, ['ci'])).toEqual([{ path: own, part: 'unit', only: ['the tiers'] }])
    expect(select(names, ['quick', 'ci', 'full'])).toEqual(files.map(({ path, part }) => ({ path, part })))
  })

  test.each([
    ['gone.test.ts', 'no test file is named gone.test.ts'],
    ['lection.test.ts', 'no test file is named lection.test.ts'],
    ['runs.slow.ts', 'is ambiguous: a/test/runs.slow.ts, b/test/runs.slow.ts'],
    [`selection.test.ts > ${'ab'.repeat(3)}`, 'has no test'],
  ])('the name %s is an error', (name, message) => {
    expect(() => select({ ci: [name] }, ['quick'])).toThrow(message)
  })
})
