import { deepStrictEqual } from 'node:assert/strict'
import type { ApiClient } from '../support/api-client.ts'

const appending = (name: string, last: string): string => `
name: upgrade-${name}
dag:
  operator_rels: { read: [store] }
  operator_details:
    read: { algo_name: read_file, params: { data_id: 7 } }
    store: { algo_name: write_sql, params: { connection: wh, table: loaded_${name}, mode: append } }
    last: { depends_on: store, ${last} }
`

type Sql = (text: string) => Promise<readonly object[]>

/**
 * The old release appends in a run and in its child, and then fails. The returned function has this version replace that
 * run and rerun it, checks that neither appends again, and returns the ids of all runs.
 */
export async function leaveAppendedRows(
  old: ApiClient,
  sql: Sql,
): Promise<(now: ApiClient) => Promise<string[]>> {
  const gate = "algo_name: read_sql, params: { connection: wh, query: 'SELECT * FROM gate' }"
  await old.json('POST', '/api/v1/dags', appending('inner', gate), 'application/yaml')
  const { id } = await old.submit(appending('outer', 'run: upgrade-inner'))
  await old.waitFor(id, ['failed'])
  const checkRows = async (when: string): Promise<void> => {
    const counts =
      'select (select count(*)::int from loaded_outer) as a, (select count(*)::int from loaded_inner) as b'
    deepStrictEqual(await sql(counts), [{ a: 100, b: 100 }], `each row is there once ${when}`)
  }
  await checkRows('before the upgrade')
  return async (now) => {
    await sql('create table gate as select 1 as open')
    const replacement = await now.json(
      'POST',
      '/api/v1/dags/upgrade-outer/runs',
      JSON.stringify({ replaces: id }),
    )
    const replaced = await now.waitFor(replacement.id, ['succeeded'])
    await checkRows('after a replacement')
    await now.json('POST', `/api/v1/runs/${id}/rerun`, '{}')
    const runs = [replaced, await now.waitFor(id, ['succeeded'])]
    await checkRows('after a rerun')
    return runs.flatMap((run) => [run.id, ...run.operators.flatMap((each) => each.child_run_id ?? [])])
  }
}
