import { expect, test } from 'vitest'
import { roundFigures } from '../src/encoding/round-figures.ts'

test('computed figures are rounded', () => {
  expect(roundFigures('AUC 0.9166666666666666, gain -0.000123456789012, sum 12345.670000000002.')).toBe(
    'AUC 0.9167, gain -0.0001235, sum 12345.67.',
  )
})

test.each(['1234567.89', '0.12345678', 'v1.20260101120000', 'in/1.20260101120000.csv', '1.2345678901234e-7'])(
  '%s stays as written',
  (text) => expect(roundFigures(text)).toBe(text),
)
