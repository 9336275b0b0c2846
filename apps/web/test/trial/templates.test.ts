import type { DatasetPreviewView } from '@celeriac/contracts/http'
import { parseDagDocument } from '@celeriac/dag'
import { expect, test } from 'vitest'
import { catalog } from '../../../../packages/dag/test/document/documents.ts'
import { listFeatures, listLabels } from '../../src/templates/template-columns.ts'
import { buildTemplate, templateIds } from '../../src/templates/templates.ts'

type Column = DatasetPreviewView['columns'][number]
const column = (name: string, type: Column['type'], distinct: number): Column => ({
  name,
  type,
  distinct,
  nulls: 0,
  top: [],
  numbers: null,
})
const sample = {
  sampled_rows: 1_000,
  columns: [
    column('id', 'integer', 1_000),
    column('EmployeeID', 'integer', 1_000),
    column('customer', 'string', 900),
    column('day', 'date', 10),
    column('country', 'string', 1),
    column('the "plan"', 'string', 3),
    column('amount', 'number', 700),
    column('left', 'integer', 2),
  ],
}
const namesOf = (columns: readonly { name: string }[]): string[] => columns.map(({ name }) => name)

test('templates offer the labels that they can predict, and leave out ids, dates and constants', () => {
  expect(namesOf(listLabels('classify', sample))).toEqual(['the "plan"', 'left'])
  expect(namesOf(listLabels('regress', sample))).toEqual(['EmployeeID', 'amount', 'left'])
  expect(namesOf(listFeatures(sample, 'left'))).toEqual(['the "plan"', 'amount'])
})

test.each(templateIds)('the template %s is valid without a warning', (id) => {
  for (const label of ['left', 'the "plan"']) {
    const choice = {
      dataset: 1,
      label,
      hasEmptyLabels: label === 'left',
      features: listFeatures(sample, label),
      model: 'churn@champion',
    }
    const parsed = parseDagDocument(JSON.stringify({ dag: buildTemplate(id, choice) }), {
      algorithms: catalog,
    })
    expect(parsed.ok ? parsed.warnings : parsed.problems).toEqual([])
  }
})
