import { expect, test } from 'vitest'
import { usePlainNames } from '../../src/output/algorithm-name.ts'

test.each([
  ['leave it out of x_cols (x_cols is also called features)', 'leave it out of features'],
  ['x_cols has y_col (x_cols is also called features; y_col is also called target)', 'features has target'],
  ['set group_col (group_col is also called group)', 'set group_col (group_col is also called group)'],
  ['x_cols, ext1 (x_cols is also called features; test is 1 - ext1)', 'features, ext1 (test is 1 - ext1)'],
])('%s is shown without a note that repeats a name', (message, shown) => {
  expect(usePlainNames(message)).toBe(shown)
})
