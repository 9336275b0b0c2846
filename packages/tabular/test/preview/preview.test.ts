import type { DatasetColumn, DatasetRecord } from '@celeriac/core'
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { describeColumns } from '../../src/preview/describe-columns.ts'
import { makePreview } from '../../src/preview/make-preview.ts'

let directory: string
beforeAll(async () => {
  directory = await mkdtemp(join(tmpdir(), 'celeriac-preview-'))
})
afterAll(() => rm(directory, { recursive: true }))

const column = (name: string, type: DatasetColumn['type']): DatasetColumn => ({ name, type, nulls: null })

async function previewOf(content: string, columns: DatasetColumn[]) {
  const file = join(directory, 'data.csv')
  await writeFile(file, content)
  return makePreview(file, {
    format: 'csv',
    bytes: Buffer.byteLength(content),
    columns,
  } as unknown as DatasetRecord)
}

test('rows are as the file has them, and what is missing is null', async () => {
  const content = '\uFEFFid;city\r\n9007199254740993;"Köln; Süd"\r\n2;NA\r\n'
  const preview = await previewOf(content, [column('id', 'integer'), column('city', 'string')])
  expect(preview).toMatchObject({ sampled_rows: 2, is_whole: true })
  expect(preview.rows).toEqual([
    ['9007199254740993', 'Köln; Süd'],
    ['2', null],
  ])
  expect(preview.columns[1]).toMatchObject({ nulls: 1, distinct: 1, numbers: null })
})

test('of a long file the first ten thousand rows are looked at', async () => {
  const content = `x\n${Array.from({ length: 10_001 }, (_, row) => row).join('\n')}\n`
  const preview = await previewOf(content, [column('x', 'integer')])
  expect(preview).toMatchObject({ sampled_rows: 10_000, is_whole: false })
  expect(preview.rows).toHaveLength(1_000)
})

test('numbers have their middle, spread and a histogram that holds all of them', () => {
  const [described] = describeColumns([column('x', 'number')], [['1'], ['2'], ['3'], ['10'], [null], ['inf']])
  expect(described).toMatchObject({ nulls: 1, numbers: { min: 1, median: 2.5, mean: 4, max: 10 } })
  const { histogram, std } = described!.numbers!
  expect(std).toBeCloseTo(Math.sqrt(12.5), 12)
  expect(histogram.reduce((sum, { count }) => sum + count, 0)).toBe(4)
  expect([histogram[0]!.from, histogram.at(-1)!.to]).toEqual([1, 10])
})

test.each([
  ['5', '5'],
  ['0.1', '0.10000000000000002'],
  ['-1e308', '1e308'],
])('values whose range has no parts, %s and %s, have no histogram and no fault', (...cells) => {
  const [described] = describeColumns(
    [column('x', 'number')],
    cells.map((cell) => [cell]),
  )
  expect(described!.numbers!.histogram).toEqual([])
})

test('the range of long ids keeps its digits', () => {
  const rangeOf = (...cells: string[]) =>
    describeColumns(
      [column('id', 'integer')],
      cells.map((cell) => [cell]),
    )[0]?.numbers?.exact_range
  expect(rangeOf('3544790567247868102', '-7', '3544790567247868101')).toEqual({
    min: '-7',
    max: '3544790567247868102',
  })
  expect(rangeOf('1', '9007199254740991')).toBeUndefined()
})

test('the most frequent values come first', () => {
  const [described] = describeColumns([column('x', 'string')], [['b'], ['a'], ['b']])
  expect(described!.top).toEqual([
    { value: 'b', count: 2 },
    { value: 'a', count: 1 },
  ])
})
