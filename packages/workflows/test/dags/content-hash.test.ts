import { expect, test } from 'vitest'
import { builtinCatalog } from '../../../dag/test/builtin-catalog.ts'
import { checkDocument, hashOf } from '../../src/dags/check-document.ts'
import { sentText } from '../../src/dags/sent-document.ts'

const algorithms = builtinCatalog()

test.each([
  ['max_features: 1.0', false],
  ['class_weight: { b: 1, a: 2 }', false],
  ['max_features: 1', true],
  ['n_estimators: 100.0', true],
])('a document with %s may take the plan that an earlier release stored: %s', (param, isSame) => {
  const source = `dag:
  operator_rels: { rows: [fit] }
  operator_details:
    rows: { algo_name: read_file, params: { dataset: 1 } }
    fit: { algo_name: random_forest, params: { target: y, ${param} } }`
  const { name, contentHash } = checkDocument(sentText(source), undefined, {
    algorithms,
    executors: ['local'],
  })
  expect(contentHash === hashOf(source)).toBe(isSame)
  // Retention recognises a nameless DAG by these digits.
  expect(name).toBe(`dag-${contentHash.slice(0, 12)}`)
})

test.each([
  ['edition: 2027', false],
  ['frames: pandas\nparameters: {}', true],
])('a document with %j may take the plan that release 0.4 stored: %s', (top, isSame) => {
  const source = `${top}\ndag: { operator_details: { a: { task: t } } }`
  const { contentHash } = checkDocument(sentText(source), undefined, { algorithms, executors: ['local'] })
  expect(contentHash === hashOf(source)).toBe(isSame)
})
