/** Applies on real schedulers and PostgreSQL, which is read directly. */
import { createClient } from '@celeriac/client'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { Platform } from '../../support/platform.ts'

let platform: Platform
beforeAll(async () => {
  platform = await Platform.create('distributed')
  await platform.start({ schedulers: 2, workers: 0 })
})
afterAll(() => platform?.destroy())

const names = Array.from({ length: 12 }, (_, index) => `dag-${index + 10}`)
const clientOf = (index: number) =>
  createClient({ server: platform.schedulers[index]!.url, token: 'test-token' })
const projectOf = (release: number, members = names) => ({
  project: 'atomic',
  prune: true,
  documents: members.map((name) => ({
    file: `${name}.yaml`,
    source: `{ name: ${name}, owner: r${release}, schedule: ${release} 2 1 1 *, dag: { operator_details: { a: { wait: 1s } } } }`,
  })),
})
const query = (text: string) => platform.withDatabase(async (client) => (await client.query(text)).rows)
const dumpTables = () =>
  Promise.all(
    ['dags', 'dag_versions', 'schedules', 'audit_log'].map((table) =>
      query(`select * from ${table} order by 1, 2`),
    ),
  )
const listLiveReleases = () =>
  query(`
    select d.owner, s.spec ->> 'cron' as cron, count(*)::int
    from dags d join schedules s on s.owner_dag_id = d.id where d.archive is null group by 1, 2`)

test('concurrent applies in opposite orders take turns', async () => {
  const results = await Promise.all(
    [1, 2, 3, 4, 5, 6].map((release) =>
      clientOf(release % 2).applyDags(projectOf(release, release > 3 ? names : names.toReversed())),
    ),
  )
  // Interleaved applies would get different version numbers for different DAGs.
  const versions = results.flatMap(({ dags }) => Array.from(new Set(dags.map(({ version }) => version))))
  expect(versions.toSorted((a, b) => a - b)).toEqual([1, 2, 3, 4, 5, 6])
  expect(await listLiveReleases()).toMatchObject([{ count: 12 }])
})

test('two projects cannot make a cycle by applying at the same time', async () => {
  const apply = (index: number, name: string, operator: string) =>
    clientOf(index).applyDags({
      project: name,
      documents: [
        { file: 'dag.yaml', source: `{ name: ${name}, dag: { operator_details: { a: ${operator} } } }` },
      ],
    })
  for (let round = 0; round < 5; round++) {
    for (const name of ['ping', 'pong']) await apply(0, name, '{ wait: 1s }')
    const results = await Promise.all([
      apply(0, 'ping', '{ run: { dag: pong } }'),
      apply(1, 'pong', '{ run: { dag: ping } }'),
    ])
    expect(results.filter(({ applied }) => applied)).toHaveLength(1)
  }
})

/** Stops an apply at a lock that the test holds, and kills its scheduler there. */
const killAt = (lock: string, index: number, project: ReturnType<typeof projectOf>) =>
  platform.withDatabase(async (holder) => {
    await holder.query(`begin; ${lock}`)
    const [{ pid }] = (await holder.query('select pg_backend_pid() as pid')).rows
    const answer = clientOf(index)
      .applyDags(project)
      .catch(() => 'lost')
    const blocked = `select 1 from pg_stat_activity where ${pid} = any(pg_blocking_pids(pid)) and query ~* '^\\s*(update|insert)'`
    await expect.poll(() => query(blocked)).not.toEqual([])
    await platform.schedulers[index]!.process.stop('SIGKILL')
    expect(await answer).toBe('lost')
    await holder.query('rollback')
  })

test('a kill leaves the old state before the commit, and the new one after it', async () => {
  await clientOf(0).applyDags(projectOf(7))
  const before = await dumpTables()
  const next = projectOf(8, [...names.slice(1), 'added'])
  // Pruning comes last, so every other DAG has been written by then.
  await killAt(`select 1 from schedules where name = 'dag-10' for update`, 0, next)
  // The dry run also waits until the database has ended the dead scheduler's transaction.
  await clientOf(1).applyDags({ ...next, dry_run: true })
  expect(await dumpTables()).toEqual(before)
  // The audit log is the last write before the commit.
  await killAt('lock table audit_log in share mode', 1, next)
  const survivor = await platform.startScheduler()
  await clientOf(2).applyDags({ ...next, dry_run: true })
  expect(await dumpTables()).toEqual(before)
  await clientOf(2).applyDags(next)
  await survivor.stop('SIGKILL')
  expect(await query(`select target from audit_log where action = 'dag.archive'`)).toEqual([
    { target: 'dag-10' },
  ])
  expect(await listLiveReleases()).toEqual([{ owner: 'r8', cron: '8 2 1 1 *', count: 12 }])
})
