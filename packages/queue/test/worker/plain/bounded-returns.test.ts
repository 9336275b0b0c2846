import { maxTaskBytes } from '@celeriac/core'
import { Reject } from '@celeriac/tasks'
import { FakeClock } from '@celeriac/testkit'
import { expect, test } from 'vitest'
import { chain, chord, signature } from '../../../src/canvas/signature.ts'
import { gate, inMemory, plainSetup } from './plain-setup.ts'

/** Tasks whose values are as large as they are told, and one that counts what it gets. */
async function setup() {
  const plain = await plainSetup()
  const runs: string[] = []
  plain.task('big', ([bytes], _kwargs, { request }) => {
    runs.push(request.id)
    return 'x'.repeat(Number(bytes))
  })
  plain.task('nan', () => Number.NaN)
  plain.task('length', ([list]) => (list as unknown[]).length)
  plain.task('second', ([list]) => (list as unknown[])[1] as number)
  const members = (count: number, bytes: number) =>
    Array.from({ length: count }, () => signature<readonly []>('big', [bytes]))
  return { ...plain, runs, members }
}

test('the body of a chord gets what its members return, also when it is large or no number', async () => {
  const { send, startWorker, metaOf, members } = await setup()
  await startWorker()
  const large = await send(chord(members(8, 40_000), signature('length')))
  const noNumber = await send(chord([signature('big', [1]), signature('nan')], signature('second')))
  await expect.poll(() => metaOf(large)).toMatchObject({ status: 'SUCCESS', result: 8 })
  await expect.poll(() => metaOf(noNumber)).toMatchObject({ status: 'SUCCESS', result: Number.NaN })
})

test('a body that no message can carry ends with a ChordError; its members have succeeded, and run once', async () => {
  const { task, send, startWorker, metaOf, depth, members, runs } = await setup()
  const heard = gate<unknown>()
  task('errback', ([id]) => heard.open(id))
  const worker = await startWorker()
  const body = signature<readonly [readonly unknown[]]>('length').onError(signature('errback'))
  const id = await send(chord(members(5, maxTaskBytes / 4), body))
  await expect
    .poll(() => metaOf(id))
    .toMatchObject({
      status: 'FAILURE',
      result: { exc_type: 'ChordError', exc_message: [expect.stringContaining(`limit: ${maxTaskBytes}`)] },
    })
  expect(await heard.opened).toBe(id)
  await expect.poll(depth).toMatchObject({ messages: 0 })
  await worker.stop()
  expect(await depth()).toMatchObject({ messages: 0 })
  expect(runs).toHaveLength(5)
  for (const member of runs) expect(await metaOf(member)).toMatchObject({ status: 'SUCCESS' })
})

test('a result that no message can carry fails its task and the rest of its chain', async () => {
  const { send, startWorker, metaOf, runs } = await setup()
  await startWorker()
  const last = await send(chain(signature('big', [maxTaskBytes]), signature('length')))
  await expect.poll(() => metaOf(last)).toMatchObject({ status: 'FAILURE' })
  expect(runs).toHaveLength(1)
  expect(await metaOf(runs[0]!)).toMatchObject({ status: 'FAILURE' })
})

test('what follows a task and is no canvas fails the task, which runs once', async () => {
  const { client, bareMessage, startWorker, metaOf, depth, runs } = await setup()
  const worker = await startWorker()
  const broken = { task: 'celery.chord', kwargs: {}, subtask_type: 'chord' }
  const message = bareMessage('big', { task_id: 'followed' })
  const embeds = [{ chain: [broken] }, { errbacks: [broken] }, { callbacks: [broken] }]
  const bodies = embeds.map((embed) => Buffer.from(JSON.stringify([[1], {}, embed])))
  const ids = embeds.map((_, index) => `followed-${index}`)
  await client.publish(
    bodies.map((body, index) => ({
      ...message,
      body,
      headers: { ...message.headers, id: ids[index] ?? '' },
    })),
  )
  await expect.poll(() => metaOf('followed-0')).toMatchObject({ status: 'FAILURE' })
  await expect.poll(() => metaOf('followed-1')).toMatchObject({ status: 'SUCCESS' })
  await expect.poll(() => metaOf('followed-2')).toMatchObject({ status: 'FAILURE' })
  await worker.stop()
  expect(await depth()).toMatchObject({ messages: 0 })
  expect(runs.toSorted()).toEqual(ids)
})

test('a task that sends itself back for ever fails in the end', async () => {
  const clock = new FakeClock()
  const { task, call, startWorker, metaOf, depth } = await plainSetup(inMemory(clock))
  const redelivered: boolean[] = []
  task('never', (_args, _kwargs, { request }) => {
    redelivered.push(request.redelivered)
    throw new Reject('not today', true)
  })
  await startWorker()
  const id = await call('never')
  // Each time it waits longer, up to a minute.
  await expect
    .poll(() => (clock.advance(30_000), metaOf(id)))
    .toMatchObject({ status: 'FAILURE', result: { exc_type: 'Reject' } })
  expect(redelivered).toEqual([false, ...Array.from({ length: 15 }, () => true)])
  expect(await depth()).toMatchObject({ messages: 0 })
})

test.each([
  ['classic', 1],
  ['quorum', 5],
])('a task that always loses its process fails, on a %s queue after %i returns', async (type, returns) => {
  const { client, task, bareMessage, startWorker, metaOf } = await plainSetup()
  task('crash', () => null, { isolation: 'process', rejectOnWorkerLost: true })
  let runs = 0
  const dying = {
    isolation: 'process',
    children: [],
    resize: async () => {},
    stop: async () => {},
    run: () => (runs++, { end: { kind: 'lost', detail: 'signal SIGKILL' } }),
  }
  await client.declare({ queues: [{ name: 'jobs', type }] })
  await startWorker({ queues: ['jobs'], pools: [dying] })
  const message = { ...bareMessage('crash', {}), routingKey: 'jobs' }
  await client.publish([message])
  await expect
    .poll(() => metaOf(message.correlationId))
    .toMatchObject({ status: 'FAILURE', result: { exc_type: 'WorkerLostError' } })
  expect(runs).toBe(1 + returns)
})
