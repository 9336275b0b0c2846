import { expect, test } from 'vitest'
import { parseModelSetting } from '../../src/predict/model-setting.ts'

test.each([
  ['iris', { name: 'iris' }],
  ['iris/3', { name: 'iris', version: 3 }],
  ['iris@champion', { name: 'iris', alias: 'champion' }],
])('the setting %s names a model', (text, address) => {
  expect(parseModelSetting(text)).toEqual(address)
})
