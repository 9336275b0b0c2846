import { expect, test } from 'vitest'
import { decodeTaskMessage, operatorAttemptOf, operatorTaskMessage } from '../../src/index.ts'
import { deliveryOf, golden } from './golden-messages.ts'

const context = {
  parameters: { region: 'eu', ids: [1, 2] },
  due_at: '2026-01-31T01:00:00.000Z',
  due_date: '2026-01-31',
  interval_start: '2026-01-30T01:00:00.000Z',
  interval_end: '2026-01-31T01:00:00.000Z',
  interval_date: '2026-01-30',
}

test('the context of a run is one more keyword argument of the released message, and may grow', () => {
  const released = decodeTaskMessage(deliveryOf(golden('dc')['operator task']!))
  const newer = { ...released, kwargs: { ...released.kwargs, context: { ...context, later: 1 } } }
  const written = operatorTaskMessage(operatorAttemptOf(newer), { replyTo: 'q', origin: 's' })
  expect(written.kwargs).toEqual({ ...released.kwargs, context })
  expect(operatorAttemptOf(released)).not.toHaveProperty('context')
})
