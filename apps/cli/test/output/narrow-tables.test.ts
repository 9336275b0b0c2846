import { expect, test } from 'vitest'
import { tokenTable } from '../../src/output/account-tables.ts'
import { runListTable } from '../../src/output/run-table.ts'
import { renderTable } from '../../src/output/table.ts'
import { widthOf } from '../../src/output/text-width.ts'
import { aRun, recordedIo } from '../cli-harness.ts'

const io = recordedIo({ columns: 80 })
const widest = (table: string): number => Math.max(...table.split('\n').map((line) => widthOf(line)))

test('columns that have no room beside each other come below, with the first one again', () => {
  const names = Array.from({ length: 9 }, (_, index) => `measure_${index}`)
  const value = (title: string) => (row: string) => (title === 'operator' ? row : '0.2500')
  const columns = ['operator', ...names].map((title) => ({ title, value: value(title) }))
  const table = renderTable(columns, ['evaluate_logistic_regression', 'evaluate_gbdt'], io)
  expect(widest(table)).toBeLessThanOrEqual(80)
  for (const name of names) expect(table.split(name)).toHaveLength(2)
  expect(table.match(/^operator/gm)).toHaveLength(3)
  expect(table.match(/0\.2500/g)).toHaveLength(2 * names.length)
})

test('a description gives way before an id is cut', () => {
  const columns = [
    { title: 'dag', value: () => 'nightly-revenue-report', shrinksTo: 12 },
    { title: 'id', value: () => aRun().id, shrinksTo: 8 },
    { title: 'description', value: () => 'word '.repeat(20), shrinksTo: 12, shrinksFirst: true },
  ]
  expect(renderTable(columns, [0], io)).toContain(`nightly-revenue-report  ${aRun().id}  word`)
})

test('what a table can do without is left out of a narrow one', () => {
  const token = {
    id: aRun().id,
    name: 'nightly training of the credit model',
    role: 'editor' as const,
    scopes: ['read' as const, 'run' as const],
    created_at: '2026-11-21T02:50:00.000Z',
    expires_at: '2027-11-21T02:50:00.000Z',
    last_used_at: '2026-11-21T02:50:00.000Z',
    revoked_at: null,
  }
  const tokens = [token] as unknown as Parameters<typeof tokenTable>[0]
  expect(tokenTable(tokens, recordedIo({ columns: 160 }))).toContain('last used')
  const narrow = tokenTable(tokens, io)
  expect(widest(narrow)).toBeLessThanOrEqual(80)
  expect(narrow).not.toContain('last used')
  expect(narrow).toContain(token.id)
})

test('runs fit, however long their names are', () => {
  const run = aRun({ dag_name: '夜间信用评分训练任务'.repeat(5), state: 'succeeded' })
  expect(widest(runListTable([run], Date.now(), io))).toBeLessThanOrEqual(80)
  expect(runListTable([{ ...run, is_draft: true }], Date.now(), io)).toContain('(draft)')
})

test('a column that is wider than the terminal is still shown', () => {
  const columns = ['a', 'b'].map((title) => ({ title, value: (row: string) => row }))
  expect(renderTable(columns, ['x'.repeat(90)], io).match(/x{90}/g)).toHaveLength(2)
})
