// outages.slow.ts has two schedulers, more kinds of outage, and clocks that jump.
import { afterAll, beforeAll, describe, test } from 'vitest'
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
})

test.each(mainOutages.filter((outage) => outage !== stoppedDatabase))(
  '$name: refused with a time to come back, then all goes on',
  (outage) => outages.expectRecoveryFrom(outage),
)

test('after all of it nothing accepted is lost, every operator has taken effect once, and nothing is left behind', () =>
  outages.expectLedgerToHold(mainOutages.length))
