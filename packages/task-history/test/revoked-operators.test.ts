import { expect, test } from 'vitest'
import { endRevokedOperators } from '../src/revoked-operators.ts'

test.each([
  [false, ['waiting', 'unrecorded']],
  [true, ['waiting', 'running', 'unrecorded']],
])('a revocation with terminate %s ends the operators %j', async (terminate, expected) => {
  const ended: string[] = []
  const calls = [
    { taskId: 'waiting', state: 'revoked' },
    { taskId: 'running', state: 'running' },
  ]
  await endRevokedOperators(
    { ids: ['waiting', 'running', 'unrecorded', 'plain'], terminate },
    {
      history: { findCalls: async () => calls },
      engine: { isUnreported: (id) => id !== 'plain', reportRevoked: (id) => void ended.push(id) },
    },
  )
  expect(ended).toEqual(expected)
})
