import { expect, test } from 'vitest'
import { forSpreadsheets } from '../../src/tables/spreadsheet-csv.ts'

async function converted(csv: string, chunkBytes = 65_536): Promise<string> {
  const bytes = Buffer.from(csv)
  async function* parts(): AsyncGenerator<Uint8Array> {
    for (let at = 0; at < bytes.length; at += chunkBytes) yield bytes.subarray(at, at + chunkBytes)
  }
  const out: Uint8Array[] = []
  for await (const part of forSpreadsheets(parts())) out.push(part)
  return Buffer.concat(out).toString()
}

test('text that a spreadsheet would run or change gets an apostrophe; numbers and other text do not', async () => {
  const texts = [
    '=1+1',
    '+49 30 1',
    '-x',
    '@SUM(A1)',
    '\tx',
    '\r=1',
    '＝1',
    '00501',
    '1-2',
    '1e5',
    'MARCH1',
    'true',
  ]
  const csv = `"name","n"\n${texts.map((text) => `"${text}",-5`).join('\n')}\n`
  expect(await converted(csv)).toBe(`\uFEFF"name","n"\n${texts.map((text) => `"'${text}",-5`).join('\n')}\n`)
  const plain = '"a=b","221B Baker Street","Marcus","x ""=1"" y","",-1.5e3,2026-01-31\n'
  expect(await converted(plain)).toBe(`\uFEFF${plain}`)
})

test('the result is the same however the file is cut', async () => {
  const csv = '"=a""b","名""","=""",1\n"x\n=y","-",,\n"=last"'
  const whole = await converted(csv)
  expect(whole).toBe('\uFEFF"\'=a""b","名""","\'=""",1\n"x\n=y","\'-",,\n"\'=last"')
  for (const bytes of [1, 2, 3, 5]) expect(await converted(csv, bytes)).toBe(whole)
  expect(await converted('')).toBe('\uFEFF')
})

test.each([1, 7, 100])('an id of over 15 digits gets an apostrophe, in chunks of %i bytes', async (bytes) => {
  const id = '1234567890123456789'
  expect(await converted(`${id},0.${id},"a,b",${id}`, bytes)).toBe(`\uFEFF'${id},0.${id},"a,b",'${id}`)
})
