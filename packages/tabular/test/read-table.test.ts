import { readingOptionsSchema } from '@celeriac/contracts'
import { readFileSync } from 'node:fs'
import { parse } from 'node:querystring'
import { expect, test } from 'vitest'
import { refusal, uploaded } from './uploaded.ts'

const optionsOf = (query: string) =>
  readingOptionsSchema.parse({ ...parse(query, '&', '=', { decodeURIComponent: String }) })

const cellTypes = JSON.parse(
  readFileSync(new URL('../../../test/data/cell-types.json', import.meta.url), 'utf8'),
) as { cells: string[]; type: string; values?: unknown[] }[]

test.each(cellTypes)('$cells are $type, as for operators', async ({ cells, type, values = [] }) => {
  const { columns } = await uploaded(`a,b\n${cells.map((cell) => `${cell},1\n`).join('')}`)
  expect(columns[0]).toEqual({ name: 'a', type, nulls: values.filter((value) => value === null).length })
})

test.each([
  '\ufeff\n"id", age\r\n1, 34\r\n\r\n',
  ',height\n0,1.725\n',
  '#id,a,b\nx,,\ny,p,\nz,,\nw,,\n',
  'id,tags\n1,a|b|c\n2,a|3|4\n',
  'zip;share\n00501;1.5\n10001;2.25\n',
])('the plain file %j is stored as it is, without a doubt', async (content) => {
  expect(await uploaded(content)).toMatchObject({
    stored: content,
    doubts: [],
    reading: { isConverted: false },
  })
})

test.each([
  ['A,B\n1,4,\n2,5,\n', '', 'A,B\n1,4\n2,5\n'],
  ['a,b', '', 'a,b\n'],
  ['a,b\n"x",', '', 'a,b\n"x",\n'],
  [',A,,B,\n,1,,4,\n', '', 'A,B\n1,4\n'],
  ['sep=;\r\na,b;c\r\nx,y;2\r\n\u001a', '', 'a,b;c\nx,y;2\n'],
  ['Preis, EUR;Menge\n1,5;2\n', '', 'Preis, EUR;Menge\n1.5;2\n'],
  ['a;b;c\n1.234,5;1.250;1,5 kg\n', '', 'a;b;c\n1234.5;1250;1,5 kg\n'],
  ['a;b\n1\u202f234,5;NA\n-0,5;2\n', '', 'a;b\n1234.5;NA\n-0.5;2\n'],
  ['Report, 2024\n\na;b;c\n1,5;2;3\n', '', 'a;b;c\n1.5;2;3\n'],
  ['Sales,,\na,b,c\n1,2,3\n,,\n', '', 'a,b,c\n1,2,3\n'],
  ['# one, two, three\na,b\nx,y\nz,w\nu,v\n', '', 'a,b\nx,y\nz,w\nu,v\n'],
  ['5" pipes\na,b\n1,2\nSource: us\n', 'skip_rows=1&skip_footer=1', 'a,b\n1,2\n'],
  ['a\n1,5\n', 'decimal=,', 'a\n1.5\n'],
  ['a\tb\n5" pipe\t1\n', 'quote=none', 'a\tb\n"5"" pipe"\t1\n'],
  ['a,b\n007,20240131\n', 'types=a:int&types=b:date&date_format=%Y%m%d', 'a,b\n7,2024-01-31\n'],
  ['a\n3-FEB-99 12:05 AM\n', 'date_format=%d-%b-%y %I:%M %p', 'a\n1999-02-03 00:05:00\n'],
])('%j with the options "%s" becomes %j', async (content, query, stored) => {
  expect(await uploaded(content, optionsOf(query))).toMatchObject({ stored, reading: { isConverted: true } })
})

test.each([
  ['stray_text', 'a\n9\n?\nNA\n', 'integer', 'a\n9\n?\nNA\n'],
  ['unlisted_null', 'a\ncook\n?\n', 'string', 'a\ncook\n?\n'],
  ['null_or_code', 'a,b\nNA,1\nDE,NA\n', 'string integer', 'a,b\n"NA",1\nDE,NA\n'],
  ['written_numbers', 'a\n7\n"3,677,472"\n', 'integer', 'a\n7\n3677472\n'],
  ['written_numbers', 'a\n7\n"2,5"\n', 'number', 'a\n7\n2.5\n'],
  ['decimal_or_thousands', 'a;b\n1.250;1\n', 'integer integer', 'a;b\n1250;1\n'],
  ['written_dates', 'a\n1/31/2024\n', 'date', 'a\n2024-01-31\n'],
  ['day_or_month', 'a\n01/02/2024\n', 'date', 'a\n2024-02-01\n'],
  ['written_booleans', 'a\nYes\nno\n', 'boolean', 'a\ntrue\nfalse\n'],
  ['codes', 'a\n4758E12\n', 'string', 'a\n4758E12\n'],
  ['no_header', '5.1,x\n4.9,y\n', 'number string', 'c0,c1\n5.1,x\n4.9,y\n'],
  ['total_row', 'a,b\nx,1\nTotal,1\n', 'string integer', 'a,b\nx,1\n'],
  ['empty_rows', 'a,b\n,\n1,2\n', 'integer integer', 'a,b\n,\n1,2\n'],
  ['padded_text', 'a,b\n1, x\n', 'integer string', 'a,b\n1,x\n'],
  ['delimiter', 'a b c\n1 2 3\n', 'integer integer integer', 'a b c\n1 2 3\n'],
])('the doubt %s about %j is settled by its first choice', async (code, content, types, stored) => {
  const { doubts } = await uploaded(content)
  expect(doubts).toMatchObject([{ code }])
  const query = doubts[0]!.choices[0]!.map(({ name, value }) => `${name}=${value}`).join('&')
  expect(await uploaded(content, optionsOf(query))).toMatchObject({ types, stored, doubts: [] })
})

test.each(['$15', '"(1,250.00)"', '3.25-', '15 €', '１２'])(
  'for %s the type amount is suggested',
  async (cell) => {
    expect((await uploaded(`a\n1\n${cell}\n`)).doubts).toMatchObject([
      { code: 'amounts', column: 'a', line: 3, choices: [[{ name: 'types', value: 'a:amount' }]] },
    ])
  },
)

test.each(['Sales\n\na,b\n1,2\n', 'a;b\n1,5;1.250\n', 'a;b\n1.250;1\n'])(
  'the second choice of the doubt about %j confirms how it was read',
  async (content) => {
    const { doubts, stored } = await uploaded(content)
    const query = doubts[0]!.choices[1]!.map(({ name, value }) => `${name}=${value}`).join('&')
    expect(await uploaded(content, optionsOf(query))).toMatchObject({ stored, doubts: [] })
  },
)

test('a point far below decimal commas is not read as either sign', async () => {
  expect(await uploaded(`a;b\n${'1,5;1\n'.repeat(2_000)}2.5;1\n`)).toMatchObject({
    types: 'string integer',
    doubts: [{ code: 'stray_text', line: 2_002, value: '2.5' }],
  })
})

const merged = ',sales,,costs\nshop,2024,2025,2025\nA,1,2,3\n'

test.each([
  ['a,a,\n1,2,3\n', '', 'a,a_2,c2\n1,2,3\n', ['renamed_columns']],
  ['a,b,c\n1,2,3\n4\n5,6\n', 'short_rows=fill', 'a,b,c\n1,2,3\n4,,\n5,6,\n', []],
  [
    'n;item\n1;12" pipe\n2;"a;b"\n3;3" x 4"\n',
    '',
    'n;item\n1;"12"" pipe"\n2;"a;b"\n3;"3"" x 4"""\n',
    ['bare_quote'],
  ],
  [merged, 'header_rows=2', 'shop,sales_2024,sales_2025,costs_2025\nA,1,2,3\n', []],
  ['name,size,mass\n,cm,kg\nA,1,2\n', 'header_rows=2', 'name,size_cm,mass_kg\nA,1,2\n', []],
])('%j with the options "%s" is stored as %j', async (content, query, stored, codes) => {
  const table = await uploaded(content, optionsOf(query))
  expect([table.stored, table.doubts.map(({ code }) => code)]).toEqual([stored, codes])
})

test.each([merged, 'id,name,price\n,,$\n1,A,2\n', 'name,size,mass\n,cm,kg\nA,1,2\n'])(
  'the two-row header of %j raises a doubt that names the option',
  async (content) => {
    const { doubts } = await uploaded(content)
    expect(doubts[0]).toMatchObject({ code: 'second_header' })
    expect(doubts[0]!.choices[0]).toEqual([{ name: 'header_rows', value: '2' }])
  },
)

test.each([
  ['a,b\n1,2\n3\n', '', 'short_rows=fill'],
  ['a,b\n1,\n1,5,\n', '', '3: the row has 3 cells, the header has 2'],
  ['place\nParis, Texas\nRome, Georgia\n', '', '2: the row has 2 cells'],
  ['a\n1\n2.5\n', 'types=a:int', '3: "2.5" does not fit the type integer of the column "a"'],
  ['a\n1\n', 'types=b:int', 'there is no column "b"'],
  ['a\n1\n', 'types=a:money', 'is not column:type'],
  ['a\n1\n', 'skip_rows=5', 'nothing below line 5'],
  ['a\n1\n', 'date_format=dd/MM/yyyy', 'expected a year and a month'],
  ['a\n1\n', 'decimal=,&thousands=,', 'separators are the same'],
  ['a\n1\n', 'sheet=2', 'the file is csv'],
  ['a\n1\n', 'encoding=ansi', '"ansi" is not known'],
])('%j with the options "%s" is refused: %s', async (content, query, message) => {
  expect(await refusal(content, optionsOf(query))).toContain(message)
})
