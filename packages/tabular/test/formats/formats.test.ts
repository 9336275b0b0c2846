import { readFileSync } from 'node:fs'
import { gzipSync } from 'node:zlib'
import { expect, test } from 'vitest'
import { refusal, uploaded } from '../uploaded.ts'

const file = (name: string): Buffer => readFileSync(new URL(name, import.meta.url))
const latin1 = (text: string): Buffer => Buffer.from(text, 'latin1')

test.each([
  ['gbk', latin1('\xb3\xc7\xca\xd0\n1\n'), '城市\n1\n'],
  ['cp1252', latin1('caf\xe9 \x80\n1\n'), 'café €\n1\n'],
  [undefined, Buffer.from('\ufeff上\tb\r\n😀\t1', 'utf16le'), '上\tb\r\n😀\t1'],
  ['gbk', Buffer.from('\ufeffé\n1\n', 'utf16le').swap16(), 'é\n1\n'],
])('text is decoded by its mark, else by the option (%s)', async (encoding, bytes, stored) => {
  expect(await uploaded(bytes, { encoding })).toMatchObject({ stored, doubts: [] })
})

test('a wrong encoding is refused with its line, or doubted', async () => {
  expect(await refusal(latin1('a\n\xe9\n'))).toMatch(/^2: .* the option encoding/)
  expect(await refusal(latin1('a\nb\n\x81\n'), { encoding: 'gbk' })).toMatch(/^3: the file is not gbk/)
  expect((await uploaded('a\né\n', { encoding: 'latin-1' })).doubts).toMatchObject([{ code: 'encoding' }])
})

test('the first visible sheet gives its values, without title and margin', async () => {
  expect(await uploaded(file('files/report.xlsx'))).toMatchObject({
    stored:
      'item,zip,share,day,at,paid\n"Nuts & ""bolts"",\nM4",00501,0.125,2024-01-31,10:30:00,true\n"Glue\r",,,,,\n,,0.25,,,\n',
    types: 'string string number date string boolean',
    reading: { format: 'xlsx', sheet: 'Sales', skipRows: 2 },
    doubts: [{ code: 'other_sheets' }, { code: 'error_cells', value: 'D5' }, { code: 'title_rows' }],
  })
})

test('a sheet is chosen by name or number, and problems have its row numbers', async () => {
  const book = file('files/report.xlsx')
  for (const sheet of ['备注', '3']) expect((await uploaded(book, { sheet })).stored).toBe('note\n好\n')
  expect(await refusal(book, { sheet: 'x' })).toContain('one of "Lists", "Sales", "备注"')
  expect(await refusal(book, { sheet: 'Lists' })).toContain('the sheet "Lists" is empty')
  expect(await refusal(book, { types: ['share:int'] })).toMatch(/^4: /)
})

test('neither the calendar of a workbook nor a decimal comma changes its values', async () => {
  expect(await uploaded(file('files/mac.xlsx'), { decimal: ',' })).toMatchObject({
    stored: 'at,amount,sum\n2024-01-31 10:30:01,1.125,\n',
    doubts: [{ code: 'error_cells', value: 'C2' }],
  })
})

test('JSON lines keep long ids, late keys, nested values and the difference between "NA" and null', async () => {
  const lines =
    '{"id":202412180000000001,"to":{"land":"NA"},"x":NaN}\r\n\n{"x":1.0,"to":{"land":null},"tags":[1,"a 2"]}'
  expect(await uploaded(lines)).toMatchObject({
    stored: 'id,to.land,x,tags\n202412180000000001,"NA",,\n\n,,1.0,"[1,""a 2""]"\n',
    types: 'integer string number string',
    rows: 2,
  })
  expect(await refusal(lines, { types: ['tags:int'] })).toMatch(/^3: /)
})

test('a number in a string of JSON lines is read as a number, with a doubt that its option settles', async () => {
  const content = '{"n":1,"zip":null}\n{"n":2,"zip":"10001"}\n'
  expect(await uploaded(content)).toMatchObject({
    types: 'integer integer',
    doubts: [{ code: 'codes', column: 'zip', line: 2, value: '10001' }],
  })
  expect(await uploaded(content, { types: ['zip:string'] })).toMatchObject({
    types: 'integer string',
    doubts: [],
  })
})

test('archives are unpacked, whatever table they hold', async () => {
  expect(await uploaded(file('../../../../test/data/winequality_red.csv.gz'))).toMatchObject({
    rows: 1_599,
    doubts: [],
  })
  expect(await uploaded(gzipSync(file('../parquet/files/required.parquet')))).toMatchObject({
    format: 'parquet',
    rows: 2,
  })
  expect(await uploaded(file('files/one.zip'))).toMatchObject({
    stored: 'a\n1\n',
    reading: { member: 'data/a.csv' },
  })
  expect((await uploaded(file('files/two.zip'), { member: 'test.xlsx' })).reading).toMatchObject({
    format: 'xlsx',
    compression: 'zip',
  })
})

/** The archive with another number in the directory entry of its table. */
function zipWith(field: 'checksum' | 'size', value: number): Buffer {
  const zip = file('files/one.zip')
  zip.writeUInt32LE(value, zip.lastIndexOf('PK\x01\x02') + { checksum: 16, size: 24 }[field])
  return zip
}

test.each([
  ['holds "train.csv", "test.xlsx"; name one of them with the option member', file('files/two.zip')],
  ['the zip file is damaged or truncated', file('files/report.xlsx').subarray(0, 900)],
  ['the gzip file is damaged or truncated', gzipSync('a\n1\n').subarray(0, -3)],
  ['its checksum does not match', zipWith('checksum', 1)],
  ['too many bytes', zipWith('size', 2)],
  ['unpacks to more than 200 times its size', zipWith('size', 2 ** 30)],
  ['an archive inside an archive', gzipSync(gzipSync('a\n1\n'))],
  ['(.xls), or a workbook with a password; save it as CSV', Buffer.from('d0cf11e0a1b11ae1', 'hex')],
  ['the JSON array is empty', '[ ]\n'],
  ['2: "{"a":" is not a JSON object', '{"a":1}\n{"a":'],
  ['two values belong to the column "a.b"', '{"a.b":1,"a":{"b":2}}'],
  ['nested too deeply', `${'{"a":'.repeat(30)}1${'}'.repeat(30)}`],
])('a file is refused with its cause: %s', async (message, content) => {
  expect(await refusal(content)).toContain(message)
})

test('the limit of a data set holds for what a file unpacks to', async () => {
  expect(await refusal(gzipSync('1234567\n'.repeat(40_000)), {}, 100_000)).toBe(
    'the file is larger than the limit of 100,000 bytes',
  )
})

test('the source of an upload includes the padding behind its gzip stream', async () => {
  const padded = Buffer.concat([gzipSync('a\n1\n'), Buffer.alloc(3_000_000)])
  expect((await uploaded(padded)).source.bytes).toBe(padded.length)
})
