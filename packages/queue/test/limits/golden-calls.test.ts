/** These texts outlast a deploy in limit stores and brokers, so every later release must read them. Never edit one. */
import { callKeyOf, readIdentity, readTask } from '@celeriac/celery'
import { expect, test } from 'vitest'
import { z } from 'zod'
import { identifyReceived } from '../../src/identity/identify-calls.ts'
import { readTimes } from '../../src/limits/call-note.ts'
import { copyIdOf } from '../../src/result/own-results.ts'
import { madeAt as readMadeAt, readEarlierIds } from '../../src/revocation/call-time.ts'
import { limitedApp } from './limited-app.ts'

const madeAt = 1_700_000_000_000
const key = 'concurrency:SLpIK_M6a2Sc5HS2g_C27Ex-pQXkNq3-'
const message = {
  contentType: 'application/json',
  contentEncoding: 'utf-8',
  correlationId: 'album',
  priority: 0,
  headers: {
    lang: 'py',
    task: 'note',
    id: 'album',
    retries: 0,
    root_id: 'album',
    celeriac_replaces: true,
    celeriac_made: '1700000000000.0010',
    celeriac_debounce_sent: '1700000000000.0000',
  },
  exchange: '',
  routingKey: 'celery',
  redelivered: false,
  deliveryCount: 0,
  body: 'W1siYSJdLHt9LHsiY2FsbGJhY2tzIjpudWxsLCJlcnJiYWNrcyI6bnVsbCwiY2hhaW4iOm51bGwsImNob3JkIjpudWxsfV0=',
}
const entry = {
  id: 'ynytgWZ1jLl9XotybQU8gD4u',
  line: `j9f13m5g=${key}`,
  delayMs: 0,
  group: '',
  rank: 255,
  priority: 255,
  generation: 0,
  note: '{"id":"album/0","waits":0,"position":null,"missed":null}',
  message: JSON.stringify(message),
  hasCopy: false,
}

/** The call waits in its line, behind a lease of another worker. */
async function setup() {
  const { app, limitStore, startWorker, pass } = await limitedApp()
  const ran: string[] = []
  app.task('note', z.tuple([z.string()]), ([text]) => void ran.push(text), { concurrency: { max: 1 } })
  await limitStore.acquireLease({ key, holder: 'other', max: 1, leaseMs: 60_000 })
  const nothing = { rules: {}, releases: [], ends: [], slots: 0, reviews: 0 }
  await limitStore.exchangeCalls({ ...nothing, queue: 'celery', token: 't', leaseMs: 1, entries: [entry] })
  await startWorker()
  await pass(1_000)
  const release = async () => {
    await limitStore.releaseLease({ key, holder: 'other' })
    await pass(1_000)
  }
  return { app, limitStore, ran, pass, release }
}

test('a stored call waits for the lease under its key, and then runs', async () => {
  const { ran, release } = await setup()
  expect(ran).toEqual([])
  await release()
  expect(ran).toEqual(['a'])
})

test.each([
  ['a later revocation', { task_id: ['album'], revoked_at: madeAt + 1 }, []],
  ['a later replacement', { task_id: [], replaced: ['album'], revoked_at: madeAt + 1 }, []],
  ['its own replacement', { task_id: [], replaced: ['album'], revoked_at: madeAt }, ['a']],
])('the message of %s covers only the calls that were made before it', async (_, revoke, expected) => {
  const { app, limitStore, ran, pass, release } = await setup()
  await app.control.broadcast('revoke', revoke)
  await pass(1_000)
  // A revoked call is found by the start of its id, and leaves before its turn.
  expect(await limitStore.countCalls('celery')).toBe(expected.length)
  await release()
  expect(ran).toEqual(expected)
})

const salt = 'q83vEjRWeJCr@1700000000000.0010'

test.each([
  ['1700000000000.0000 - my album', 'my album', madeAt],
  ['1700000000000.0000+ - my album', 'my album', madeAt],
  [`1700000000000.0000 ${salt}! my album`, `my album/${salt}!`, madeAt],
  [`- ${salt}`, `my album/${salt}`, null],
  ['1700000000000.5', 'my album', madeAt + 0.5],
  [`1700000000000.0000 ${salt} another id`, 'my album', null],
  ['yesterday', 'my album', null],
])('the stamp "%s" is read', (stamp, token, time) => {
  const call = { id: 'my album', headers: { celeriac_call: stamp } }
  expect([callKeyOf(call), readIdentity(call).time]).toEqual([token, time])
})

test('a message without a stamp keeps its token, and the copy of a result its key', () => {
  const body = Buffer.from(message.body, 'base64')
  const call = identifyReceived(readTask(message, JSON.parse(body.toString())), body)
  expect([callKeyOf(call), copyIdOf('album', { text: salt })]).toMatchInlineSnapshot(`
    [
      "album/29Qfngvt9d4SG_gE@1700000000000.0010!",
      "call.BxtOlh-fwJC0JHJy",
    ]
  `)
})

test('a retry names the earlier ids of its call', () => {
  const headers = { celeriac_earlier: '{"id":"second","ids":["first"],"at":1700000000000,"since":0}' }
  expect(readEarlierIds({ id: 'second', headers })).toEqual({
    id: 'second',
    ids: ['first'],
    at: madeAt,
    since: 0,
  })
  expect(readEarlierIds({ id: 'its child', headers })).toBeNull()
})

test.each([
  ['no headers', {}],
  ['the headers of a stored call', { celeriac_made: '1.0000', celeriac_debounce_sent: '1.0000' }],
])('a call that is sent with %s has its own times', async (_, headers) => {
  const { app, clock, startWorker, pass } = await limitedApp()
  const task = app.task('t', z.tuple([]), (_args, { request }) => request.headers, {
    concurrency: { max: 1 },
  })
  const time = clock.now()
  const result = await task.applyAsync({ taskId: 'album', headers })
  await startWorker()
  await pass(1_000)
  const call = { id: 'album', eta: null, headers: await result.get() }
  expect([readTimes(call).madeAt, readMadeAt(call)]).toEqual([time, time])
})
