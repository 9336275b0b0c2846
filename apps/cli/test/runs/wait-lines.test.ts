import type { OperatorTaskView } from '@celeriac/contracts'
import { expect, test } from 'vitest'
import { waitNote } from '../../src/output/wait-lines.ts'

test('cancelled items do not count as done', () => {
  const items = { total: 3, counts: { succeeded: 1, cancelled: 2 }, max_active: 1 }
  const operator = { state: 'cancelled', wait: { kind: 'items' }, items } as OperatorTaskView
  expect(waitNote(operator)).toBe('1/3 items, 2 cancelled')
})
