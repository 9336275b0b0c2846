/** A stored version computes what it did, even if its source would now mean something else or be refused. */
import { expect } from 'vitest'
import type { ApiClient } from '../../../support/api-client.ts'
import { finish, get, post, postDocument, rerun, upload, type Scenario } from '../scenario.ts'

/** The operator `last` gets the table of `read`. */
const documentOf = (name: string, last: string): string => `
name: stored-${name}
dag:
  operator_list: [read, last]
  operator_rels:
    read: [{ target: last, source_index: 0, target_index: 0 }]
  operator_details:
    read: { algo_name: algo_local_read_file, params: { data_id: 11 } }
    last: ${last}
`

const frames = `
      algo_name: python
      params:
        params: { shares: [1.0, 2] }
        code: |
          def run(inputs, params, ctx):
              rows = inputs[0][inputs[0].price > 1]
              ctx.value("seen", [repr(params["shares"]), str(rows.dtypes.to_dict()), rows.to_csv()])
              return rows.assign(double=rows.stock * 2)
`
const renaming = (to: string): string =>
  `{ algo_name: algo_local_select_columns, params: { rename: { price: '${to}' } } }`

/** The sets up to 0.6.0 also have documents with unknown keys and unescaped braces, with and without `edition`. */
const sources = [documentOf('braces', renaming('$${{ run.due_date }}')), documentOf('frames', frames)]

async function readResult(api: ApiClient, { id }) {
  const path = `runs/${id}/operators/last`
  const { values, state } = await get(api, path)
  const { columns, rows } = await get(api, `${path}/outputs/0/rows`)
  return { state, seen: values?.seen, columns, rows }
}

export const documents: Scenario = {
  async leave({ api }) {
    await upload(api, 'id=11&name=stock', [
      'item,stock,price,day',
      'a,1,0.5,2026-01-01',
      'b,,2.5,2026-01-02',
      'c,3,4,',
    ])
    const runs = {}
    for (const source of sources) {
      const { name } = await postDocument(api, 'dags', source)
      runs[name] = (await finish(api, await post(api, `dags/${name}/runs`))).id
    }
    return runs
  },
  async check({ api }, runs) {
    for (const [name, id] of Object.entries(runs)) {
      const stored = await readResult(api, { id })
      expect(stored.rows).not.toHaveLength(0)
      expect(await readResult(api, await finish(api, await post(api, `dags/${name}/runs`))), name).toEqual(
        stored,
      )
      expect(await readResult(api, await rerun(api, id, { from: 'last' })), name).toEqual(stored)
    }
  },
}
