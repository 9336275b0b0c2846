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

function aLargeFleet(size: number) {
  const clock = new FakeClock()
  const counted = { steps: 0 }
  const offers = new Offers({ now: () => (counted.steps++, clock.now()) })
  const hear = (n: number, more = {}) => {
    const slots = { local: { all: 2, free: 0 } }
    const offer = {
      host: `h${n}`,
      zone: null,
      slots,
      attempts: [],
      declined: [],
      connections: { db: 'http' },
      ...more,
    }
    offers.heard({ type: 'worker-heartbeat', hostname: `w${n}`, timestamp: 0, offer })
  }
  for (let n = 0; n < size; n++) hear(n)
  const shortlist = (more = {}, accepts?) =>
    offers
      .shortlist({ executor: 'local', attemptId: 'a', home: null, ...more }, accepts)
      .map(({ worker }) => worker)
  return { clock, offers, counted, hear, shortlist }
}

test('learning a worker and placing an operator look at as many offers in any large fleet', () => {
  const [few, many] = [200, 2_000].map((size) => {
    const { counted, hear, shortlist } = aLargeFleet(size)
    counted.steps = 0
    hear(size)
    shortlist()
    return counted.steps
  })
  expect(many).toBe(few)
})

test('a shortlist has the only free worker, the only one with a connection, the holder and the home', () => {
  const { hear, shortlist } = aLargeFleet(500)
  hear(100, { slots: { local: { all: 2, free: 1 } } })
  hear(200, { connections: { lake: 'http' } })
  hear(300, { attempts: ['a'] })
  expect(shortlist({ home: { host: 'h400' } })).toEqual(
    expect.arrayContaining(['w100', 'w200', 'w300', 'w400']),
  )
  expect(shortlist({}, ({ worker }) => worker === 'w499')).toEqual(['w499'])
  expect(new Set(Array.from({ length: 80 }, () => shortlist()).flat()).size).toBe(500)
})

test('the slots of a large fleet are counted without the workers that fell silent', () => {
  const { clock, offers, hear } = aLargeFleet(500)
  const countSlots = () =>
    offers.resourceClassOf({ operator: { executor: 'local' }, connections: ['db'] })?.slots
  expect(countSlots()).toBe(1_000)
  clock.advance(4_000)
  for (let n = 0; n < 500; n += 2) hear(n)
  expect(countSlots()).toBe(500)
})
