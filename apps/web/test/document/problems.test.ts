import { readdirSync, readFileSync } from 'node:fs'
import { expect, test } from 'vitest'
import { catalog, parse } from '../../../../packages/dag/test/document/documents.ts'
import { checkText } from '../../src/document/problems.ts'
import { loadSchemas } from './compiled-schemas.ts'
import { canonical } from './documents.ts'

const schemas = await loadSchemas(catalog.all())
const check = (text: string) => checkText(text, catalog.all(), schemas)
const gbdt = 'algo_local_model_gbdt_111_1517801573063'

test('the page says what the server says', () => {
  const broken = canonical
    .replace('max_depth: 5', 'max_depth: five')
    .replace('"source_index":1', '"source_index":7')
    .replace('algo_name: algo_local_model_2c_eval', 'algo_name: algo_local_model_2c_evil')
  const result = parse(broken)
  expect(result.ok).toBe(false)
  expect(check(broken)).toEqual(result.ok ? [] : result.problems)
  expect(check(canonical)).toEqual([])
})

test('problems know their operator, parameter and port', () => {
  const text = canonical
    .replace('max_depth: 5', 'max_depth: five')
    .replace('"source_index":1', '"source_index":7')
  const split = 'algo_local_split_data_45_1517360836712'
  expect(check(text)).toMatchObject([
    {
      code: 'port_out_of_range',
      operator_id: split,
      port: { side: 'output', index: 7 },
    },
    { code: 'wrong_type', operator_id: gbdt, parameter: 'max_depth' },
  ])
})

test('ids with dots and brackets are found', () => {
  const text =
    'dag:\n  operator_list: ["a.b[1]"]\n  operator_rels: {}\n  operator_details: { "a.b[1]": { algo_name: nothing } }\n'
  expect(check(text)).toMatchObject([{ code: 'unknown_algorithm', operator_id: 'a.b[1]' }])
})

test('an input without an edge names its port, and a wrong setting its key', () => {
  const text =
    'dag:\n  operator_list: [a]\n  operator_rels: {}\n  operator_details: { a: { algo_name: algo_local_split_data, timeout: soon } }\n'
  expect(check(text)).toMatchObject([
    { code: 'input_unwired', operator_id: 'a', port: { side: 'input', index: 0 } },
    { operator_id: 'a', setting: 'timeout' },
  ])
})

test('the page says what the server says of every broken document', () => {
  const directory = new URL('../../../../packages/dag/test/document/broken/', import.meta.url)
  const names = readdirSync(directory).filter((name) => name.endsWith('.yaml.txt'))
  expect(names.length).toBeGreaterThan(50)
  for (const name of names) {
    const text = readFileSync(new URL(name, directory), 'utf8')
    const result = parse(text)
    expect(check(text), name).toEqual(result.ok ? result.warnings : result.problems)
  }
})

test('until the schemas have arrived, everything but parameters is checked', () => {
  const text = canonical.replace('max_depth: 5', 'max_depth: five')
  expect(checkText(text, catalog.all(), new Map())).toEqual([])
  const miswired = text.replace('"source_index":1', '"source_index":7')
  expect(checkText(miswired, catalog.all(), new Map())).toMatchObject([{ code: 'port_out_of_range' }])
})
