// outages.slow.ts has two schedulers, more kinds of outage, and clocks that jump.
import pg from 'pg'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { DatabaseDrill } from './database-drill.ts'
import { mainOutages, stoppedDatabase } from './outage-kinds.ts'
import { Outages } from './outages.ts'

let outages: Outages

beforeAll(async () => {
  // Behind a proxy, a scrape from this machine needs its token too.
  outages = await Outages.start({ schedulers: 1, env: { CELERIAC_TRUST_PROXY: 'true' } })
})
afterAll(() => outages?.destroy())

describe('under predictions, and watched by Prometheus', () => {
  const drill = new DatabaseDrill()
  beforeAll(() => drill.start(outages))
  afterAll(() => drill.stop())

  test('PostgreSQL stops: no prediction fails, and its alert is the first and the only page', async () => {
    const since = Date.now()
    await outages.expectRecoveryFrom(stoppedDatabase, async () => {
      await drill.expectOnlyPredictionsAndScrapes()
      await drill.expectOnlyAlert('CeleriacDatabaseUnavailable', since)
    })
    await drill.expectNoFailedPrediction()
    await drill.expectPagesToEnd()
  })

  test('a session holds a lock: the only page, explain and the log name it', async () => {
    const { platform, schedulers } = outages.fleet
    const since = Date.now()
    const session = new pg.Client({ connectionString: platform.databaseUrl, application_name: 'report' })
    await session.connect()
    try {
      const { pid } = (await session.query('select pg_backend_pid() as pid')).rows[0]
      await session.query('begin; lock table partitions')
      const id = await outages.submit()
      const labels = await drill.expectOnlyAlert('CeleriacDatabaseLocked', since)
      expect(labels).toMatchObject({ pid: String(pid), application: 'report' })
      const explanation = JSON.stringify(await schedulers[0]!.api.json('GET', `/api/v1/runs/${id}/explain`))
      expect(explanation).toContain(`pg_terminate_backend(${pid})`)
      expect(explanation).toContain('commits wait for a lock on partitions')
      expect(explanation).not.toContain('more schedulers')
      expect(schedulers[0]!.output).toContain(`session ${pid}`)
    } finally {
      await session.end()
    }
    await outages.expectAllToSucceed()
    await drill.expectNoFailedPrediction()
  })
})

test.each(mainOutages.filter((outage) => outage !== stoppedDatabase))(
  '$name: refused with a time to come back, then all goes on',
  (outage) => outages.expectRecoveryFrom(outage),
)

test('after all of it nothing accepted is lost, every operator has taken effect once, and nothing is left behind', () =>
  outages.expectLedgerToHold(mainOutages.length))
