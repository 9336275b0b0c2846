import { chain, chord, group } from '@celeriac/tasks'
import { expect, it } from 'vitest'
import { z } from 'zod'
import { sweepEvents } from '../../src/durable/event-archive.ts'
import { setup } from './durable-app.ts'

const day = 86_400

it('gives a call the event that came early in its long sleep, although the name is used again', async () => {
  const { app, queue, start } = await setup(async ({ id, sleep, waitFor }) => {
    await sleep('trial', id * day)
    return waitFor('paid', { timeout: 1 })
  })
  const sleeping = await start({ id: 60 })
  await queue.advance(day)
  await app.emit('paid', 'first')
  await queue.advance(8 * day)
  expect(await (await start({ id: 0 })).get()).toBeNull()
  expect(await app.emit('paid', 'second')).toBe(true)
  const later = await start({ id: 40 })
  for (let count = 0; count < 50; count++) {
    await queue.advance(day)
    await sweepEvents((await app.forWorker()).limits.journal)
  }
  expect([await later.get(), await sleeping.get()]).toEqual(['second', 'first'])
})

it('deletes an event once no open call can need it', async () => {
  const { app, queue, limits } = await setup(() => null)
  await app.emit('paid')
  for (let count = 0; count < 24; count++) {
    await queue.advance(day)
    await sweepEvents(limits.journal)
  }
  const keys = await limits.journal.inMemory.findJournals('')
  expect(keys.filter((key) => /^(?:event|archive|emitted):/.test(key))).toEqual([])
})

it.each([
  ['a chain', ({ add }) => chain(add.si(1, 'a'), add.s('b'), add.s('fails'), add.s('c')), 5],
  ['a chord', ({ add, sum }) => chord([add.si(1, 'a'), chain(add.si(1, 'b'), add.s('fails'))], sum.s()), 5],
  [
    'the body of a chord',
    ({ add, sum }) => chain(chord([add.si(1, 'a'), add.si(1, 'b')], sum.s()), add.s('fails')),
    5,
  ],
  ['a group of chains', ({ add }) => group(chain(add.si(1, 'a'), add.s('fails')), add.si(1, 'b')), [3, 2]],
  ['a chain with a durable task', ({ add, inner }) => chain(add.si(1, 'a'), inner.s()), 3],
])('a retry resumes %s at the task that has failed', async (_what, compose, value) => {
  const { app, code, start } = await setup(null)
  const ran: string[] = []
  let isBroken = true
  const work = (number: number, name: string) => {
    if (name === 'fails' && isBroken) throw new Error('broken')
    ran.push(name)
    return number + 1
  }
  const add = app.task('add', z.tuple([z.number(), z.string()]), (given) => work(...given))
  const sum = app.task(
    'sum',
    z.tuple([z.array(z.number())]),
    ([[left, right]]) => (ran.push('sum'), left + right),
  )
  const steps = async ([number], { step }) => {
    await step('first', () => work(0, 'first'))
    return step('second', () => work(number, 'fails'))
  }
  const inner = app.task('inner', z.tuple([z.number()]), steps, { durable: true })
  code.handler = ({ call }) => call('child', compose({ add, sum, inner }))
  const retry = async () => (await app.failures({ task: 'flow' }).next()).value.retry()
  await expect((await start()).get()).rejects.toThrow('broken')
  await expect((await retry()).get()).rejects.toThrow('broken')
  isBroken = false

  expect(await (await retry()).get()).toEqual(value)
  expect(ran).toEqual([...new Set(ran)])
})
