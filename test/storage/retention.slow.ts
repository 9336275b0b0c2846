/** Retention and housekeeping with PostgreSQL and MinIO. */
import { artifactLayout, ensureStoreId, openStore } from '@celeriac/artifacts'
import { silentLogger } from '@celeriac/runtime'
import { FakeClock } from '@celeriac/testkit'
import { randomUUID } from 'node:crypto'
import { afterAll, beforeAll, expect, onTestFinished, test, vi } from 'vitest'
import { Housekeeper } from '../../apps/scheduler/src/housekeeping/housekeeper.ts'
import { dayMs, policy, RetentionHarness } from '../../apps/scheduler/test/housekeeping/retention-harness.ts'
import { OwnMinio } from '../support/own-minio.ts'

const [winner, loser] = ['a'.repeat(16), 'b'.repeat(16)]
const logs = ['1.log.jsonl', '1.log/000000000010.jsonl']
const committed = ['1.job/record', '2/_committed.json', `2/${winner}/0/table.parquet`]
const leftovers = [`1/${loser}/0/table.parquet`, `2/${loser}/0/table.parquet`]
/** Of an attempt that the database does not know, as after a restore. */
const unknown = [`3/${loser}/0/table.parquet`]
const everything = [...logs, ...committed, ...leftovers, ...unknown]
let minio: OwnMinio

beforeAll(async () => {
  minio = await OwnMinio.start()
  for (const [name, value] of Object.entries(minio.env)) vi.stubEnv(name, value)
})
afterAll(async () => {
  await minio?.stop()
  vi.unstubAllEnvs()
})

async function setup() {
  const harness = await RetentionHarness.open()
  onTestFinished(() => harness.close())
  const artifacts = artifactLayout(`s3://${minio.bucket}/${randomUUID()}`)
  const files = openStore(artifacts.root)
  await ensureStoreId(artifacts.root)
  const write = (runId: string, names: readonly string[]) =>
    Promise.all(
      names.map((name) => files.put(`runs/${runId}/op-0/${name}`, JSON.stringify({ folder: winner }))),
    )
  return {
    harness,
    artifacts,
    files,
    write,
    retention: harness.retention({ artifacts }),
    addRun: async (daysAgo: number): Promise<string> => {
      const id = await harness.aRun(daysAgo, [])
      await write(id, everything)
      return id
    },
    namesOf: async (runId: string): Promise<Set<string>> => {
      const names = new Set<string>()
      for await (const { key } of openStore(`${artifacts.root}/runs/${runId}/op-0`).listObjects(''))
        names.add(key)
      return names
    },
  }
}

test('leftovers, logs, artifacts and runs are each deleted at their age, and foreign runs stay', async () => {
  const { retention, addRun, namesOf, write, harness } = await setup()
  const runs = [await addRun(0), await addRun(2), await addRun(31), await addRun(61), await addRun(91)]
  const foreign = randomUUID()
  await write(foreign, everything)
  expect((await retention.preview()).bytes).toBeGreaterThan(0)
  expect(await retention.passOnce({ restMs: 0 })).toMatchObject({ runs: 1, files: 4, filesFailed: 0 })
  expect(await Promise.all([...runs, foreign].map(namesOf))).toEqual(
    [
      everything,
      [...logs, ...committed, ...unknown],
      [...committed, ...unknown],
      unknown,
      [],
      everything,
    ].map((names) => new Set(names)),
  )
  expect(await harness.removals()).toEqual([])
})

test('a run is searched for leftovers only once, and keeps what its rows or a damaged marker may name', async () => {
  const { retention, addRun, namesOf, write, harness, files, artifacts } = await setup()
  const id = await addRun(2)
  const outputs = { 0: { type: 'Table', uri: `${artifacts.root}/runs/${id}/op-0/1/${winner}/0` } }
  await harness.database.sql(`update operator_tasks set result = result || '${JSON.stringify({ outputs })}'`)
  await write(id, [`1/${winner}/0/table.parquet`])
  await files.put(`runs/${id}/op-0/2/_committed.json`, '{"fold')
  await retention.passOnce({ restMs: 0 })
  expect(await namesOf(id)).toEqual(
    new Set([...everything.filter((name) => name !== leftovers[0]), `1/${winner}/0/table.parquet`]),
  )
  await write(id, leftovers)
  await retention.passOnce({ restMs: 0 })
  expect(await namesOf(id)).toContain(leftovers[0])
})

test('more objects than one request lists or deletes are all deleted', async () => {
  const { retention, harness, write, namesOf } = await setup()
  const id = await harness.aRun(61, [])
  for (let batch = 0; batch < 21; batch++)
    await write(
      id,
      Array.from({ length: 50 }, (_, part) => `2/${winner}/0/part-${batch}-${part}`),
    )
  await retention.passOnce({ restMs: 0 })
  expect(await namesOf(id)).toEqual(new Set())
  // The prefix `runs` has gone with its last object, and that is not a missing store.
  await harness.finish(id, 91)
  expect(await retention.passOnce({ restMs: 0 })).toMatchObject({ runs: 1, files: 1 })
})

test('nothing is forgotten while the store is unreachable, or is another one', async () => {
  const { retention, addRun, namesOf, harness } = await setup()
  const id = await addRun(91)
  await harness.retention({ artifacts: artifactLayout(`s3://${minio.bucket}/empty`) }).passOnce({ restMs: 0 })
  await minio.kill()
  await expect(retention.passOnce({ restMs: 0 })).rejects.toMatchObject({ code: 'STORE_UNAVAILABLE' })
  await minio.resume()
  expect(await harness.removals()).toHaveLength(1)
  expect(await namesOf(id)).toEqual(new Set(everything))
  await retention.passOnce({ restMs: 0 })
  expect([await namesOf(id), await harness.removals()]).toEqual([new Set(), []])
})

test('cache pointers are checked once a day, and only when they are as old as expired artifacts', async () => {
  const { harness, artifacts, files, addRun } = await setup()
  const [alive, dead] = [`cache/v2/${'1'.repeat(64)}`, `cache/v2/${'2'.repeat(64)}`]
  await files.put(alive, `runs/${await addRun(0)}/op-0/2/${winner}`)
  await files.put(dead, `runs/${randomUUID()}/op-0/2/${winner}`)
  const clock = new FakeClock(Date.now())
  const housekeeper = new Housekeeper({
    store: harness.store,
    artifacts,
    clock,
    policy,
    logger: silentLogger(),
  })
  const present = () => Promise.all([alive, dead].map(async (key) => (await files.get(key)) !== null))
  await housekeeper.sweepOnce()
  expect(await present()).toEqual([true, true])
  clock.advance(dayMs / 2)
  expect(await housekeeper.sweepOnce()).toBeNull()
  clock.advance(61 * dayMs)
  await housekeeper.sweepOnce()
  expect(await present()).toEqual([true, false])
})
