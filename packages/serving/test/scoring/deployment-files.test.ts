import { expect, test } from 'vitest'
import { sampleSchema } from '../../src/scoring/deployment-files.ts'

test('a sample row may have a flat list as an input, but no nested one', () => {
  const fits = (sizes: unknown) =>
    sampleSchema.safeParse({ rows: [{ input: { sizes }, output: { predict_result: 1 } }] }).success
  expect([[1, 2], [], [[1]], {}].map(fits)).toEqual([true, true, false, false])
})
