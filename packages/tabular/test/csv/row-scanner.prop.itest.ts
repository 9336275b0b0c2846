import { AppError } from '@celeriac/core'
import fc from 'fast-check'
import { buffer } from 'node:stream/consumers'
import { expect, test } from 'vitest'
import { bare, defaultNullTokens, formOf } from '../../src/cells/cell-form.ts'
import { isShapeUniform, paddingBytes, shapeOf, shapes } from '../../src/cells/cell-shape.ts'
import { cellReader } from '../../src/cells/notation.ts'
import { parseRename } from '../../src/columns/rename.ts'
import { writeShapePattern } from '../../src/cells/shape-patterns.ts'
import { checkCsv } from '../../src/csv/csv-check.ts'
import { RowPattern } from '../../src/csv/row-pattern.ts'
import { RowScanner } from '../../src/csv/row-scanner.ts'
import { cellKinds, drawFile, mistype, seededRandom } from './random-csv.ts'

async function check(
  { bytes, options, cuts }: ReturnType<typeof drawFile>,
  Scanner: typeof RowScanner | null,
  Pattern?: typeof RowPattern,
) {
  async function* chunks(): AsyncGenerator<Buffer> {
    for (const [index, cut] of cuts.entries()) yield bytes.subarray(cuts[index - 1] ?? 0, cut)
  }
  try {
    const { plainCopy, ...found } = await checkCsv({ chunks }, parseRename([]), options, Scanner, Pattern)
    return { ...found, copy: plainCopy && (await buffer(plainCopy)).toString() }
  } catch (error) {
    if (!(error instanceof AppError)) throw error
    return { code: error.code, message: error.message, details: error.details }
  }
}

test('any file, cut anywhere, has the same schema, doubts, problems and copy with and without the scanner', async () => {
  const seen = { scanned: 0, declined: 0, refused: 0, copied: 0, plain: 0 }
  class CountingScanner extends RowScanner {
    override scan(from: number): number {
      const next = super.scan(from)
      seen[next < 0 ? 'declined' : 'scanned']++
      return next
    }
  }
  await fc.assert(
    fc.asyncProperty(fc.noShrink(fc.noBias(fc.nat())), async (seed) => {
      const file = drawFile(seededRandom(seed))
      const expected = await check(file, null)
      expect(await check(file, CountingScanner)).toEqual(expected)
      seen['code' in expected ? 'refused' : expected.copy === null ? 'plain' : 'copied']++
    }),
    { seed: 1, numRuns: 200 },
  )
  expect(seen.scanned).toBeGreaterThan(3 * seen.declined)
  expect(Math.min(...Object.values(seen))).toBeGreaterThan(20)
})

test('longer files also have them with and without the row pattern', async () => {
  let matched = 0
  class EagerPattern extends RowPattern {
    protected override readonly sampleRows = 12
    override countRows(from: number, until: number) {
      const run = super.countRows(from, until)
      matched += run?.rows ?? 0
      return run
    }
  }
  for (let seed = 1; seed <= 40; seed++) {
    const file = drawFile(seededRandom(seed * 1_000_003), 1_200)
    expect(await check(file, RowScanner, EagerPattern)).toEqual(await check(file, null))
  }
  expect(matched).toBeGreaterThan(2_000)
})

test.each(['.5', '.500000000000000000'])(
  'a rounded decimal is found after many that end in %s',
  async (end) => {
    const rows = Array.from({ length: 5_000 }, (_, row) => `${row},${row}${end}\n`).join('')
    const bytes = Buffer.from(`id,amount\n${rows}1,12345678901234.5678\n${rows}`)
    const found = await check({ bytes, options: {}, cuts: [bytes.length] }, RowScanner)
    expect(JSON.stringify(found)).toMatch(/"value":"12345678901234\.5678".*"line":5002/)
  },
)

test('the pattern of decimals leaves out exactly the cells that a float may round', () => {
  const pattern = new RegExp(`^${writeShapePattern(shapes.decimal, '.', ',', true)},`)
  for (let digits = 1; digits < 25; digits++)
    for (const cell of [`0.${'1'.repeat(digits)}`, `-${'1'.repeat(digits)}.5`, `1.${'1'.repeat(digits)}e-10`])
      expect(pattern.test(`${cell},1234567890.1234567890`), cell).toBe(cell.length <= 16)
})

test('cells of one shape have one form, and their plain text differs at most in the decimal sign', () => {
  const random = seededRandom(1)
  const readers = (
    [
      ['.', null, null, undefined],
      ['.', ',', null, 'number'],
      ['.', "'", null, 'integer'],
      [',', '.', null, undefined],
      [',', ' ', '%d.%m.%Y', undefined],
      ['.', null, '%m.%Y', undefined],
      ['.', null, '%Y%m', 'datetime'],
      ['.', null, null, 'datetime'],
      ['.', null, null, 'boolean'],
    ] as const
  ).map(([decimal, thousands, dateFormat, declared]) => {
    const notation = { decimal, thousands, dateFormat, nullTokens: defaultNullTokens }
    return { notation, declared, read: cellReader(notation, declared) }
  })
  const forms = ['', 'integer', 'number', 'date', 'datetime', 'zoned', 'text']
  const met = new Set<number>()
  const wrong: unknown[] = []
  for (let round = 0; round < 20_000; round++) {
    const cell = mistype(random.pick(cellKinds)(random), random)
    const bytes = new TextEncoder().encode(cell + '\n'.repeat(paddingBytes))
    for (const { notation, declared, read } of readers) {
      const sign = notation.decimal.charCodeAt(0)
      const shape = shapeOf(new DataView(bytes.buffer), 0, bytes.length - paddingBytes, sign)
      if (shape === shapes.unknown || !isShapeUniform(shape, notation, declared)) continue
      met.add(shape)
      const plain = read(cell) ?? ''
      const isRight = formOf(plain) === forms[shape] && bare(cell) === cell
      if (!isRight || plain !== (shape === shapes.text ? cell : cell.replace(',', '.')))
        wrong.push([cell, notation])
    }
  }
  expect(wrong.slice(0, 5)).toEqual([])
  expect(met.size).toBe(6)
})
