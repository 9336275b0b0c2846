import { expect, test } from 'vitest'
import { guessRenames, guessSheet } from '../../src/datasets/guesses.ts'
import { queryOf, textsOf, withChoice } from '../../src/datasets/reading-options.ts'

const options = (query: string) => [...new URLSearchParams(query)].map(([name, value]) => ({ name, value }))

test('a choice replaces a single option, adds to a repeated one and keeps the others', () => {
  const texts = withChoice(options('encoding=gbk&decimal=.&types=a:int'), options('decimal=,&types=b:bool'))
  expect(queryOf(texts)).toEqual({ encoding: ['gbk'], decimal: [','], types: ['a:int', 'b:bool'] })
})

test('an empty field sends nothing, and an empty list of null tokens is sent', () => {
  expect(queryOf({ null_tokens: '', types: 'a:int\n' })).toEqual({ null_tokens: [], types: ['a:int'] })
  expect(queryOf(textsOf(options('null_tokens=')))['null_tokens']).toContain('')
})

const columnsOf = (text: string) =>
  text
    .split(' ')
    .map((name) => ({ name, type: /^[A-Z]/.test(name) ? 'integer' : 'string', nulls: 0 }) as const)

test.each([
  ['Age Income city', 'Age Salary city', { Income: 'Salary' }],
  ['Age Income city', 'Years Salary town', { Age: 'Years', Income: 'Salary', city: 'town' }],
  ['First_Pay Last_Pay', 'LastPay FirstPay', { First_Pay: 'FirstPay', Last_Pay: 'LastPay' }],
  ['Age Income city', 'Age Salary city Bonus', { Income: 'Salary' }],
  ['Age Income city', 'Age city note', {}],
])('the columns %s, replaced by %s, suggest the renames %j', (before, after, renames) => {
  expect(Object.fromEntries(guessRenames(columnsOf(before), columnsOf(after)))).toEqual(renames)
})

test('the proposed sheet is the earlier one, or else the first that has a table', () => {
  const table = [
    ['a', 'b'],
    ['1', '2'],
  ]
  const sheets = Object.entries({ Lists: table, Cover: [['Staff']], Staff: table, Old: table }).map(
    ([name, rows]) => ({ name, rows, is_visible: name !== 'Lists' }),
  )
  expect([null, 'Gone', 'Old', '2'].map((wanted) => guessSheet(sheets, wanted))).toEqual([
    'Staff',
    'Staff',
    'Old',
    'Cover',
  ])
})
