import { refuseForGood } from '@celeriac/broker'
import { taskResultSchema } from '@celeriac/contracts/messages'
import { expect, test } from 'vitest'
import { explainRefusal, outcomeMessage } from '../src/operators/outcome-message.ts'

test('a result with the longest list is sent whole, and becomes a failure if the broker refuses it', () => {
  const values = { paths: Array.from({ length: 20_000 }, () => 'x'.repeat(396)) }
  const message = outcomeMessage(
    { taskId: 'list', replyTo: 'events' },
    { worker: 'worker', startedAt: null },
    { status: 'succeeded', result: { outputs: {}, metrics: {}, compat: [], values } },
  )
  const { result } = JSON.parse(Buffer.from(message.body).toString()) as { result: unknown }
  expect(taskResultSchema.parse(result).values?.['paths']).toHaveLength(20_000)
  expect(explainRefusal(message)).toBeNull()
  refuseForGood(message, 'larger than configured max size')
  expect(explainRefusal(message)).toMatchObject({ status: 'failed', retryable: false })
})
