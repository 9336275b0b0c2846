import { expect, test } from 'vitest'
import { builtinCatalog } from '../../../dag/test/builtin-catalog.ts'
import { checkDocument, contentHashOf } from '../../src/dags/check-document.ts'
import { sentText } from '../../src/dags/sent-document.ts'

const check = (source: string) =>
  checkDocument(sentText(source), undefined, { algorithms: builtinCatalog(), executors: ['local'] })

test.each([
  ['{ task: t }', 'dag-d419958d12c2'],
  ['{ task: t, allow_failure: true }', 'dag-36c2175e3fc0'],
  ['{ task: t, sensitive: true }', 'dag-621ba899dc5b'],
  ['{ task: t, broker: tasks }', 'dag-b49b0d74f79b'],
])('a nameless DAG with the operator %s keeps the name under which it is stored', (operator, expected) => {
  const { name, contentHash } = check(`dag: { operator_details: { a: ${operator} } }`)
  expect(name).toBe(expected)
  // Retention recognises a nameless DAG by these digits.
  expect(name).toBe(`dag-${contentHash.slice(0, 12)}`)
})

test('the same source with another plan has another hash', () => {
  const { source, planJson, contentHash } = check('dag: { operator_details: { a: { task: t } } }')
  expect(contentHashOf(source, JSON.parse(planJson))).toBe(contentHash)
  expect(contentHashOf(source, { ...JSON.parse(planJson), priority: 1 })).not.toBe(contentHash)
})
