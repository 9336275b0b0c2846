import type { AttemptOutcome } from '@celeriac/core'
import { expect, test } from 'vitest'
import { decodeResultMessage, encodeOutcome, taskResultSchema } from '../../src/index.ts'
import { deliveryOf, golden } from './golden-messages.ts'
import { asGolden, runner } from './written-messages.ts'

const result = { outputs: {}, metrics: {}, compat: [], values: { shops: ['a', { id: 1 }], day: null } }
const failure = {
  code: 'TASK_NOT_YET',
  message: 'no rows',
  excType: 'NotYet',
  details: { after_ms: 5_000 },
} as const
const encode = (outcome: AttemptOutcome) => encodeOutcome('a1', 'q', runner, outcome)

test('values and "not yet" are read and written as in the golden messages', () => {
  const messages = golden('values')
  expect(
    asGolden({
      'with values': encode({ status: 'succeeded', result }),
      'not yet': encode({ status: 'failed', failure, retryable: false }),
    }),
  ).toEqual(messages)
  expect(Object.values(messages).map((message) => decodeResultMessage(deliveryOf(message)).event)).toEqual([
    { status: 'SUCCESS', result, ...runner },
    { status: 'FAILURE', failure, retryable: false, ...runner },
  ])
})

test.each([[[1]], ['text'], [null], [{ large: 'x'.repeat(200_000) }]])(
  'a result stays valid if its field values holds something else: %#',
  (values) => {
    expect(taskResultSchema.parse({ values }).values).toBeUndefined()
  },
)
