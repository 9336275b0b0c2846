import { resourcesJson } from '@celeriac/contracts'
import { chooseWorker, noResources } from '@celeriac/core'
import { FakeClock } from '@celeriac/testkit'
import { expect, test } from 'vitest'
import { Offers } from '../../../src/dispatch/placement/offers.ts'

test('resources count for as long as a worker that declares them is paused', () => {
  const offers = new Offers(new FakeClock())
  offers.heard({
    type: 'worker-heartbeat',
    hostname: 'w',
    timestamp: 0,
    slots: { local: { busy: 0, free: 0 } },
    offer: {
      host: 'a',
      zone: null,
      capacity: resourcesJson(noResources),
      slots: {},
      attempts: [],
      declined: [],
    },
  })
  expect([offers.isDeclared('local'), offers.serving('local')]).toEqual([true, []])
})

test('a clock that was set back does not lengthen the wait at a worker', () => {
  const home = { worker: 'w', host: 'a', zone: null }
  const request = { demand: null, home, levelWaitMs: 100, waitedMs: -3_600_000, declines: 0 }
  const busy = { ...home, capacity: null, room: noResources, freeSlots: 0, hasLine: false }
  expect(chooseWorker(request, [busy])).toMatchObject({ waitMs: 100 })
})
