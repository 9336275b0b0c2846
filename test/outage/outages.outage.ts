// outages.slow.ts has two schedulers, more kinds of outage, and clocks that jump.
import { afterAll, beforeAll, test } from 'vitest'
import { mainOutages } from './outage-kinds.ts'
import { Outages } from './outages.ts'

let outages: Outages

beforeAll(async () => {
  outages = await Outages.start({ schedulers: 1 })
})
afterAll(() => outages?.destroy())

test.each(mainOutages)('$name: refused with a time to come back, then all goes on', (outage) =>
  outages.expectRecoveryFrom(outage),
)

test('after all of it nothing accepted is lost, every operator has taken effect once, and nothing is left behind', () =>
  outages.expectLedgerToHold(mainOutages.length))
