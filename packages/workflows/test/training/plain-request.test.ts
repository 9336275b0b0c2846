import { trainBodySchema } from '@celeriac/contracts'
import { dumpDagDocument, parseDagDocument } from '@celeriac/dag'
import { builtinAlgorithmsDir, loadAlgorithms } from '@celeriac/runtime'
import { expect, test } from 'vitest'
import { canonicalRequest } from '../../src/training/canonical-request.ts'
import { checkTraining } from '../../src/training/check-training.ts'
import { trainDocument, trainSource } from '../../src/training/train-document.ts'

const algorithms = await loadAlgorithms([builtinAlgorithmsDir()])
const columns = ['age', 'income', 'shop', 'y'].map((name) => ({ name, type: 'integer' as const, nulls: 0 }))

function check(given: object) {
  const request = canonicalRequest(trainBodySchema.parse({ dataset: 7, split: 0.3, ...given }), algorithms)
  const checked = checkTraining(request.body, columns, algorithms)
  return 'problems' in checked
    ? { problems: [...request.problems, ...checked.problems.map(request.respell)] }
    : { problems: request.problems, training: checked.training }
}

test('a request in plain names makes the document of one in full names, and is saved in plain names', () => {
  const plain = check({
    algorithm: 'param_search',
    params: { algorithm: 'gbdt', target: 'y', group: 'shop', space: { features: [['age'], ['income']] } },
    evaluate: { params: { positive: 1 } },
  })
  const full = check({
    algorithm: 'algo_local_param_search',
    params: {
      algorithm: 'algo_local_model_gbdt',
      y_col: 'y',
      group_col: 'shop',
      space: { x_cols: [['age'], ['income']] },
    },
    evaluate: { params: { pre_value: 1 } },
  })
  expect([plain.problems, full.problems]).toEqual([[], []])
  const document = dumpDagDocument(trainDocument(full.training!, algorithms))
  expect(dumpDagDocument(trainDocument(plain.training!, algorithms))).toBe(document)
  const source = trainSource(full.training!, algorithms)
  expect(source).not.toMatch(/algo_local|operator_list|_col|ext1|data_id|pre_value|split_type/)
  const [saved, made] = [source, document].map((text) => parseDagDocument(text, { algorithms }))
  expect(saved).toMatchObject({ ok: true, plan: (made as { plan: object }).plan })
})

test.each([
  [{ target: 'y', positive: [] }, 'params.positive', /^gbdt: must be string/],
  [{ target: 'y', y_col: 'y' }, 'params.y_col', /target and y_col set the same parameter/],
  [{ target: 'y', wieght: 'age' }, 'params.wieght', /did you mean weight\?/],
])('the problem of %j is reported in the words of the request', (params, path, message) => {
  expect(check({ algorithm: 'gbdt', params }).problems).toMatchObject([
    { path, message: expect.stringMatching(message) },
  ])
})
