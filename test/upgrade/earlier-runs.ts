/** Followers, verdicts and last values depend on earlier runs, which the old release may have made. */
import { deepStrictEqual, ok } from 'node:assert/strict'
import type { ApiClient } from '../support/api-client.ts'
import { until } from '../support/until.ts'

type Sql = <Row extends object>(text: string) => Promise<Row[]>

interface EarlierRuns {
  /** The old scheduler works alone on the migrated database. */
  fireOnOld(): Promise<void>
  /** Returns the ids of all runs. */
  check(now: ApiClient): Promise<string[]>
}

const documentOf = (name: string, head: string, operator = ''): string => `
name: earlier-${name}
${head}
dag:
  operator_details:
    read: { algo_name: read_file, params: { data_id: 70 } }
    ${operator}
`

const register = (api: ApiClient, name: string, schedule: string): Promise<unknown> =>
  api.json('POST', '/api/v1/dags', documentOf(name, `schedule: ${schedule}`), 'application/yaml')

async function listRuns(sql: Sql, name: string): Promise<string[]> {
  const rows = await sql<{ id: string }>(`
    select r.id from runs r join dags d on d.id = r.dag_id
    where d.name like 'earlier-${name}' and r.state = 'succeeded' order by r.created_at`)
  return rows.map(({ id }) => id)
}

export async function leaveEarlierRuns(old: ApiClient, sql: Sql): Promise<EarlierRuns> {
  await old.json('POST', '/api/v1/datasets?id=70&name=feed', 'a\n1\n', 'text/csv')
  await register(old, 'feed', "'0 0 1 1 *'")
  await register(old, 'follower', '{ after: [{ dag: earlier-feed }] }')
  let firings = 0
  const fire = async (api: ApiClient): Promise<void> => {
    await api.json('POST', '/api/v1/schedules/earlier-feed/trigger')
    firings += 1
    await until(async () => deepStrictEqual((await listRuns(sql, 'follower')).length, firings), {
      timeoutMs: 120_000,
    })
  }
  return {
    async fireOnOld() {
      await fire(old)
      await fire(old)
      await old.json('POST', '/api/v1/datasets?id=70&name=feed&replace=true', 'a\n1\n2\n', 'text/csv')
    },
    async check(now) {
      await fire(now)
      await until(() => checkVerdicts(now, sql))
      const { files } = await now.json<{ files: { rows: number }[] }>('GET', '/api/v1/datasets/70')
      deepStrictEqual(
        files.map(({ rows }) => rows),
        [2, 1],
        'the uploads before and after the migration are listed',
      )
      await checkHeldFiring(now, sql)
      await checkLastValue(now, sql)
      return listRuns(sql, '%')
    },
  }
}

async function checkVerdicts(now: ApiClient, sql: Sql): Promise<void> {
  const codes = []
  for (const id of await listRuns(sql, 'feed')) {
    const { operators } = await now.json<{ operators: { warnings?: { code: string }[] }[] }>(
      'GET',
      `/api/v1/runs/${id}`,
    )
    codes.push(operators.flatMap(({ warnings = [] }) => warnings.map(({ code }) => code)))
  }
  deepStrictEqual(codes, [[], ['input_unchanged'], []], 'the runs of the old scheduler are judged in order')
}

async function checkHeldFiring(now: ApiClient, sql: Sql): Promise<void> {
  const schedule = {
    name: 'held',
    when: { every: 2, after: [{ dag: 'earlier-feed' }] },
    target: { dag: 'earlier-follower' },
  }
  await now.json('POST', '/api/v1/schedules', JSON.stringify(schedule))
  await until(async () => {
    ok(
      (await sql('select id from schedule_firings where is_held')).length > 0,
      'a firing waits for the old schedule',
    )
  })
  await now.json('PATCH', '/api/v1/schedules/held', '{"enabled":false}')
}

async function checkLastValue(now: ApiClient, sql: Sql): Promise<void> {
  const since = 'since: { algo_name: last_value, params: { operator: read, name: rows, default: 0 } }'
  for (const value of [0, 2]) {
    const { id } = await now.submit(documentOf('cursor', '', since))
    await now.waitFor(id, ['succeeded'])
    const read = `select result #> '{values,result}' as value from operator_tasks where run_id = '${id}' and result -> 'values' ? 'key'`
    deepStrictEqual(await sql(read), [{ value }], 'the migrated database keeps last values')
  }
}
