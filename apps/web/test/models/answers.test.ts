import { expect, it } from 'vitest'
import { ApiError } from '../../src/api/client.ts'
import { totalMs } from '../../src/models/ask-model.ts'
import { rowFaults } from '../../src/models/row-faults.ts'

it('reads how long an answer took', () => {
  expect(totalMs('queue;dur=20.862, compute;dur=0.138, total;dur=31')).toBe(31)
  expect(totalMs(null)).toBeNull()
})

it('finds row and column of what a model does not take, whatever the column is called', () => {
  const fields = [
    { path: 'rows[2].a.b[0]', expected: 'number', got: '"x"' },
    { path: 'rows', expected: 'rows', got: 'nothing' },
  ]
  expect(rowFaults(new ApiError(422, { details: { fields } }))).toEqual([
    { row: 2, column: 'a.b[0]', expected: 'number', got: '"x"' },
  ])
  expect(rowFaults(new Error('no answer'))).toEqual([])
})
