import { expect, test } from 'vitest'
import { summarizeCall } from '../../src/operations/task-history/summarize-call.ts'

const sent = { source: 'record', attempt: 0, state: 'waiting', at: 1 } as const
const purged = {
  source: 'record',
  state: 'revoked',
  at: 2,
  reason: 'purged',
  inferredFrom: 'waiting',
} as const

test('an inferred end that a scheduler of 0.3 kept beside a later report does not count', () => {
  const succeeded = { ...sent, state: 'succeeded', at: 3, worker: 'w' } as const
  expect(summarizeCall([sent, purged, succeeded], false).call).toMatchObject({
    state: 'succeeded',
    reason: null,
  })
})

test('a purged call may still turn out to be a success that sampling left out', () => {
  expect(summarizeCall([sent, purged], false)).toMatchObject({ call: { state: 'revoked' }, dueAt: 1 })
})
