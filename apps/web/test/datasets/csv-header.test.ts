import { readingOptionsSchema } from '@celeriac/contracts/http'
import { readCsvHeader } from '@celeriac/tabular/browser'
import { expect, it } from 'vitest'
import { uploaded } from '../../../../packages/tabular/test/uploaded.ts'
import { headerOptionsOf } from '../../src/datasets/reading-options.ts'

const headerOf = (content: string | Buffer, options = {}) =>
  readCsvHeader(new Blob([Buffer.from(content)]), headerOptionsOf(options))

it('reads the names of the columns, whatever stands between them', async () => {
  expect(await headerOf('\uFEFFa;"b;c";d\r\n1;2;3\r\n')).toEqual(['a', 'b;c', 'd'])
  expect(await headerOf('a\tb\n1\t2\n')).toEqual(['a', 'b'])
})

it('finds none in Parquet, nor where the first line does not end', async () => {
  expect(await headerOf('PAR1\n\0\0')).toEqual([])
  expect(await headerOf('x'.repeat(70_000))).toEqual([])
})

it('finds none in JSON lines, nor in an encoding that was not named', async () => {
  expect(await headerOf('{"a":1,"b":2}\n')).toEqual([])
  expect(await headerOf(Buffer.from('größe,b\n1,2\n', 'latin1'))).toEqual([])
})

it.each([
  ['a title above the header', 'Sales 2025\n\na,b\n1,2\n', {}, ['a', 'b']],
  ['an empty first line', '\na,b\n1,2\n', {}, ['a', 'b']],
  ['the sep= line of Excel', 'sep=;\na;b\n1;2\n', {}, ['a', 'b']],
  ['spaces around names', 'a , b\n1,2\n', {}, ['a', 'b']],
  ['the row numbers of pandas', ',a,b\n0,1,2\n', {}, ['c0', 'a', 'b']],
  ['a repeated name', 'a,a\n1,2\n', {}, ['a', 'a_2']],
  ['a delimiter at the end of each line', 'a;b;\n1;2;\n', {}, ['a', 'b']],
  ['commas in names', 'size, m;weight, kg\n1;2\n', {}, ['size, m', 'weight, kg']],
  ['an inch mark', 'pipe 12",b\n1,2\n', {}, ['pipe 12"', 'b']],
  ['UTF-16', Buffer.from('\uFEFF年\tb\r\n1\t2\r\n', 'utf16le'), {}, ['年', 'b']],
  ['a named encoding', Buffer.from('größe,b\n1,2\n', 'latin1'), { encoding: 'latin-1' }, ['größe', 'b']],
  ['a named delimiter', 'a b\n1 2\n', { delimiter: ' ' }, ['a', 'b']],
  ['single quotes', "'a,b',c\n1,2\n", { quote: "'" }, ['a,b', 'c']],
  ['no header', '1,2\n3,4\n', { header: 'false' }, ['c0', 'c1']],
  ['two header rows', 'x,y\na,b\nm,kg\n1,2\n', { skip_rows: '1', header_rows: '2' }, ['a_m', 'b_kg']],
])('offers the names that the upload gives a file with %s', async (_what, content, options, names) => {
  const { columns } = await uploaded(content, readingOptionsSchema.parse(options))
  expect(columns.map(({ name }) => name)).toEqual(names)
  expect(await headerOf(content, options)).toEqual(names)
})
