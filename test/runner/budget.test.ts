import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { checkBudget, isCalibrated, readCosts, reviewCosts } from '../../scripts/test/budget.mjs'
import { checkNames } from '../../scripts/test/run-checks.mjs'
import { classify, findTests } from '../../scripts/test/selection.mjs'
import { root } from '../support/processes.ts'

test('every tier is within its cap, and every heavy file has a row', () => {
  expect(checkBudget(findTests(root), readCosts(root))).toEqual([])
})

const check = (paths, rows) =>
  checkBudget(paths.map(classify), new Map([...checkNames.map((name) => [name, 1]), ...Object.entries(rows)]))

test.each([
  ['test/a.test.ts', ['npm test', '.ci/run']],
  ['test/a.itest.ts', ['.ci/run']],
  ['npm run lint', ['.ci/run']],
  ['test/outage/a.slow.ts', ['npm run test:slow', 'the shard faults']],
])('%s counts towards %j', (name, tiers) => {
  const problems = check(classify(name) ? [name] : [], { [name]: 1e6 })
  expect(problems.map((problem) => problem.split(' costs ')[0])).toEqual(tiers)
})

test('unit test files need no row, but are not free', () => {
  const paths = Array.from({ length: 5_000 }, (_, index) => `test/${index}.test.ts`)
  expect(check(paths, {})).toEqual([expect.stringMatching(/^npm test costs/)])
})

test.each(['test/a.smoke.ts', 'test/a.itest.ts', 'test/a.slow.ts', 'packages/operators/tests/test_a.py'])(
  '%s needs a row, and the row needs its file',
  (path) => {
    expect(check([path], {})).toEqual([expect.stringContaining(`npm test -- --record ${path}`)])
    expect(check([], { [path]: 1 })).toEqual([expect.stringContaining(`${path} does not exist`)])
  },
)

const usualFiles = (seconds) =>
  Object.fromEntries(Array.from({ length: 20 }, (_, index) => [`test/${index}.itest.ts`, seconds]))

function createCheckout(rows, newFiles = []) {
  const folder = mkdtempSync(join(tmpdir(), 'celeriac-budget-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  for (const name of ['.cache', 'packages', 'apps', 'examples', 'test']) mkdirSync(join(folder, name))
  for (const path of [...Object.keys(rows), ...newFiles]) writeFileSync(join(folder, path), '')
  const lines = Object.entries(rows).map(([path, seconds]) => `${String(seconds)}\t${path}\n`)
  writeFileSync(join(folder, 'test/costs.tsv'), lines.join(''))
  return folder
}

test('a run on a slower processor lists only the files that have grown, and keeps the table', () => {
  const rows = { ...usualFiles(10), 'test/grown.e2e.ts': 10 }
  const folder = createCheckout(rows, ['test/new.test.ts'])
  const costs = { ...usualFiles(40), 'test/grown.e2e.ts': 120, 'test/new.test.ts': 32 }
  expect(reviewCosts(folder, [{ costs }], { shouldRecord: false }).join('\n')).toMatch(
    /0\.25 times.*\n.*\n +30 +10 {2}test\/grown.e2e.ts\n +8 +- {2}test\/new.test.ts\n$/,
  )
  expect(Object.fromEntries(readCosts(folder))).toEqual(rows)
})

test('recording refreshes the files that ran whole, at the speed of the last large run', () => {
  const rows = { ...usualFiles(10), 'test/light.test.ts': 9, 'test/deleted.e2e.ts': 9 }
  const folder = createCheckout(rows, ['test/new.test.ts', 'test/new.itest.ts'])
  rmSync(join(folder, 'test/deleted.e2e.ts'))
  expect(isCalibrated(folder)).toBe(false)
  reviewCosts(folder, [{ costs: usualFiles(5) }], { shouldRecord: false })
  expect(isCalibrated(folder)).toBe(true)
  const steps = [
    { costs: { 'test/light.test.ts': 0.1, 'test/new.test.ts': 2, 'test/new.itest.ts': 0.1 } },
    { costs: { 'test/0.itest.ts': 50, 'test/1.itest.ts': 1 }, incomplete: ['test/1.itest.ts'] },
    { costs: usualFiles(1), isRepeat: true },
  ]
  reviewCosts(folder, steps, { shouldRecord: true })
  expect(Object.fromEntries(readCosts(folder))).toEqual({
    ...usualFiles(10),
    'test/0.itest.ts': 100,
    'test/new.test.ts': 4,
    'test/new.itest.ts': 0.2,
  })
})

test.each(['1,5\tb', '-3\tb', '2\ta', '<<<<<<< HEAD'])('the row %j is refused with its line', (line) => {
  const folder = createCheckout({})
  writeFileSync(join(folder, 'test/costs.tsv'), `1\ta\r\n${line}\r\n`)
  expect(() => readCosts(folder)).toThrow('test/costs.tsv:2')
})
