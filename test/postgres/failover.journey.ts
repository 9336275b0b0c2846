import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { createPgStore, createPgTaskResultStore, migrate, resolveDirectUrl } from '@celeriac/store'
import { PgDatabase } from '../../packages/store/src/pg-database.ts'
import { readLedger } from '../chaos/evidence.ts'
import { Submitter } from '../chaos/submitter.ts'
import { finalStates } from '../support/api-client.ts'
import type { Fleet } from '../support/fleet.ts'
import { OwnPostgres } from '../support/own-postgres.ts'
import { Platform } from '../support/platform.ts'
import { runCommand } from '../support/processes.ts'
import { until } from '../support/until.ts'

async function aCluster(): Promise<{ primary: OwnPostgres; standby: OwnPostgres; url: string }> {
  const primary = await OwnPostgres.start()
  onTestFinished(() => primary.destroy())
  await migrate({ url: primary.url })
  const standby = await primary.startStandby({ isSynchronous: true })
  onTestFinished(() => standby.destroy())
  const hosts = [standby, primary].map(({ port }) => `127.0.0.1:${port}`).join()
  return {
    primary,
    standby,
    url: `postgres://postgres:secret@${hosts}/postgres?target_session_attrs=read-write`,
  }
}

const port = { name: 'port', text: 'select inet_server_port() as port' }

test('every kind of connection passes over a standby, and says so if it is all that is left', async () => {
  const { primary, standby, url } = await aCluster()
  const [store, results] = [createPgStore({ url }), createPgTaskResultStore({ url })]
  for (const each of [store, results]) {
    onTestFinished(() => each.stop())
    await each.start()
  }
  await store.claimPartition({ partition: 0, owner: 'a' })
  expect(await resolveDirectUrl(url)).toContain(`port=${primary.port}&`)
  const migrated = await runCommand(['migrate'], { CELERIAC_DATABASE_URL: url })
  expect(migrated).toMatchObject({ code: 0, stderr: expect.stringContaining('postgres:***@') })
  await expect(migrate({ url: standby.url })).rejects.toThrow('read-only, because it is a standby')

  await primary.stop()
  const reasons = new RegExp(
    `no primary is reachable: 127.0.0.1:${standby.port}: it is a standby; .*ECONNREFUSED`,
  )
  const refused = await runCommand(['migrate'], { CELERIAC_DATABASE_URL: url })
  expect(refused).toMatchObject({ code: 69, stderr: expect.stringMatching(reasons) })
  expect(refused.stderr).not.toContain('secret')
  await expect(store.ping()).rejects.toThrow('it is a standby')
  await expect(store.listRuns({ limit: 1 })).rejects.toThrow('it is a standby')

  await standby.promote()
  await store.ping()
  expect(await store.claimPartition({ partition: 0, owner: 'b' })).toMatchObject({ epoch: 2 })
})

test('a call that hangs on a silent primary ends when the new one is found', async () => {
  const { primary, standby, url } = await aCluster()
  // Without a time limit, only the change of host can end the call.
  const database = new PgDatabase({ url, statementTimeoutMs: 0, poolSize: 1 })
  onTestFinished(() => database.close())
  await database.open()
  expect(await database.call(port)).toEqual([{ port: primary.port }])
  await primary.freeze()
  const hanging = expect(database.call(port)).rejects.toThrow('terminated')
  await standby.promote()
  await until(() => database.ask(port, (rows) => expect(rows).toEqual([{ port: standby.port }])))
  await hanging
  expect(await database.call(port)).toEqual([{ port: standby.port }])
})

test('open connections leave a primary that is made read-only for a switchover', async () => {
  const { primary, standby, url } = await aCluster()
  const store = createPgStore({ url })
  onTestFinished(() => store.stop())
  await store.start()
  await store.ping()
  await primary.configure({ default_transaction_read_only: 'on' })
  await standby.promote()
  await expect(store.ping()).rejects.toThrow('read-only')
  await until(() => store.claimPartition({ partition: 0, owner: 'moved' }))
  expect(await standby.sql('select owner from partitions')).toEqual([{ owner: 'moved' }])
})

test('a primary that crashes under load costs neither a run nor an attempt', async () => {
  const { primary, standby, url } = await aCluster()
  const platform = await Platform.create('distributed')
  onTestFinished(() => platform.destroy())
  platform.env['CELERIAC_DATABASE_URL'] = url
  platform.env['CELERIAC_ALGORITHMS_DIR'] = join(import.meta.dirname, '../chaos/algorithms')
  await platform.start({ schedulers: 2, concurrency: 4 })
  const ledger = join(platform.scratchDir, 'ledger.jsonl')
  const submitter = new Submitter(platform as unknown as Fleet, ledger)
  const ids = ['a', 'b', 'c']
  const operators = ids.map((id, index) => ({
    id,
    upstream: ids.slice(0, index),
    seconds: 0.1,
    fails: false,
  }))
  const runs = 30
  const load = (async () => {
    for (let index = 0; index < runs; index++) {
      await submitter.submit({ name: `run-${index}`, operators, endOf: {}, end: 'succeeded' })
      // Keeps about four runs open, so that the crash meets submissions as well as attempts.
      const earlier = submitter.accepted.at(-4)
      if (earlier) await platform.api.waitFor(earlier.id, finalStates)
    }
  })()

  await expect.poll(() => submitter.accepted.length).toBeGreaterThanOrEqual(10)
  await primary.stop('immediate')
  const readiness = async (): Promise<string> => (await fetch(`${platform.api.url}/readyz`)).text()
  await expect.poll(readiness).toContain('it is a standby')
  expect(submitter.accepted.length).toBeLessThan(runs)
  await standby.promote()
  await load

  for (const { id } of submitter.accepted) {
    const run = await platform.api.waitFor(id, finalStates)
    expect(run.operators).toMatchObject(ids.map(() => ({ state: 'succeeded', attempt: 1 })))
  }
  expect(await standby.sql('select count(*)::int as runs from runs')).toEqual([{ runs }])
  expect(await readLedger(ledger)).toHaveLength(runs * ids.length)
})
