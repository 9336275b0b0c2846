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
  expect(settleDoubts(result, () => undefined, { silence: ['leaking_feature'] }).deployment.doubts).toEqual(
    [],
  )
})

test('what a sensitive deployment has found about its rows is hidden, and still counts', () => {
  const findings = [{ code: 'rows_in_doubt', message: 'the column "salary" has become constant' }]
  const result = { deployment: { comparisons: [{ version: 1, findings }] } }
  const [compared] = settleDoubts(result, () => undefined, { sensitivity: 'declared' }).deployment.comparisons
  expect(compared.findings).toEqual([
    { code: 'rows_in_doubt', message: expect.not.stringContaining('salary') },
  ])
})
