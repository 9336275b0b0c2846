import { expect, test } from 'vitest'
import { parsed } from '../../../packages/dag/test/document/documents.ts'
import { feedsLookup } from '../src/preview/lookups.ts'

const read = { algo_name: 'read_file', params: { dataset: 1 } }
const join = { algo_name: 'join', params: { keys: ['id'] } }
const sql = (query) => ({ algo_name: 'sql', params: { query } })

test.each([
  [join, 'planes', ['planes']],
  [join, 'flights', []],
  [sql('SELECT * FROM t1 LEFT JOIN t2 USING (id)'), 'planes', ['planes']],
  [sql('SELECT * FROM t1 UNION SELECT * FROM t2'), 'planes', []],
])('a preview of %j with %s on the right takes no sample of %j', (both, right, whole) => {
  const rels = {
    flights: [{ target: 'both', target_index: 0 }],
    planes: [],
    unique: [{ target: 'both', target_index: 1 }],
  }
  rels[right].push('unique')
  const details = { flights: read, planes: read, unique: { algo_name: 'deduplicate' }, both }
  const { plan } = parsed(JSON.stringify({ dag: { operator_details: details, operator_rels: rels } }))
  expect(plan.operators.filter((each) => feedsLookup(plan, each)).map(({ id }) => id)).toEqual(whole)
})
