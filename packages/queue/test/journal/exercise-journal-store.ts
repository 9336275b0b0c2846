import { beforeAll, describe, expect, it, onTestFinished } from 'vitest'
import { archiveEvent, findArchived, sweepEvents } from '../../src/durable/event-archive.ts'

const hourMs = 3_600_000
const entry = (name, value = name) => ({ name, value })
const aWait = (more = {}) => ({
  queue: 'q',
  dueAt: Date.now() + hourMs,
  message: 'm',
  watches: [],
  isInLine: false,
  ...more,
})

/** The rules that every store of journals obeys. `open` gives `{ create(scope), close() }`. */
export function exerciseJournalStore(name, open) {
  describe(`journals in ${name}`, () => {
    let server
    beforeAll(async () => {
      server = await open()
      return () => server.close()
    })

    it('keeps an expired event for as long as an older call waits', async () => {
      const { store, write } = await setup()
      const daysAgo = (days) => Date.now() - days * 24 * hourMs
      // The store's clock cannot be moved, so its entries are made to look a day old.
      const age = (contents) => ({
        ...contents,
        entries: contents.entries.map((each) => ({ ...each, at: daysAgo(1) })),
      })
      const aged = {
        findJournals: (prefix) => store.findJournals(prefix),
        findWaits: (...given) => store.findWaits(...given),
        readJournals: async (keys) => (await store.readJournals(keys)).map(age),
      }
      const journal = {
        open: async () => aged,
        read: async (key) => (await store.readJournals([key]))[0],
        write: async (given) => (await store.writeJournals([given]))[0],
      }
      const headers = { id: 'a', celeriac_call: `${daysAgo(40)} - a` }
      const message = JSON.stringify({ message: JSON.stringify({ headers, body: '' }) })
      await write('open', 'call:a')
      await write('release', 'call:a', { wait: aWait({ message }) })
      await archiveEvent(journal, 'needed', { text: '1', at: daysAgo(39) })
      await archiveEvent(journal, 'needless', { text: '2', at: daysAgo(50) })

      await sweepEvents(journal)

      expect(await findArchived(journal, 'needed', daysAgo(40))).toMatchObject({ text: '1' })
      expect(await findArchived(journal, 'needed', daysAgo(1))).toBeUndefined()
      expect(await findArchived(journal, 'needless', 0)).toBeUndefined()
      // PostgreSQL deletes the expired journals of all scopes at once, which another test counts.
      await store.removeExpired(9)
    })

    async function setup() {
      const store = server.create(crypto.randomUUID())
      await store.start()
      onTestFinished(() => store.stop())
      const write = async (action, key, more = {}) =>
        (await store.writeJournals([{ action, key, run: 'r', entries: [], keepMs: hourMs, ...more }]))[0]
      return {
        store,
        write,
        read: async (key) => (await store.readJournals([key]))[0].entries.map(({ value }) => value),
        park: async (key, wait = {}, more = {}) => {
          await write('open', key, { entries: [entry('a')] })
          await write('release', key, { wait: aWait(wait), ...more })
        },
        take: async (leaseMs = hourMs) =>
          (await store.takeDueCalls('q', 99, leaseMs)).calls.map(({ key }) => key).sort(),
      }
    }

    it('keeps entries in order, lets the first write of a name win, and hides them from other scopes', async () => {
      const { store, read } = await setup()
      const odd = JSON.stringify('é 😀\0\ud800')
      const put = (key, ...entries) => ({ action: 'put', key, entries, keepMs: hourMs })
      const answers = await store.writeJournals([
        put('k', entry('z'), entry('b', odd)),
        put('j', entry('x')),
        put('k', entry('z', 'late')),
        put('k', entry('a')),
      ])
      expect(answers.map(({ added }) => added)).toEqual([2, 1, 0, 1])
      expect(await read('k')).toEqual(['z', odd, 'a'])
      expect(await store.findJournals('k')).toEqual(['k'])
      expect(await (await setup()).read('k')).toEqual([])
    })

    it('takes writes only from the run that opened it last', async () => {
      const { write, read } = await setup()
      await write('open', 'k', { run: 'old', entries: [entry('a')] })
      expect((await write('open', 'k')).entries).toEqual([{ ...entry('a'), at: expect.any(Number) }])
      for (const action of ['append', 'reset', 'release', 'resumed'])
        expect((await write(action, 'k', { run: 'old', entries: [entry('b')] })).isAccepted).toBe(false)
      await write('append', 'k', { entries: [entry('c')] })
      expect(await read('k')).toEqual(['a', 'c'])
      await write('reset', 'k', { entries: [entry('a', 'new')] })
      expect(await read('k')).toEqual(['new'])
      expect((await write('standby', 'k', { run: 'old', wait: aWait() })).isAccepted).toBe(true)
      await write('release', 'k')
      expect((await write('standby', 'k', { run: 'old', wait: aWait() })).isAccepted).toBe(false)
    })

    it('offers a due call until it is resumed, also after a stale run has opened it', async () => {
      const { store, write, park, take } = await setup()
      await park('k', { dueAt: 1 })
      await park('later', { isInLine: true })
      await write('open', 'k', { run: 'stale' })
      expect(await store.countWaits('q')).toEqual({ waiting: 1, due: 1, inLine: 1 })
      expect(await store.takeDueCalls('q', 9, 0)).toEqual({
        calls: [{ key: 'k', run: 'r', owner: 'stale', message: 'm' }],
        nextInMs: 0,
      })
      expect([await take(), await take()]).toEqual([['k'], []])
      await write('resumed', 'k')
      expect(await store.countWaits('q')).toEqual({ waiting: 1, due: 0, inLine: 1 })
      expect(await store.takeDueCalls('other', 9, 0)).toEqual({ calls: [], nextInMs: null })
    })

    it('wakes a call whether its event comes before, during or after its parking', async () => {
      const { write, park, take } = await setup()
      const emit = (key) => write('put', `e${key}`, { entries: [entry('v')] })
      const keys = Array.from({ length: 20 }, (_, index) => `k${index + 10}`)
      await emit('a')
      for (const key of ['a', 'b', 'never']) await park(key, { watches: ['other', `e${key}`] })
      await emit('b')
      for (const key of keys) {
        await write('open', key)
        await Promise.all([write('release', key, { wait: aWait({ watches: [`e${key}`] }) }), emit(key)])
      }
      expect(await take()).toEqual(['a', 'b', ...keys])
    })

    it('wakes calls by a prefix, and a running one at its next wait only', async () => {
      const { store, write, park, take } = await setup()
      await Promise.all([park('a1'), write('open', 'a2'), park('b')])
      await store.wakeJournals(['a'])
      await write('release', 'a2', { wait: aWait() })
      expect(await take()).toEqual(['a1', 'a2'])
      await park('a2')
      expect(await take()).toEqual([])
    })

    it('pages through the waiting calls of a prefix', async () => {
      const { store, park, write } = await setup()
      for (const key of ['a3', 'a1', 'b1', 'a4']) await park(key, { dueAt: 5 })
      await write('open', 'a2', { entries: [entry('a')] })
      const { waits, next } = await store.findWaits('a', '', 2)
      expect(waits).toMatchObject([{ key: 'a1', queue: 'q', dueAt: 5, message: 'm' }, { key: 'a3' }])
      expect(await store.findWaits('a', next, 2)).toMatchObject({ waits: [{ key: 'a4' }], next: null })
    })

    it('expires a journal unless its call waits, and purges those that do', async () => {
      const { store, write, park, read } = await setup()
      await park('waits', { watches: ['e'] }, { keepMs: 0 })
      for (const key of ['old', 'reused']) await write('put', key, { entries: [entry('a')], keepMs: 0 })
      await write('put', 'reused', { entries: [entry('a', 'new')] })
      expect(await store.removeExpired(9)).toBe(1)
      expect(await Promise.all(['waits', 'old', 'reused'].map(read))).toEqual([['a'], [], ['new']])
      expect(await store.purgeWaits('q', 9)).toBe(1)
      expect(await store.findJournals('')).toEqual(['reused'])
    })

    it('bounds, pages, finds and removes failures', async () => {
      const { store } = await setup()
      const now = Date.now()
      const failure = (key, ageMs, task = 't') => ({
        key,
        callId: `id ${key}`,
        task,
        at: now - ageMs,
        value: key,
      })
      const list = async (page) =>
        (await store.listFailures({ limit: 9, ...page })).map(({ value }) => value).join('')
      const bounds = { max: 3, keepMs: hourMs }
      await store.addFailures([failure('o', 2 * hourMs), failure('a', 9), failure('b', 5)], bounds)
      await store.addFailures([failure('c', 5, 'u'), failure('d', 1), failure('b', 0)], bounds)
      expect(await store.countFailures()).toEqual({ kept: 3, dropped: 1 })
      expect(await store.listFailures({ callId: 'id c', limit: 1 })).toEqual([failure('c', 5, 'u')])
      const pages = [
        { limit: 2 },
        { before: failure('c', 5) },
        { task: 't' },
        { since: now - 1 },
        { task: 't', callId: 'id c' },
      ]
      expect(await Promise.all(pages.map(list))).toEqual(['dc', 'b', 'db', 'd', ''])
      expect([await store.removeFailure('c'), await store.removeFailure('c'), await list({})]).toEqual([
        true,
        false,
        'db',
      ])
    })
  })
}
