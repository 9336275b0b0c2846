import { AppError } from '@celeriac/core'
import { expect, test } from 'vitest'
import { formOf } from '../../src/cells/cell-form.ts'
import { namesOfHeader } from '../../src/columns/column-names.ts'
import { checkCsv, type CheckedCsv } from '../../src/csv/csv-check.ts'
import { parseRename } from '../../src/columns/rename.ts'
import { uploaded } from '../uploaded.ts'

async function check(
  content: string | Buffer,
  options: { rename?: string[]; chunk?: number } = {},
): Promise<Pick<CheckedCsv, 'rows' | 'columns'>> {
  const bytes = Buffer.from(content)
  const size = options.chunk ?? 65_536
  async function* chunks(): AsyncGenerator<Buffer> {
    for (let at = 0; at < bytes.length; at += size) yield bytes.subarray(at, at + size)
  }
  const { rows, columns } = await checkCsv({ chunks }, parseRename(options.rename ?? []), {})
  return { rows, columns }
}

/** `line: message` of each problem. */
async function problemsOf(content: string | Buffer, options: { rename?: string[]; chunk?: number } = {}) {
  try {
    await check(content, options)
  } catch (error) {
    if (!(error instanceof AppError) || error.code !== 'VALIDATION_DATASET_MALFORMED') throw error
    const problems = error.details['problems'] as { line: number | null; message: string }[]
    return problems.map(({ line, message }) => `${line ?? '-'}: ${message}`)
  }
  return []
}

test('counts rows and infers the narrowest type of each column', async () => {
  const schema = await check(
    'id,share,flag,day,at,text,empty\n1,0.5,true,2026-01-31,2026-01-31T10:00:00Z,a,\n2,1e3,FALSE,2026-02-01,2026-02-01 11:30+01:00,,NA\n',
  )
  expect(schema.rows).toBe(2)
  expect(schema.columns).toEqual([
    { name: 'id', type: 'integer', nulls: 0 },
    { name: 'share', type: 'number', nulls: 0 },
    { name: 'flag', type: 'boolean', nulls: 0 },
    { name: 'day', type: 'date', nulls: 0 },
    { name: 'at', type: 'datetime', nulls: 0 },
    { name: 'text', type: 'string', nulls: 1 },
    { name: 'empty', type: 'string', nulls: 2 },
  ])
})

test('widens a type when a later cell does not fit', async () => {
  const schema = await check('a,b,c\n1,2026-01-01,true\n2.5,2026-01-01T00:00:00Z,maybe\nx,never,1\n')
  expect(schema.columns.map((column) => column.type)).toEqual(['string', 'string', 'string'])
})

test('gives the same schema however the bytes are cut', async () => {
  const content = '编号,名称,"备, 注"\r\n1,逻辑回归,"两\n行"\r\n2,😀,"引 "" 号"\r\n'
  const whole = await check(content)
  for (const chunk of [1, 2, 3, 5, 7]) expect(await check(content, { chunk })).toEqual(whole)
  expect(whole.rows).toBe(2)
  expect(whole.columns.map((column) => column.name)).toEqual(['编号', '名称', '备, 注'])
})

test('drops a byte order mark and finds out the delimiter', async () => {
  const schema = await check('\uFEFFa;"b,c";d\n1;2;3\n')
  expect(schema.columns.map((column) => column.name)).toEqual(['a', 'b,c', 'd'])
})

test('renames columns', async () => {
  const schema = await check('ID,default.payment.next.month\n1,0\n', {
    rename: ['default.payment.next.month:next_month'],
  })
  expect(schema.columns.map((column) => column.name)).toEqual(['ID', 'next_month'])
})

test('names the line of every ragged row', async () => {
  expect(await problemsOf('a,b\n1,2\n3\n4,5,6\n"x\ny",7\n8\n')).toEqual([
    '3: the row has 1 cell, the header has 2',
    '4: the row has 3 cells, the header has 2',
    '7: the row has 1 cell, the header has 2',
  ])
})

test('stops after twenty problems', async () => {
  expect(await problemsOf(`a,b\n${'1\n'.repeat(1_000)}`)).toHaveLength(20)
})

test('gives empty and repeated header names new ones that no other column has', async () => {
  const { columns } = await check('a,,a, ,a_2,c1,a\n1,2,3,4,5,6,7\n')
  expect(columns.map(({ name }) => name)).toEqual(['a', 'c1_2', 'a_3', 'c3', 'a_2', 'c1', 'a_4'])
})

test('names the line where a quote is not closed', async () => {
  const [problem] = await problemsOf('a,b\n1,2\n3,"x\n4,5\n')
  expect(problem).toMatch(/^\d+: a quoted cell is not closed/)
})

test('names the line of a quote in the middle of a cell', async () => {
  expect(await problemsOf('a,b\n1,2\n "y",3\n')).toEqual(['3: there is a quote inside an unquoted cell'])
  expect(await problemsOf('a,b\n"x"y,3\n')).toEqual([
    '2: a closing quote is followed by something other than a delimiter',
  ])
})

test.each([1, 2, 3, 65_536])(
  'names the line of a NUL byte and of bad UTF-8 (chunks of %d)',
  async (chunk) => {
    expect(await problemsOf('a,b\n1,2\n3,\0\n', { chunk })).toEqual(['3: the file contains a NUL byte'])
    const latin1 = Buffer.concat([Buffer.from('名,b\n1,2\n'), Buffer.from([0x63, 0xe9, 0x2c, 0x31, 0x0a])])
    expect(await problemsOf(latin1, { chunk })).toEqual(['3: the file is not UTF-8 text; save it as UTF-8'])
  },
)

test('refuses a character that the end of the file cuts in two', async () => {
  const cut = Buffer.from('a\n名').subarray(0, -1)
  expect(await problemsOf(cut)).toEqual(['2: the file is not UTF-8 text; save it as UTF-8'])
})

test('refuses an empty file', async () => {
  expect(await problemsOf('')).toEqual(['-: the file is empty'])
  expect(await problemsOf('\n\n')).toEqual(['-: the file is empty'])
})

test('refuses renaming a column that is not there, or to a name that is', async () => {
  expect(await problemsOf('a,b\n1,2\n', { rename: ['c:d', 'a:b'] })).toEqual([
    '1: there is no column "c" to rename; the columns are a, b',
    '1: two columns would be named "b"',
  ])
})

test('a header alone is a table without rows', async () => {
  expect(await check('a,b\n')).toEqual({
    rows: 0,
    columns: [
      { name: 'a', type: 'string', nulls: 0 },
      { name: 'b', type: 'string', nulls: 0 },
    ],
  })
})

/** Each problem with what an editor or a person is told besides its message. */
async function detailsOf(content: string): Promise<readonly unknown[]> {
  const fault = await check(content).then(
    () => null,
    (error: unknown) => error,
  )
  const problems = (fault as AppError).details['problems'] as { path: string; suggestion: string | null }[]
  return problems.map(({ path, suggestion }) => [path, suggestion])
}

test('says which column and which value a problem is about, and what to do', async () => {
  expect(await detailsOf('size;price\n1\n2;3;4;5\n')).toEqual([
    ['price', 'nothing stands under "price"; if no delimiter is missing, give the option short_rows=fill'],
    ['', 'the first extra cell is "4"; a cell that contains a semicolon must be in double quotes'],
  ])
  expect(await detailsOf('id,size\n1, "pipe"\n')).toEqual([
    ['size', 'remove the blanks in front of the quote, or give the option quote=none to read quotes as text'],
  ])
})

test('reads names as operators do: without blanks and marks around them, line ends inside kept', async () => {
  const schema = await check('\uFEFF\uFEFFid, age ,"Amount\r\n(USD)"\n1,2,3\n')
  expect(schema.columns.map(({ name }) => name)).toEqual(['id', 'age', 'Amount\r\n(USD)'])
})

test('a first column without a name is that of row numbers', async () => {
  expect((await check(',height\n0,1.7\n')).columns.map(({ name }) => name)).toEqual(['c0', 'height'])
})

test('lines may end in several ways in one file', async () => {
  const schema = await check('id,note\r\n1,a\r\n2,b\n3,c\n4,d\r5,e', { chunk: 3 })
  expect(schema.rows).toBe(5)
  expect(schema.columns.map(({ type }) => type)).toEqual(['integer', 'string'])
})

test('a name that no row in JSON can have is refused, until it is renamed', async () => {
  const [problem] = await problemsOf('a,__proto__\n1,2\n')
  expect(problem).toContain('column 2 is named "__proto__"')
  const schema = await check('a,__proto__\n1,2\n', { rename: ['__proto__:proto'] })
  expect(schema.columns.map(({ name }) => name)).toEqual(['a', 'proto'])
})

test('names in messages are cut, and show what cannot be seen', async () => {
  const long = 'x'.repeat(1_000)
  const { doubts } = await uploaded(`${long},${long},a\u202Eb,a\u202Eb\n`)
  expect(doubts).toMatchObject([{ value: `"${'x'.repeat(80)}…", "a\\u{202e}b_2"` }])
})

/** The problem of a file that never ends, and how much of it was taken before it was refused. */
async function refusalOf(head: string, filling: string): Promise<{ message: string; megabytes: number }> {
  const chunk = Buffer.from(filling.repeat(Math.ceil(65_536 / filling.length)))
  let bytes = 0
  async function* chunks(): AsyncGenerator<Buffer> {
    yield Buffer.from(head)
    for (let sent = chunk.length; ; sent += chunk.length) {
      bytes = Math.max(bytes, sent)
      yield chunk
    }
  }
  try {
    await checkCsv({ chunks }, parseRename([]), {})
    return { message: 'accepted', megabytes: 0 }
  } catch (error) {
    const [problem] = (error as AppError).details['problems'] as { message: string }[]
    return { message: problem?.message ?? '', megabytes: Math.floor(bytes / 1_048_576) }
  }
}

test('what breaks a limit is refused with the first bytes that do', async () => {
  expect(await refusalOf('', 'column,')).toEqual({
    message: 'the header has more than 10000 columns, the limit is 10000',
    megabytes: 0,
  })
  expect(await refusalOf('id,', 'name')).toEqual({
    message: 'the name of column 2 is longer than 4000 characters; is the first line the header?',
    megabytes: 0,
  })
  expect(await refusalOf('', `${'n'.repeat(1_000)},`)).toEqual({
    message: 'the header is longer than 1048576 bytes; shorten the names of its columns',
    megabytes: 1,
  })
  expect(await refusalOf('a,b\n', ',')).toEqual({
    message: 'the row has more than 10000 cells, the limit is 10000',
    megabytes: 0,
  })
  expect(await refusalOf('a,b\n1,"', 'text\n')).toEqual({
    message: 'the row is longer than 16777216 bytes; is a quote not closed?',
    megabytes: 16,
  })
})

test('codes that look like numbers are text, as operators read them', async () => {
  const types = async (...cells: string[]) => (await check(`a\n${cells.join('\n')}\n`)).columns[0]?.type
  expect(await types('00501', '10001')).toBe('string')
  expect(await types('47583311587E590')).toBe('string')
  expect(await types('9223372036854775807', '-9223372036854775808')).toBe('integer')
  expect(await types('9223372036854775808')).toBe('string')
  expect(await types('+5', '0.5', '-inf', '1e308', '0')).toBe('number')
})

test('a long cell that begins as a number does not cost the square of its length', async () => {
  expect((await check(`a\n1\n${'1'.repeat(300_000)}x\n`)).columns).toEqual([
    { name: 'a', type: 'string', nulls: 0 },
  ])
})

test('millions of digits or blanks neither overflow the stack nor take quadratic time', () => {
  expect(formOf(`${'1'.repeat(15_000_000)}x`)).toBe('text')
  expect(namesOfHeader([` a${' '.repeat(2_000_000)}b `])[0]).toHaveLength(2_000_002)
})
