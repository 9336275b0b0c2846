import { expect, test } from 'vitest'
import { settleDoubts } from '../src/models/model-doubts.ts'

const doubt = (operator: string) => ({
  code: 'leaking_feature',
  message: 'salary',
  columns: ['salary'],
  operator_id: operator,
})

test('a version omits silenced doubts, and shows only the code of those from a sensitive operator', () => {
  const origins = {
    quiet: { silence: ['leaking_feature'] },
    secret: { sensitivity: 'all' },
    plain: { silence: ['similar_labels'] },
  }
  const result = { deployment: { doubts: ['quiet', 'secret', 'plain', 'of_another_run'].map(doubt) } }
  expect(settleDoubts(result, (id) => origins[id]).deployment.doubts).toEqual([
    { code: 'leaking_feature', message: expect.not.stringContaining('salary') },
    doubt('plain'),
    doubt('of_another_run'),
  ])
})

test('the deploying operator can silence a doubt from another run', () => {
  const result = { deployment: { doubts: [doubt('of_another_run')] } }
  expect(settleDoubts(result, () => undefined, ['leaking_feature']).deployment.doubts).toEqual([])
})
