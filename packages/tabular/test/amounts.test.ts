import { parseAmount } from '@celeriac/core'
import { readFileSync } from 'node:fs'
import { expect, test } from 'vitest'
import { refusal, uploaded } from './uploaded.ts'

const spellings = JSON.parse(
  readFileSync(new URL('../../../test/data/amounts.json', import.meta.url), 'utf8'),
)

/** The column `rate` shows whether advice about `a` harms its neighbour. */
const fileOf = (cells: readonly string[]) => `a,rate\n${cells.map((cell) => `"${cell}",0.125\n`).join('')}`

test('every spelling has the value and the unit that Python gives it', () => {
  for (const [text, decimal, value, unit] of spellings) {
    const amount = parseAmount(text, decimal)
    expect([amount && Number(amount.plain), amount?.unit], text).toEqual([value, unit])
  }
})

test.each([
  ['$84,835.00|-$5|7', '84835.00|-5|7'],
  ['1.250,75 €|1.250 €', '1250.75|1250'],
  ['1 250,75|2,5', '1250.75|2.5'],
  ['950 km|45,000 kms', '950|45000'],
  ['80,000|4,25,000|Ask For Price|−7.25|(3)', '80000|425000||-7.25|-3'],
])('%s stays text, and the first choice reads it without harm to other columns', async (cells, plain) => {
  const content = fileOf(cells.split('|'))
  const { types, doubts } = await uploaded(content)
  expect(types).toBe('string number')
  const { stored } = await uploaded(content, { types: doubts[0]!.choices[0]!.map(({ value }) => value) })
  expect(stored).toBe(fileOf(plain.split('|')).replaceAll('"', ''))
})

test.each([
  ['$5|€6', 0],
  ['12%|0.5', 0],
  ['5 km|6 mi', 0],
  ['1 year|2 years|monthly', 0],
  ['01234|12345', 0],
  ['A100|A200', 0],
  ['1.2.3|1.10', 0],
  ['$1.250|$950', 2],
  ['1,250|950', 2],
  ['601 123 456|702 555 123', 2],
  ['+48 601 123 456|+48 702 555 123', 2],
])('%s has no single reading as amounts', async (cells, count) => {
  const { doubts } = await uploaded(fileOf(cells.split('|')))
  expect(doubts.flatMap(({ choices }) => choices)).toHaveLength(count)
})

test('words are counted and missing in a long file, whatever the case of its header', async () => {
  const cells = Array.from({ length: 6_000 }, (_, at) => (at % 100 === 7 ? 'on request' : `${at + 1}.250`))
  const content = `A,b\n${cells
    .filter((_, at) => at < 999)
    .join(',1\n')
    .concat(',1\n')
    .repeat(6)}`
  const { columns, doubts, stored, reading } = await uploaded(content, { types: ['a:amount_comma'] })
  expect(columns[0]).toEqual({ name: 'A', type: 'number', nulls: 60 })
  expect(stored).toBe(content.replaceAll(/\.|on request/g, ''))
  expect(doubts).toMatchObject([{ line: 9, message: expect.stringContaining('60 cells') }])
  expect(reading).toMatchObject({ declared: ['A'], amounts: [{ column: 'A', decimal: ',', unit: '' }] })
})

test('a second currency is refused with its line', async () => {
  expect(await refusal(fileOf(['$5', '6', '€7']), { types: ['a:amount'] })).toMatch(/^4: "€7".*one currency/)
})
