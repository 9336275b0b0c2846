import { expect, test } from 'vitest'
import { nameExport } from '../../src/http/table-answers.ts'
import { nameDownload } from '../../src/runs/download-name.ts'

const table = (id: string, ...upstream: string[]) => ({
  id,
  upstream,
  state: 'succeeded',
  outputs: { 0: { type: 'Table' } },
})
const operators = [table('read'), table('score', 'read')]
const run = { dag_name: 'weekly', state: 'succeeded', created_at: '2026-03-09T07:00:00.000Z', operators }

test.each([
  ['weekly-2026-03-09.csv', {}, 'score', 0],
  ['weekly-2026-01-05.csv', { context: { due_date: '2026-01-05' } }, 'score', 0],
  ['weekly-2026-03-09-read-1.csv', {}, 'read', 1],
  ['weekly-2026-03-09-score.csv', { operators: [...operators, table('sum', 'read')] }, 'score', 0],
  ['weekly-2026-03-09-score.csv', { state: 'failed' }, 'score', 0],
  ['weekly-2026-03-09-score.csv', { is_partial: true }, 'score', 0],
  ['销售_a__-2026-03-09.csv', { dag_name: '销售/a"\n' }, 'score', 0],
  [`${'x'.repeat(44)}-2026-03-09-read.csv`, { dag_name: 'x'.repeat(200) }, 'read', 0],
])('a download is named %s', (name, changes, operator, port) => {
  expect(nameExport(nameDownload({ ...run, ...changes }, operator, port), 'csv')).toBe(name)
})
