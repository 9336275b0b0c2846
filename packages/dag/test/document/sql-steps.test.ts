import { expect, it } from 'vitest'
import { faults } from './workflow-documents.ts'

it.each([
  ['execute_sql', 'needs sql'],
  ['check_sql', 'needs query'],
])('refuses %s with a file that nothing has read', (name, expected) => {
  const params = { connection: 'shop', file: 'load.sql' }
  expect(faults({ a: { algo_name: name, params } })).toContain(`${expected}; a file is read only when`)
})
