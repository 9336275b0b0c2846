import { expect, test } from 'vitest'
import { compareRun } from '../src/index.ts'

const dayMs = 86_400_000
const tableOf = (rows, more = {}) => ({
  operatorId: 'read',
  port: '0',
  definition: 'a',
  upstream: [],
  rows,
  columns: [],
  ...more,
})
const fileOf = (operatorId, fingerprint, rows = 100) =>
  tableOf(rows, { operatorId, source: { fingerprint, isFile: true } })
const repeat = (count, value) => Array.from({ length: count }, () => value)
const week = repeat(7, 1_000)

/** Each run is a row count or a list of tables. Returns the verdicts as `run operator code`. */
function replay(runs, { acknowledged = [], stepMs = dayMs, hasOtherSources = false } = {}) {
  let history = null
  return runs.flatMap((each, index) => {
    const tables = Array.isArray(each) ? each : [tableOf(each)]
    const run = { key: String(index), at: index * stepMs, tables, hasOtherSources }
    const compared = compareRun(history, run, new Set(acknowledged))
    history = JSON.parse(JSON.stringify(compared.history))
    return compared.verdicts.map(({ operatorId, code }) => `${index} ${operatorId} ${code}`)
  })
}

test.each([
  [700, []],
  [699, ['7 read fewer_rows']],
  [1_500, []],
  [1_501, ['7 read more_rows']],
])('after a week of 1,000 rows, %i rows give %j', (rows, expected) => {
  expect(replay([...week, rows])).toEqual(expected)
})

test('rows are compared only after seven days, and only with the last 28', () => {
  expect(replay([...week.slice(1), 0])).toEqual([])
  expect(replay([...repeat(100, 1_000), 0], { stepMs: dayMs / 24 })).toEqual([])
  expect(replay([100, ...repeat(27, 1_000), 100])).toEqual([])
  expect(replay([100, ...repeat(28, 1_000), 100])).toEqual(['29 read fewer_rows'])
})

test('a flagged run becomes normal only when it is acknowledged, or is the third in a row', () => {
  const runs = [...week, 100, 1_000, 100, 1_000, 100, 1_000, 100]
  expect(replay(runs)).toHaveLength(4)
  expect(replay(runs, { acknowledged: ['7'] })).toEqual(['7 read fewer_rows'])
  expect(replay([...week, ...repeat(6, 100)])).toHaveLength(3)
})

test('a changed definition starts again, but a run that skips the operator does not', () => {
  expect(replay([...week, [tableOf(100, { definition: 'b' })]])).toEqual([])
  expect(replay([...week, [], 100])).toEqual(['8 read fewer_rows'])
})

test('a change is reported where it begins', () => {
  const runs = [...week, 100].map((rows) => [
    tableOf(rows, { operatorId: 'last', upstream: ['read'] }),
    tableOf(rows),
  ])
  expect(replay(runs)).toEqual(['7 read fewer_rows'])
})

test('a column that is new has not gone empty', () => {
  const usual = repeat(7, [tableOf(100, { columns: [{ name: 'constructor', nulls: 0 }] })])
  const emptied = (name) => replay([...usual, [tableOf(100, { columns: [{ name, nulls: 100 }] })]])
  expect(emptied('constructor')).toEqual(['7 read column_emptied'])
  expect(emptied('note')).toEqual([])
})

// Each letter is the content of a file in one run.
test.each([
  ['a lookup table never changes', 'abcdefgh', 'aaaaaaaa', []],
  ['a lookup table changes now and then', 'abcdefghijklmnop', 'abbbbbbcccccdddd', []],
  ['the second run has nothing new', 'aa', 'aa', [1]],
  ['an upload is missed twice', 'abbcdde', 'aaaaaaa', [2, 5]],
  ['one of two feeds stops', 'abcdd', 'abcde', [4]],
  ['nothing ever changes', 'aaaaaaaa', 'aaaaaaaa', [1, 2, 3]],
])('unchanged inputs when %s', (_name, orders, shops, flagged) => {
  const runs = orders
    .split('')
    .map((content, index) => [fileOf('shops', shops[index], 10), fileOf('orders', content)])
  for (const stepMs of [60_000, 7 * dayMs])
    expect(replay(runs, { stepMs })).toEqual(flagged.map((index) => `${index} orders input_unchanged`))
})

test('a lookup table is not blamed when the new rows come from a source that cannot be compared', () => {
  expect(replay(repeat(3, [fileOf('shops', 'a')]), { hasOtherSources: true, stepMs: 7 * dayMs })).toEqual([])
})
