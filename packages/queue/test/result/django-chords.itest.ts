import { randomUUID } from 'node:crypto'
import { planApply } from '@celeriac/celery'
import { afterAll, afterEach, beforeAll, expect, test, vi } from 'vitest'
import { z } from 'zod'
import { chain, chord, group } from '../../src/index.ts'
import { servedApp } from '../app/served-app.ts'
import { startDjangoPeer } from './django-peer.ts'

const timeout = 30
let django

beforeAll(async () => {
  django = await startDjangoPeer()
  await django.python.ask('migrate')
})
afterAll(() => django?.close())
afterEach(async () => {
  const listCounters = () => django.sql('select group_id from django_celery_results_chordcounter')
  await vi.waitFor(async () => expect(await listCounters()).toEqual([]), { timeout: 10_000 })
})

const startedBy = {
  async Python(size) {
    const members = await django.python.ask('start_chord', { size })
    return { groupId: members[0].group, ids: members.map(({ id }) => id) }
  },
  async TypeScript(size) {
    const [groupId, ids] = [randomUUID(), Array.from({ length: size }, () => randomUUID())]
    await (
      await django.connect()
    ).setChordSize(
      groupId,
      size,
      ids.map((id) => [[id, null], null]),
    )
    return { groupId, ids }
  },
}

/** The member at each index returns that index. */
async function startChord(size, caller = 'Python') {
  const { groupId, ids } = await startedBy[caller](size)
  return {
    groupId,
    ids,
    endInPython: (index) =>
      django.python.ask('end_member', { id: ids[index], group: groupId, result: index }),
    endIn: (backend, index, over = {}) =>
      backend.addChordPart({
        groupId,
        taskId: ids[index],
        groupIndex: index,
        state: 'SUCCESS',
        result: index,
        ...over,
      }),
  }
}

const valuesOf = (progress) => progress.parts?.map(({ result }) => result)

test.each(['Python', 'TypeScript'])(
  'Python finishes a chord from %s in which our member was delivered twice',
  async (caller) => {
    const { endIn, endInPython } = await startChord(3, caller)
    const [one, two] = [await django.connect(), await django.connect()]
    expect(await endIn(one, 1)).toEqual({ kind: 'waiting', counted: 1, size: 3 })
    expect(await endInPython(2)).toEqual([])
    expect(await endIn(two, 1)).toEqual({ kind: 'waiting', counted: 2, size: 3 })
    expect(await endInPython(0)).toMatchObject([{ task: 'body', args: [[0, 1, 2]] }])
    expect(await endIn(two, 1)).toEqual({ kind: 'ended' })
  },
)

test.each(['Python', 'TypeScript'])('we finish a chord from %s that has Python members', async (caller) => {
  const { groupId, endIn, endInPython } = await startChord(2, caller)
  const backend = await django.connect()
  await endInPython(1)
  expect(valuesOf(await endIn(backend, 0))).toEqual([0, 1])
  // A repeated Python member must neither fail nor publish the body again.
  expect(await endInPython(1)).toEqual([])
  await backend.endChord(groupId, 'published')
  expect(await endIn(backend, 0)).toEqual({ kind: 'ended' })
})

test('another worker publishes the body when the last member dies before it has', async () => {
  const { groupId, endIn, endInPython } = await startChord(2)
  const [dead, next] = [await django.connect({ chordLeaseMs: 60_000 }), await django.connect()]
  await endInPython(0)
  expect((await endIn(dead, 1)).kind).toBe('complete')
  // The holder asks again if the answer was lost.
  expect((await endIn(dead, 1)).kind).toBe('complete')
  expect((await endIn(next, 1)).kind).toBe('claimed')
  await django.sql(
    `update django_celery_results_chordcounter set sub_tasks = jsonb_set(sub_tasks::jsonb, '{untilMs}', '0')::text`,
  )
  expect(valuesOf(await endIn(next, 1))).toEqual([0, 1])
  await next.endChord(groupId, 'published')
})

test('the body waits for every member although Python has counted one twice', async () => {
  const { groupId, endIn, endInPython } = await startChord(3)
  const backend = await django.connect()
  await endInPython(0)
  await endInPython(0)
  expect((await endIn(backend, 1)).kind).toBe('waiting')
  expect(valuesOf(await endIn(backend, 2))).toEqual([0, 1, 2])
  await backend.endChord(groupId, 'published')
})

test('members that race on both sides publish the body once', async () => {
  const { groupId, ids, endIn, endInPython } = await startChord(60)
  const backends = [await django.connect(), await django.connect()]
  const ends = await Promise.all(
    ids.map(async (_, index) => {
      if (index % 3 === 2) return (await endInPython(index)).map(({ args }) => args[0])
      const both = await Promise.all(backends.map((backend) => endIn(backend, index)))
      return both.filter(({ kind }) => kind === 'complete').map(valuesOf)
    }),
  )
  expect(ends.flat()).toEqual([ids.map((_, index) => index)])
  await backends[0].endChord(groupId, 'published')
})

test('a pickled or deleted result fails the chord with the reason', async () => {
  const { groupId, ids, endIn } = await startChord(3)
  const backend = await django.connect()
  await django.python.ask('store', { id: ids[0], serializer: 'pickle' })
  await endIn(backend, 0)
  await endIn(backend, 1)
  await backend.forget([ids[1]])
  expect((await endIn(backend, 2)).parts).toMatchObject([
    { state: 'FAILURE', result: { exc_message: [expect.stringContaining('is pickled')] } },
    { state: 'FAILURE', result: { exc_message: [expect.stringContaining('was deleted')] } },
    { state: 'SUCCESS' },
  ])
  await backend.endChord(groupId, 'failed')
})

test('the counter is written before the first member is published', async () => {
  const { app } = await servedApp()
  const signature = chord([app.signature('a'), app.signature('b')], app.signature('body')).toJSON()
  const context = { newId: randomUUID, replyTo: null, current: null, needsChordMembers: true }
  const [first, ...published] = planApply(signature, {}, context).steps
  expect(first).toMatchObject({ size: 2, members: published.map(({ call }) => [[call.id, null], null]) })
})

test('a worker runs nested, failing and ignored members, and refuses addToChord', async () => {
  const { app } = await servedApp({ backend: django.url, clock: undefined })
  const echo = app.task('echo', z.tuple([z.any()]), ([value]) => value)
  const quiet = app.task('quiet', z.tuple([]), () => 'quiet', { ignoreResult: true })
  const grow = app.task('grow', z.tuple([]), (_, context) => context.addToChord(echo.s(1)))
  await app.worker()
  const run = async (signature) => (await app.apply(signature)).get({ timeout })

  const header = [echo.s(1), chain(echo.s(2), group(echo.s(), echo.si(3))), quiet.s()]
  expect(await run(chain(echo.s(0), chord([echo.s(), echo.s()], echo.s())))).toEqual([0, 0])
  expect(await run(chord(header, echo.s()))).toEqual([1, [2, 3], 'quiet'])
  await expect(run(chord([echo.s(1), grow.s()], echo.s()))).rejects.toThrow(/does not support addToChord/)
})
