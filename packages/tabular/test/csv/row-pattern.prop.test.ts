import { Readable } from 'node:stream'
import { expect, test } from 'vitest'
import { defaultNullTokens } from '../../src/cells/cell-form.ts'
import { ColumnSurvey } from '../../src/cells/column-survey.ts'
import { CsvFormat } from '../../src/csv/records.ts'
import { RowPattern } from '../../src/csv/row-pattern.ts'
import { RowScanner } from '../../src/csv/row-scanner.ts'
import { ScannedSurvey } from '../../src/csv/scanned-survey.ts'
import { walkRows } from '../../src/csv/walk-rows.ts'
import { cellKinds, mistype, seededRandom } from './random-csv.ts'

class EagerPattern extends RowPattern {
  protected override readonly sampleRows = 16
}

/** Returns all that the surveys hold, which is more than the check of a file shows. */
async function survey(
  rows: string[][],
  delimiter: string,
  decimal: string,
  isQuoted: boolean,
  isFast: boolean,
) {
  const dialect = { delimiter, quote: '"', skipRows: 0, header: false }
  const nullTokens = [...defaultNullTokens, '-999', 'row 7', 'é1', '2000-01-01']
  const notation = { decimal, thousands: decimal === ',' ? '.' : null, dateFormat: null, nullTokens }
  const surveys = (rows[0] ?? []).map(() => new ColumnSurvey('c', notation, undefined))
  const scanner = new RowScanner(
    dialect,
    notation,
    surveys.map(({ declared }) => declared),
  )
  const pattern = new EagerPattern(scanner, dialect, notation)
  const scanned = new ScannedSurvey(scanner, surveys, pattern)
  const format = new CsvFormat(delimiter)
  const lines = rows.map((cells) =>
    format.formatRecord({ cells, quoted: cells.map(() => isQuoted), line: 0 }),
  )
  let matched = 0
  const walk = walkRows(
    { chunks: () => Readable.from([Buffer.from(lines.join(''))]) },
    { dialect, lastHeaderLine: 0, scanner: isFast ? scanner : null },
    {
      onRecord: ({ cells, quoted, line }) =>
        cells.forEach((cell, at) => surveys[at]?.add(cell, quoted[at] === true, line)),
      onScanned: (line) => scanned.addRow(line, []),
      takeRun(from, until) {
        const run = pattern.countRows(from, until)
        matched += run?.rows ?? 0
        return run
      },
    },
  )
  for await (const _ of walk);
  const found = surveys.map(({ column, tallies, tokens, padded, isPlain }) => ({
    column,
    tallies,
    tokens,
    padded,
    isPlain,
  }))
  return { found, matched }
}

test.each([
  [',', '.', false],
  [',', ',', false],
  [';', ',', true],
  ['|', '.', true],
])('the pattern counts cells as the survey would, with %s and %s', async (...format) => {
  const random = seededRandom(1)
  const surprises = [
    '',
    'NA',
    'None',
    '-999',
    'row 7',
    'é1',
    '2000-01-01',
    'True',
    'INF',
    '2001-02-29',
    '1.5e999',
    'é\u00a0',
  ]
  let matched = 0
  for (const kind of cellKinds) {
    const drawCell = (): string => {
      if (random.oneIn(20)) return random.pick(surprises)
      return random.oneIn(8) ? mistype(kind(random), random) : kind(random)
    }
    const rows = Array.from({ length: 700 }, () => [drawCell(), random.pick(['east', 'Köln', '', '1'])])
    const fast = await survey(rows, ...format, true)
    expect(fast.found).toEqual((await survey(rows, ...format, false)).found)
    matched += fast.matched
  }
  expect(matched).toBeGreaterThan(200 * cellKinds.length)
})

test('a wide row that fails in its last cell is not tried in exponentially many ways', async () => {
  // The 5 is sampled as a value while its column needs examples, and as an integer afterwards.
  const rows = Array.from({ length: 400 }, (_, row) =>
    Array.from({ length: 60 }, () => String(row > 75 && row < 120 ? 100 + row : 5)),
  )
  rows.push([...(rows[0] ?? []).slice(1), 'x'])
  const { found, matched } = await survey(rows, ',', '.', false, true)
  expect(matched).toBeGreaterThan(200)
  expect(found.at(-1)?.column.type).toBe('string')
})
