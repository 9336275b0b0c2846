import { expect, test } from 'vitest'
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
