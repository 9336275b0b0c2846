import { expect, test } from 'vitest'
import { catalog } from '../../../../packages/dag/test/document/documents.ts'
import { compareColumns } from '../../src/preview/column-changes.ts'
import { listColumnSteps } from '../../src/preview/column-steps.ts'

const table = (row) =>
  ({
    columns: Object.keys(row).map((name) => ({ name, type: 'int64', nulls: 0 })),
    rows: [Object.values(row)],
    row_count: 9,
  }) as never

test.each([
  ['derive', { expressions: [{ name: 'b' }, { name: 'c' }] }, { a: 1, b: 2, c: 3 }, '- changed new'],
  ['replace_values', { column: 'a' }, { a: 1, b: 2 }, 'changed -'],
  ['fill_missing', {}, { a: 1, b: 0 }, '- changed'],
  ['standardize', { columns: ['a'], keep_original: true }, { a: 1, b: 2, a_std: 0 }, '- - new'],
  ['sql', {}, { a: 1, b: 4 }, '- changed'],
  ['sql', {}, { a: 7, b: 8 }, '- -'],
  ['sort', {}, { a: 1, b: 8 }, '- -'],
  ['group_by', {}, { a: 1, b_sum: 8 }, '- -'],
])('%s with %j, giving %j, marks its columns as %s', (name, params, row, marks) => {
  const manifest = catalog.get(`algo_local_${name}`)!
  const findChange = compareColumns({
    manifest,
    params,
    names: ['a', 'b'],
    before: table({ a: 1, b: 2 }),
    after: table(row),
  })
  expect(
    Object.keys(row)
      .map((column) => findChange(column) ?? '-')
      .join(' '),
  ).toBe(marks)
})

test('a heading offers to split only text, at the separator that its cells have', () => {
  const findSplit = (type, cells) => new Map(listColumnSteps({ name: 'a', type }, cells)).get('split_column')
  expect(findSplit('string', ['Oslo, Norway', null])).toEqual({
    column: 'a',
    separator: ',',
    into: ['a_1', 'a_2'],
  })
  expect(findSplit('int64', [1])).toBeUndefined()
})
