import { randomUUID } from 'node:crypto'
import type { LineEntry, LineExchange, TaskLineStore } from '@celeriac/core'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import type { LimitStoreFixture } from './exercise-limit-store.ts'

const long = 600_000

/** The contract of the lines of a limit store. */
export function exerciseLineStore(name: string, open: () => Promise<LimitStoreFixture>): void {
  describe(`the lines in ${name}`, () => {
    let fixture: LimitStoreFixture
    let store: TaskLineStore
    beforeAll(async () => {
      fixture = await open()
      store = fixture.create() as TaskLineStore
      await store.start()
    })
    afterAll(async () => {
      await store.stop()
      await fixture.close()
    })

    /** Gives a test its own queue, keys and ids. In a line, `A` stands for a lease key and `R` for a rate. */
    function setUp(rules: Record<string, number> = { A: 1, B: 1, R: long }) {
      const own = randomUUID()
      const lineOf = (keys: string) =>
        keys.replaceAll(/\w/g, (key) => `${key}=${key === 'R' ? 'rate' : 'concurrency'}:${own}${key}`)
      const entry = (id: string, keys: string, { group = '', ...rest }: Partial<LineEntry> = {}) => ({
        id: own + id,
        line: lineOf(keys),
        group: group && own + group,
        delayMs: 0,
        rank: 0,
        note: `"ü" ${id}`,
        generation: 0,
        priority: 0,
        message: id,
        hasCopy: false,
        ...rest,
      })
      const exchange = (request: Partial<LineExchange> = {}) =>
        store.exchangeCalls({
          queue: own,
          token: randomUUID(),
          rules,
          leaseMs: long,
          releases: [],
          ends: [],
          entries: [],
          slots: 0,
          reviews: 0,
          ...request,
        })
      const end = (claims, outcome = 'ended') => ({
        ends: claims.map(({ id, holder }) => ({ id, holder, outcome })),
        releases: claims.flatMap(({ line, holder }) =>
          (line.match(/concurrency:\S+/g) ?? []).map((key) => ({ key, holder })),
        ),
      })
      /** Runs the calls one after the other, and names them. */
      const drain = async (request = {}) => {
        const ran: string[] = []
        for (let { claims } = await exchange({ slots: 1, ...request }); claims.length > 0;) {
          ran.push(claims[0].message)
          ;({ claims } = await exchange({ slots: 1, ...request, ...end(claims) }))
        }
        return ran
      }
      return { own, entry, exchange, end, drain }
    }
    const messages = ({ claims }) => claims.map(({ message }) => message)

    it('starts the calls of a line by priority and age, and lets lines take turns', async () => {
      const { entry, exchange, drain } = setUp()
      const entries = [
        ...['a1', 'a2', 'a3'].map((id) => entry(id, 'A', { priority: 5 })),
        ...['b1', 'b2'].map((id) => entry(id, 'B', { priority: 5 })),
        entry('urgent', 'B', { priority: 1 }),
      ]
      expect(await exchange({ entries })).toMatchObject({ waiting: 6, readyInMs: 0, reviewInMs: null })
      expect(await drain()).toEqual(['urgent', 'a1', 'b1', 'a2', 'b2', 'a3'])
      expect(await exchange()).toMatchObject({ waiting: 0, readyInMs: null, claims: [] })
    })

    it('does not store a call that starts at once, and stores a repeated one once', async () => {
      const { own, entry, exchange } = setUp()
      const entries = [entry('1', 'A'), entry('2', 'A'), entry('2', 'A')]
      const answer = await exchange({ entries, slots: 5 })
      expect(answer).toMatchObject({ waiting: 1, claims: [{ id: `${own}1`, message: null, note: '"ü" 1' }] })
      expect(answer.readyInMs).toBeGreaterThan(0)
      expect(await store.countCalls(own)).toBe(1)
    })

    it('keeps the limits, the order of each line and every slot busy, whether calls start at once or wait', async () => {
      const limits = { A: 1, B: 2, C: 1, D: 3, E: 1 }
      const { own, entry, exchange, end } = setUp(limits)
      let seed = 7
      const draw = (count: number) => (seed = (seed * 48_271) % 2_147_483_647) % count
      const [waiting, running] = [[], []]
      const isFull = (key) => running.filter(({ keys }) => keys.includes(key)).length >= limits[key]
      for (let step = 0; step < 300 || waiting.length > 0; step++) {
        const arrivals = Array.from({ length: step < 300 && waiting.length < 3 ? draw(4) : 0 }, (_, at) => ({
          id: `${step}-${at}`,
          keys: ['A', 'B', 'C', 'D', 'E', 'A D', 'B C'][draw(7)],
          priority: draw(8) === 0 ? 0 : 5,
        }))
        waiting.push(...arrivals)
        const [ended, slots] = [running.splice(0, draw(5)).map(({ claim }) => claim), draw(6)]
        const entries = arrivals.map(({ id, keys, priority }) => entry(id, keys, { priority }))
        const answer = await exchange({ entries, slots, ...end(ended) })
        for (const claim of answer.claims) {
          const call = waiting.find(({ id }) => own + id === claim.id)
          const line = waiting.filter(({ keys }) => keys === call.keys)
          expect(line.toSorted((a, b) => a.priority - b.priority)[0]).toBe(call)
          expect(call.keys.split(' ').filter(isFull)).toEqual([])
          running.push({ ...waiting.splice(waiting.indexOf(call), 1)[0], claim })
        }
        const startable = waiting.filter(({ keys }) => !keys.split(' ').some(isFull))
        expect(answer.claims.length).toBe(
          startable.length > 0 ? slots : Math.min(slots, answer.claims.length),
        )
        expect(answer.waiting).toBe(waiting.length)
      }
    })

    it.each([['A'], ['B', 'C B']])(
      'stores the first call that must wait after many that did not (%#)',
      async (...lines) => {
        const { entry, exchange, end, drain } = setUp({ A: 1, B: 1, C: 1 })
        let claims = []
        for (let n = 0; n < 12; n++) {
          ;({ claims } = await exchange({ entries: [entry(`${n}`, 'A')], slots: 1, ...end(claims) }))
          expect(claims).toMatchObject([{ message: null, note: `"ü" ${n}`, returns: 0, startInMs: 0 }])
        }
        const answer = await exchange({ entries: lines.map((line) => entry(line[0], line)), slots: 2 })
        await exchange(end([...claims, ...answer.claims]))
        expect(await drain()).toEqual([lines.at(-1)[0]])
      },
    )

    it('takes the value of a limit from a line that has one', async () => {
      const { own, entry, exchange } = setUp()
      const lines = [`#2=concurrency:${own}`, `#600000.5=rate:${own}`]
      const entries = lines.flatMap((line, at) => [1, 2, 3].map((n) => entry(`${at}${n}`, '', { line })))
      const { claims } = await exchange({ entries, slots: 9 })
      expect(claims.map(({ line }) => lines.indexOf(line))).toEqual([0, 1, 0])
    })

    it('has a line reviewed when its first call gets another value', async () => {
      const { own, entry, exchange } = setUp()
      await exchange({ entries: ['1', '2', '3'].map((id) => entry(id, '', { line: `#1=${own}` })) })
      const [{ id, holder }] = (await exchange({ slots: 1 })).claims
      const place = { line: `#2=${own}`, delayMs: 0, group: '', rank: 0, note: '' }
      const answer = await exchange({ ends: [{ id, holder, outcome: 'returned', place }], reviews: 9 })
      expect(messages(answer)).toEqual(['2', '3'])
    })

    it('starts a call with two rates at the later of their turns', async () => {
      const { own, entry, exchange } = setUp({ R: 4, S: 1 })
      const entries = ['1', '2'].map((id) => entry(id, '', { line: `R=rate:${own}R S=rate:${own}S` }))
      const { claims } = await exchange({ entries, slots: 9 })
      expect(claims.map(({ startInMs }) => Math.round(startInMs))).toEqual([0, 4])
    })

    it.each(['A', 'R'])('starts no call of %s until its longest hold is over', async (rule) => {
      for (const holdMs of [long, 20]) {
        const { entry, exchange } = setUp({ A: 5, R: 1 })
        const [{ line, holder }] = (await exchange({ entries: [entry('1', rule)], slots: 1 })).claims
        const key = line.slice(2)
        await store.holdKey({ key, holdMs })
        await store.holdKey({ key, holdMs: 1 })
        await exchange({ entries: [entry('2', rule)], releases: [{ key, holder }] })
        if (holdMs === long) expect((await exchange({ slots: 1 })).readyInMs).toBeGreaterThan(long / 2)
        else await expect.poll(async () => messages(await exchange({ slots: 1 }))).toEqual(['2'])
      }
    })

    it('grants no more than the limit, however many workers ask at once', async () => {
      const { entry, exchange } = setUp({ A: 3 })
      await exchange({ entries: Array.from({ length: 20 }, (_, n) => entry(`${n}`, 'A')) })
      const answers = await Promise.all(Array.from({ length: 10 }, () => exchange({ slots: 2 })))
      expect(answers.flatMap(messages).toSorted((a, b) => a - b)).toEqual(['0', '1', '2'])
    })

    it('passes a shared key from line to line, without holding up a line that lacks another key', async () => {
      const { entry, exchange, end } = setUp({ A: 1, B: 1, C: 1 })
      await exchange({
        entries: [entry('blocks', 'A'), entry('ac', 'A C'), entry('bc1', 'B C'), entry('bc2', 'B C')],
      })
      const first = await exchange({ slots: 9 })
      expect(messages(first)).toEqual(['blocks', 'bc1'])
      const second = await exchange({ slots: 9, ...end(first.claims) })
      expect(messages(second)).toEqual(['ac'])
      expect(messages(await exchange({ slots: 9, ...end(second.claims) }))).toEqual(['bc2'])
    })

    it('leaves a shared key to another queue that has waited longer', async () => {
      const { own, entry, exchange, end } = setUp()
      const other = { queue: `${own} other` }
      await exchange({ entries: [entry('1', 'A'), entry('2', 'A')] })
      const { claims } = await exchange({ slots: 1 })
      const { now } = await exchange({ ...other, entries: [entry('other', 'A')], slots: 1 })
      await expect.poll(async () => (await exchange({ ...other, slots: 1 })).now).toBeGreaterThan(now + 1_100)
      expect(messages(await exchange({ slots: 1, ...end(claims) }))).toEqual([])
      expect(messages(await exchange({ ...other, slots: 1 }))).toEqual(['other'])
    })

    it('applies a new rate to the calls that wait, and takes back a turn that was not used', async () => {
      const { own, entry, exchange } = setUp()
      await exchange({ entries: ['1', '2', '3'].map((id) => entry(id, 'R')) })
      const { claims, readyInMs } = await exchange({ slots: 9 })
      expect([claims.length, Math.round(readyInMs / long)]).toEqual([1, 1])
      const releases = [{ key: `rate:${own}R`, holder: claims[0].holder }]
      expect(messages(await exchange({ slots: 9, releases }))).toEqual(['2'])
      await expect.poll(async () => messages(await exchange({ slots: 9, rules: { R: 1 } }))).toEqual(['3'])
    })

    it('returns an expired claim to the head of its line, unless its holder has renewed it', async () => {
      const { entry, exchange, drain, end } = setUp()
      await exchange({ entries: [entry('lost', 'A'), entry('next', 'A'), entry('alive', 'B')] })
      const token = randomUUID()
      await store.acquireLease({ key: `claim:${token}.1`, holder: `${token}.1`, max: 1, leaseMs: long })
      const { claims } = await exchange({ token, slots: 2, leaseMs: 30 })
      await expect.poll(exchange).toMatchObject({ waiting: 2 })
      expect(await exchange(end([claims[0]]))).toMatchObject({ waiting: 2 })
      const again = await exchange({ slots: 1 })
      expect(again.claims).toMatchObject([{ message: 'lost', returns: 1 }])
      await exchange(end(again.claims, 'returned'))
      expect(await drain()).toEqual(['lost', 'next'])
    })

    it('lets one call of a group lead, and keeps its place for a later generation', async () => {
      const { entry, exchange, end, drain } = setUp({ A: 9 })
      const member = (id: string, rest = {}) => entry(id, 'A', { group: 'g', rank: 5, ...rest })
      await exchange({ entries: [member('1'), member('2'), member('urgent', { rank: 2 })] })
      const { claims } = await exchange({ slots: 9 })
      expect(messages({ claims })).toEqual(['urgent'])
      const { line, group, rank, note } = entry('', '', { group: 'g', rank: 2 })
      const ends = [{ ...end(claims, 'returned').ends[0], place: { line, group, rank, note, delayMs: long } }]
      const away = await exchange({ ends, entries: [member('late', { rank: 1 })], slots: 9, reviews: 9 })
      expect([away.claims, Math.round(away.reviewInMs / long)]).toEqual([[], 1])
      await exchange({ entries: [member('urgent', { rank: 2, generation: 1, message: 'retry' })] })
      expect(await drain()).toEqual(['retry', 'late', '1', '2'])
    })

    it('has all followers of an answered call reviewed, however many they are', async () => {
      const { entry, exchange, end } = setUp()
      const entries = Array.from({ length: 1_050 }, (_, n) => entry(`${n}`, 'A', { group: 'g' }))
      let answer = await exchange({ entries, slots: 9 })
      const lines: string[] = []
      while (answer.claims.length > 0) {
        lines.push(...answer.claims.map(({ line }) => line))
        answer = await exchange({ ...end(answer.claims, 'answered'), slots: 9, reviews: 600 })
      }
      expect([lines.length, lines.filter(Boolean).length, answer.waiting]).toEqual([1_050, 1, 0])
    })

    it('wakes a call for review, and puts it back in its place', async () => {
      const { own, entry, exchange, end, drain } = setUp()
      await exchange({ entries: ['1', '2x', '3'].map((id) => entry(id, 'A')) })
      expect(await store.wakeCalls([`${own}2`, `${own}7`])).toBe(1)
      const { claims } = await exchange({ reviews: 9 })
      expect(claims).toMatchObject([{ message: '2x', line: '' }])
      expect(await store.readCalls?.(`${own}2`)).toMatchObject([{ isClaimed: false }])
      await exchange(end(claims, 'returned'))
      expect(await drain()).toEqual(['1', '2x', '3'])
    })

    it("purges one queue's waiting calls, and hands their groups on", async () => {
      const { own, entry, exchange, drain, end } = setUp()
      const other = { queue: `${own} other` }
      const bulk = Array.from({ length: 1_100 }, (_, n) => entry(`${n}`, 'A'))
      await exchange({ entries: bulk })
      const { claims } = await exchange({
        slots: 1,
        entries: [entry('leader', 'B', { group: 'g', priority: 9 })],
      })
      await exchange({ ...other, entries: [entry('follower', 'B', { group: 'g' })] })
      expect([await store.purgeCalls(own), await store.countCalls(own)]).toEqual([1_100, 0])
      await exchange(end(claims, 'returned'))
      expect([await drain(), await drain(other)]).toEqual([['0'], ['follower']])
    })

    it('tells a copy whether its call is stored, has ended or is unknown, if it may lose data', async () => {
      const { own, entry, exchange, end } = setUp()
      const { now: storedAt } = await exchange({
        entries: ['1', '2'].map((id) => entry(id, 'A', { hasCopy: true })),
      })
      const { now } = await exchange(end((await exchange({ slots: 1 })).claims))
      const checks = [
        ...['1', '2', '3'].map((id) => ({ id: own + id, storedAt })),
        { id: `${own}1`, storedAt: now + 1 },
      ]
      const expected = name === 'PostgreSQL' ? undefined : ['ended', 'stored', 'lost', 'lost']
      expect(await store.checkCopies?.(checks)).toEqual(expected)
    })
  })
}
