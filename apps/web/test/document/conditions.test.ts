import { expect, test } from 'vitest'
import { pasteFragment, renameOperator } from '../../src/document/commands/index.ts'
import type { DagDocument } from '../../src/document/document.ts'
import { copyFragment } from '../../src/document/fragment.ts'
import { documentOf } from './documents.ts'

function guarded(when: string): DagDocument {
  const details = { run: {}, 'run.b': {}, deploy: { when } }
  return documentOf(
    JSON.stringify({ dag: { operator_list: Object.keys(details), operator_details: details } }),
  )
}

test.each([
  ["run.auc > 0 AND 'run.auc' <> run.id", 'fit', "fit.auc > 0 AND 'run.auc' <> run.id"],
  ['"run".auc > run.b.auc', 'my-fit', '"my-fit.auc" > run.b.auc'],
  ['${{ run.auc > 0 }}', 'fit', 'fit.auc > 0'],
  ['${{ isodow(run.due_date) = 7 }}', 'fit', '${{ isodow(run.due_date) = 7 }}'],
])('the condition %s follows an operator that is renamed to %s', (when, to, expected) => {
  const { operators } = renameOperator(guarded(when), { from: 'run', to })
  expect(operators.get('deploy')?.details['when']).toBe(expected)
})

test.each([
  [['run', 'deploy'], 'run_2.auc > 0'],
  [['deploy'], 'run.auc > 0'],
])('a copy of %j is decided by %s', (ids, expected) => {
  const document = guarded('run.auc > 0')
  const { operators } = pasteFragment(document, { fragment: documentOf(copyFragment(document, ids)) })
  expect(operators.get('deploy_2')?.details['when']).toBe(expected)
})
