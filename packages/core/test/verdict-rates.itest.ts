/** Measures the rates in docs/reference/training.md. None of these tables was used to choose a threshold. */
import { dataSet } from '@celeriac/testkit'
import { readFileSync } from 'node:fs'
import { expect, test } from 'vitest'
import { compareRun } from '../src/index.ts'

const dayMs = 86_400_000
const readRows = (name) =>
  readFileSync(dataSet(name), 'utf8')
    .trim()
    .split('\n')
    .slice(1)
    .map((line) => line.split(','))
const createRandom = (seed) => () => (seed = (seed * 48_271) % 2_147_483_647) / 2_147_483_647

/** Weekends have half the rows, and each day varies by 30%. Undocumented codes count as missing or unmatched. */
function splitCredit(rows, seed) {
  const random = createRandom(seed)
  const weights = Array.from({ length: 365 }, (_, day) => (day % 7 < 5 ? 1 : 0.5) * (0.7 + 0.6 * random()))
  const total = weights.reduce((sum, weight) => sum + weight)
  let end = 0
  return weights.map((weight, day) => {
    const part = rows.slice(Math.round(end), Math.round((end += (weight / total) * rows.length)))
    const count = (column, codes) => part.filter((row) => codes.includes(row[column])).length
    const matchedShare = count(3, ['1', '2', '3', '4']) / part.length
    return { at: day * dayMs, rows: part.length, nulls: count(6, ['-2']), matchedShare }
  })
}

const credit = readRows('UCI_Credit_Card')
const counts = readRows('dated_counts')
const readSeries = (name) =>
  counts
    .filter(([series]) => series === name)
    .map(([, date, rows, nulls]) => ({ at: Date.parse(date), rows: Number(rows), nulls: Number(nulls) }))
const airports = [...new Set(counts.map(([series]) => series))].filter((name) => name !== 'strikes')

const resize = (day, rows) => ({ ...day, rows: Math.round(rows), nulls: (day.nulls * rows) / day.rows })

/** A fault is clear if it passes the documented threshold for the 28 ordinary days before it. */
function plantFaults(day, earlier) {
  const sizes = earlier.map(({ rows }) => rows)
  const [least, most] = [Math.min(...sizes), Math.max(...sizes)]
  const [third, triple, isLarge] = [Math.round(day.rows / 3), day.rows * 3, day.rows >= 50]
  return [
    ['fewer_rows', resize(day, 0), least >= 10],
    ['fewer_rows', resize(day, third), third < 0.7 * least && least - third >= 50],
    ['more_rows', resize(day, triple), triple > 1.5 * most && triple - most >= 50],
    ['column_emptied', { ...day, nulls: day.rows }, isLarge],
    ['input_unchanged', { ...day, content: earlier.at(-1).at }, true],
    ...(day.matchedShare ? [['fewer_matches', { ...day, matchedShare: day.matchedShare / 2 }, isLarge]] : []),
  ]
}

function judge(history, { at, rows, nulls, matchedShare, content = at }) {
  const table = { operatorId: 'read', port: '0', definition: '', upstream: [], rows, matchedShare }
  const source = { fingerprint: String(content), isFile: true }
  const tables = [{ ...table, source, columns: [{ name: 'value', nulls }] }]
  return compareRun(history, { key: String(at), at, tables, hasOtherSources: false }, new Set())
}

test.each([
  ['credit', [90_121, 90_122, 90_123, 90_124, 90_125].map((seed) => splitCredit(credit, seed))],
  ['flights', airports.map(readSeries)],
  ['strikes', [readSeries('strikes')]],
])('%s: at most 1 in 100 ordinary runs is flagged, and 95 in 100 clear faults are named', (name, series) => {
  const tally = { runs: 0, flagged: 0, clear: 0, clearNamed: 0, planted: 0, named: 0 }
  for (const days of series) {
    let history = null
    for (const [index, day] of days.entries()) {
      const ordinary = judge(history, day)
      if (index >= 7) {
        tally.runs += 1
        tally.flagged += Number(ordinary.verdicts.length > 0)
        for (const [code, faulty, isClear] of plantFaults(day, days.slice(0, index).slice(-28))) {
          const isNamed = judge(history, faulty).verdicts.some((verdict) => verdict.code === code)
          tally.planted += 1
          tally.named += Number(isNamed)
          tally.clear += Number(isClear)
          tally.clearNamed += Number(isClear && isNamed)
        }
      }
      history = ordinary.history
    }
  }
  process.stdout.write(`${name}: ${JSON.stringify(tally)}\n`)
  expect(tally.flagged / tally.runs).toBeLessThanOrEqual(0.01)
  expect(tally.clearNamed / tally.clear).toBeGreaterThanOrEqual(0.95)
})

test.each([
  ['daily', 24, () => true],
  ['hourly', 1, () => true],
  ['office-hours', 1, (hour) => hour >= 9 && hour <= 17],
])('%s: a feed may rest at weekends, but is named within a week once it stops', (name, step, isOpen) => {
  const tally = { runs: 0, flagged: 0 }
  for (let firstDay = 0; firstDay < 7; firstDay++) {
    let [history, content, reports] = [null, -1, 0]
    for (let hour = 0; hour < 9 * 168; hour += step) {
      const hasStopped = hour >= 8 * 168
      if (!hasStopped && (firstDay + Math.floor(hour / 24)) % 7 < 5 && isOpen(hour % 24)) content = hour
      // The clocks go back after four weeks.
      const at = ((hour + Number(hour >= 4 * 168)) * dayMs) / 24
      const judged = judge(history, { at, rows: 1_000, nulls: 0, content })
      history = judged.history
      if (hasStopped) reports += judged.verdicts.length
      else [tally.runs, tally.flagged] = [tally.runs + 1, tally.flagged + judged.verdicts.length]
    }
    expect(reports).toBe(3)
  }
  process.stdout.write(`${name}: ${JSON.stringify(tally)}\n`)
  expect(tally.flagged / tally.runs).toBeLessThanOrEqual(0.01)
})
