import { deepStrictEqual } from 'node:assert/strict'
import { finish, post, postDocument, rerun, type Scenario } from '../scenario.ts'
import type { Site } from '../site.ts'

const appending = (name: string, last: string): string => `
name: upgrade-${name}
dag:
  operator_rels: { read: [store] }
  operator_details:
    read: { algo_name: read_file, params: { data_id: 7 } }
    store: { algo_name: write_sql, params: { connection: wh, table: loaded_${name}, mode: append } }
    last: { depends_on: store, ${last} }
`

async function checkRows(site: Site, when: string): Promise<void> {
  const counts =
    'select (select count(*)::int from loaded_outer) as a, (select count(*)::int from loaded_inner) as b'
  deepStrictEqual(await site.sql(counts), [{ a: 100, b: 100 }], `each row is there once ${when}`)
}

/** A run and its child have appended, and then failed. Neither a replacement nor a rerun appends again. */
export const receipts: Scenario = {
  async leave(old) {
    const gate = "algo_name: read_sql, params: { connection: wh, query: 'SELECT * FROM gate' }"
    await postDocument(old.api, 'dags', appending('inner', gate))
    const { id } = await old.api.submit(appending('outer', 'run: upgrade-inner'))
    await old.api.waitFor(id, ['failed'])
    await checkRows(old, 'before the upgrade')
    return { id }
  },
  async check(now, { id }) {
    await now.sql('create table gate as select 1 as open')
    await finish(now.api, await post(now.api, 'dags/upgrade-outer/runs', { replaces: id }))
    await checkRows(now, 'after a replacement')
    await rerun(now.api, id)
    await checkRows(now, 'after a rerun')
  },
}
