import { noResources } from '@celeriac/core'
import { FakeClock } from '@celeriac/testkit'
import { expect, test } from 'vitest'
import { WaitingWork } from '../../src/demand/waiting-work.ts'
import { Offers } from '../../src/dispatch/placement/offers.ts'
import { decodeSchedulerBeat, encodeSchedulerBeat } from '../../src/partitions/peers.ts'
import { planOf } from '../engine-harness.ts'

const needsShop = { connectionParams: ['connection'], params: { connection: 'shop' } }
const busyWorker = {
  host: 'h',
  attempts: [],
  slots: { local: { all: 1, free: 0 } },
  connections: { shop: {} },
}
const workerGroups = [
  {
    name: 'shop',
    executors: ['local'],
    concurrency: 1,
    capacity: { ...noResources, milliCpu: 1_000 },
    connections: ['shop'],
  },
]

function summarize({ waitedMs = 20_000, offer, ...more }) {
  const clock = new FakeClock()
  const offers = new Offers(clock)
  offers.heard({ hostname: 'w', offer })
  const run = {
    head: { id: 'r' },
    owner: { team: 'risk', dag: 'load' },
    plan: planOf({ a: [], b: [], plain: [] }, (id) => (id === 'plain' ? {} : needsShop)),
    tasks: [0, 1, 2].map((ordinal) => ({ ordinal, state: 'ready', readyAt: clock.now() - waitedMs })),
  }
  return new WaitingWork({ clock, offers, cache: { all: () => [{ run }] }, ...more }).summarize()
}

test.each([
  ['no worker has its connection', {}],
  ['the connection is reserved', { offer: { ...busyWorker, allow_lists: { shop: { teams: ['growth'] } } } }],
  ['an autoscaler has started nothing in ten minutes', { workerGroups, waitedMs: 600_000 }],
])('work is reported to peers with its team and need if %s', (_, situation) => {
  const { unplaced } = summarize(situation)
  const beat = decodeSchedulerBeat(encodeSchedulerBeat('live', { name: 's', partitions: [], unplaced }))
  expect(beat?.unplaced).toMatchObject([{ team: 'risk', dag: 'load', needs: 'connection:shop', count: 2 }])
})

test.each([
  ['its worker is busy', { offer: busyWorker }],
  ['it has just become ready', { waitedMs: 1_000 }],
  ['an autoscaler may be starting its worker', { workerGroups }],
  ['the scheduler cannot hear the workers', { workers: { isListening: false } }],
])('work only counts as waiting if %s', (_, situation) => {
  const longestMsByTeam = new Map([['risk', situation.waitedMs ?? 20_000]])
  expect(summarize(situation)).toMatchObject({ unplaced: [], longestMsByTeam })
})
