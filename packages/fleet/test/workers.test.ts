import { expect, test } from 'vitest'
import { listWorkers } from '../src/workers.ts'

const aWorker = (name: string, more = {}) => ({
  name,
  alive: true,
  queues: ['mail', `celeriac.worker.${name}`],
  concurrency: 4,
  active: 1,
  processed: 10,
  software: 'celeriac',
  lastSeenAt: 0,
  ...more,
})
const workers = [
  aWorker('w10@a', { active: 3 }),
  aWorker('w2@a', { paused: 'the disk is full' }),
  aWorker('w02@a', { paused: 'it fails', isSetAside: true }),
  aWorker('gpu@pod', { queues: ['train'], offer: { host: 'b', capacity: { labels: { card: 'h100' } } } }),
  aWorker('dead@c', { alive: false }),
]
const list = (query?: object, known = workers) =>
  listWorkers(
    {
      sites: [{ role: 'engine', survey: { list: async () => known } }],
      brokers: [{ broker: 'engine', reachable: true }],
    },
    query,
  )
const namesIn = ({ items, gone }) => [...items, ...gone].map(({ name }) => name)

test('without parameters, the list is whole and has no further fields', async () => {
  const answer = await list()
  expect(Object.keys(answer)).toEqual(['items', 'gone', 'brokers'])
  expect(namesIn(answer)).toEqual(workers.map(({ name }) => name))
})

test.each([
  [{ state: 'online' }, ['gpu@pod', 'w10@a']],
  [{ state: 'paused' }, ['w2@a']],
  [{ state: 'set_aside' }, ['w02@a']],
  [{ state: 'silent' }, ['dead@c']],
  [{ host: 'b' }, ['gpu@pod']],
  [{ host: 'a', search: ' W1' }, ['w10@a']],
  [{ queue: 'train' }, ['gpu@pod']],
  [{ label: 'card' }, ['gpu@pod']],
  [{ label: 'card=h100' }, ['gpu@pod']],
  [{ label: 'card=h1' }, []],
  [{ sort: '-active', limit: 1 }, ['w10@a']],
])('%j selects %j', async (query, names) => {
  expect(namesIn(await list(query))).toEqual(names)
})

test('pages give each worker once, although those of earlier pages leave', async () => {
  const seen: string[] = []
  let cursor
  do {
    const page = await list(
      { limit: 1, cursor },
      workers.filter(({ name }) => name !== seen[0]),
    )
    seen.push(...namesIn(page))
    cursor = page.next_cursor
  } while (cursor !== null)
  expect(seen).toEqual(['gpu@pod', 'w02@a', 'w2@a', 'w10@a', 'dead@c'])
})

test('a cursor of another order, or none at all, is refused', async () => {
  for (const cursor of [(await list({ limit: 1 })).next_cursor, 'junk'])
    await expect(list({ sort: 'active', cursor })).rejects.toThrow('the cursor does not belong')
})

test('the summary covers all pages, and its size is bounded', async () => {
  expect((await list({ limit: 0 })).summary).toMatchObject({
    workers: 4,
    concurrency: 16,
    groups: [
      { name: 'mail', workers: 3, paused: 1, set_aside: 1, silent: 1, active: 5 },
      { name: 'train', workers: 1 },
    ],
  })
  const many = Array.from({ length: 500 }, (_, n) => aWorker(`w@host${n}`, { alive: n !== 400 }))
  const { summary } = await list({ limit: 0, group_by: 'host' }, many)
  expect([summary.group_count, summary.groups.length, summary.groups[0].name]).toEqual([500, 50, 'host400'])
})
