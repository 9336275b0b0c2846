import { fillTemplates } from '@celeriac/core'
import { expect, it } from 'vitest'
import { parsed } from './documents.ts'
import { faults } from './workflow-documents.ts'

it.each([
  ['execute_sql', 'needs sql'],
  ['check_sql', 'needs query'],
])('refuses %s with a file that nothing has read', (name, expected) => {
  const params = { connection: 'shop', file: 'load.sql' }
  expect(faults({ a: { algo_name: name, params } })).toContain(`${expected}; a file is read only when`)
})

it.each([
  ['"${{ item }}".`t_${{ item }}`', '"a"".""`b".`t_a"."``b`'],
  ['${{ item }}_copy', 'a"."`b_copy'],
])('keeps a value within the quotes of the table %s', (table, expected) => {
  const read = { algo_name: 'read_file', params: { path: '/data/a.csv' } }
  const write = { algo_name: 'write_sql', params: { connection: 'shop', table }, for_each: ['a'] }
  const document = { dag: { operator_rels: { read: ['write'] }, operator_details: { read, write } } }
  const { params, templates } = parsed(JSON.stringify(document)).plan.operators[1]!
  expect(fillTemplates({ params }, templates!, () => 'a"."`b').params['table']).toBe(expected)
})
