/**
 * What a released version has written is migrated and goes on: runs that have ended, run and wait, and schedules that are
 * due. `released` has the rows of a scheduler that was killed, by commit, of the tables that runs and schedules are in.
 */
import { migrate } from '@celeriac/store'
import { createTestDatabase, type TestDatabase } from '@celeriac/testkit'
import { readdir, readFile } from 'node:fs/promises'
import { expect, onTestFinished, test } from 'vitest'
import { BeatHarness } from '../../../../packages/workflows/test/beat/beat-harness.ts'
import { EngineHarness } from '../../../../packages/engine/test/engine-harness.ts'

const folder = new URL('../../../../packages/store/migrations/', import.meta.url)

/** The schema up to the migration of this number, noted as versions before `schema_migrations.kind` noted it. */
async function migrateTo(database: TestDatabase, last: string): Promise<void> {
  await database.sql(
    'create table schema_migrations (name text primary key, applied_at timestamptz(3) not null)',
  )
  const files = (await readdir(folder)).filter((file) => file.endsWith('.sql') && file.slice(0, 4) <= last)
  for (const file of files.toSorted()) {
    await database.sql(await readFile(new URL(file, folder), 'utf8'))
    await database.sql('insert into schema_migrations values ($1, now())', [file.slice(0, -'.sql'.length)])
  }
}

async function releasedDatabase(commit: string, lastMigration: string): Promise<TestDatabase> {
  const database = await createTestDatabase({ isMigrated: false })
  onTestFinished(() => database.drop())
  await migrateTo(database, lastMigration)
  await database.sql(await readFile(new URL(`released/${commit}.sql`, import.meta.url), 'utf8'))
  await migrate({ url: database.url })
  return { ...database, drop: () => Promise.resolve() }
}

test('a database of d37ee63 keeps its runs and schedules, and goes on with them', async () => {
  const database = await releasedDatabase('d37ee63', '0010')
  const runs = await database.sql<{ id: string; state: string }>('select id, state from runs order by id')
  expect(runs.map(({ state }) => state).toSorted()).toEqual([
    ...Array<string>(4).fill('running'),
    ...Array<string>(2).fill('succeeded'),
  ])
  const harness = await EngineHarness.create({ broker: 'memory', database })
  onTestFinished(() => harness.close())
  await harness.startWorker()
  await harness.startEngine('new')
  for (const { id } of runs) {
    const { tasks } = await harness.waitFor(id, 'succeeded')
    expect(tasks.map(({ state }) => state)).toEqual(['succeeded', 'succeeded'])
  }

  const { store } = harness
  const scheduled = await database.sql<{ id: string }>(
    `select id from runs where submitted_by like 'schedule:%'`,
  )
  for (const { id } of runs) {
    const { trigger, isDraft, movesAliases } = (await store.findRunHead(id))!
    const expected = scheduled.some((run) => run.id === id) ? 'schedule' : undefined
    expect([trigger, isDraft, movesAliases]).toEqual([expected, undefined, undefined])
  }
  // The admission that the old version gave does not count for a rerun.
  const { id: rerunId } = runs[0]!
  const from = (await store.findRun(rerunId))!.plan.operators[0]!.id
  await harness.tell({ event: 'run.rerun', run_id: rerunId, from, only: false, queued: true })
  expect((await harness.waitFor(rerunId, 'queued')).isAdmitted).toBe(false)
  await store.admitRuns({ maxActiveRuns: null, limit: 10, countOpenTo: 0 })
  expect((await harness.waitFor(rerunId, 'succeeded')).tasks.map(({ attempt }) => attempt)).toEqual([2, 2])

  const beats = await BeatHarness.create(database)
  onTestFinished(() => beats.close())
  const often = (await store.findSchedule('often'))!
  const before = await beats.firings(often)
  await (await beats.beat({ broker: await harness.connect() })).passOnce()
  const [missed, fired, ...more] = (await beats.firings(often)).slice(before.length)
  // Tracking begins at the last due time of the old release, so all the time since then is recorded as missed.
  const lastDueAt = before.findLast(({ cause }) => cause === 'due')?.dueAt
  expect(often.tracked).toEqual({ startAt: lastDueAt, endAt: lastDueAt })
  expect(missed).toMatchObject({ reason: 'missed', intervalStart: lastDueAt, dueAt: fired?.intervalStart })
  expect([fired?.state, more]).toEqual(['started', []])
  await harness.waitFor(fired!.id, 'succeeded')
  expect((await store.findDagVersion({ idOrName: 'nightly' }))?.version).toBe(2)
  expect((await store.findSchedule('nightly'))?.spec).toEqual({ cron: '0 3 * * *', timezone: 'UTC' })
  // An abbreviation was a time zone then: the schedule was left alone until its time came, and has its next one now.
  const zone = (await store.findSchedule('zone'))!
  expect(zone.spec).toEqual({ cron: '0 9 * * 1-5', timezone: 'CST' })
  await beats.dueNow(zone)
  await (await beats.beat({ broker: await harness.connect() })).passOnce()
  expect((await store.findSchedule('zone'))?.nextDueAt).toBeGreaterThan(await store.readClock())
})
