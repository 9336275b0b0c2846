import { expect, test } from 'vitest'
import { catalog } from '../../../../packages/dag/test/document/documents.ts'
import { labelPort } from '../../src/graph/graph-data.ts'

test('the inputs of SQL have the names that the query uses, also in Chinese', () => {
  const sql = catalog.get('algo_local_sql')
  expect(sql.inputs.map((port) => labelPort(sql, port, true))).toEqual(['t1', 't2', 't3', 't4'])
})
