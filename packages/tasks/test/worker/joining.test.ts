import { anyWorkerQueue } from '@celeriac/broker'
import type { TaskObject } from '@celeriac/celery'
import { maxMessageBytes, maxTaskBytes } from '@celeriac/core'
import { silentLogger, systemClock } from '@celeriac/runtime'
import { expect, test } from 'vitest'
import { encodeControlRequest, type ControlTarget } from '../../../queue/src/control/control-message.ts'
import { Patience } from '../../../queue/src/worker/delivery/patience.ts'
import { ResultPublisher } from '../../../queue/src/worker/delivery/result-publisher.ts'
import { aFleet } from './fleet-setup.ts'

async function aFleetThatRevoked(size: number, count: number) {
  const fleet = await aFleet(size)
  const { client, topology, settle, sentTo, forgetSent } = fleet
  const answers = () =>
    sentTo<Record<string, { revoked: object }>>(topology.controlReplyExchange).filter(
      (body) => !('method' in body),
    )
  const ask = async (method: string, given: TaskObject, target: ControlTarget = {}) => {
    forgetSent()
    const replyTo = { exchange: topology.controlReplyExchange, routingKey: 'test', ticket: 'ticket' }
    const request = encodeControlRequest(topology.controlExchange, {
      method,
      arguments: given,
      target,
      replyTo,
      clock: 0,
    })
    await client.publish([{ ...request, maxBytes: maxTaskBytes }])
    await settle()
    return answers()
  }
  const revokedOn = async (worker: string) =>
    (await ask('revoked', {}, { destination: [worker] }))[0]?.[worker]
  const ids = Array.from({ length: count }, (_, index) => String(index).padStart(36, '0'))
  await ask('revoke', { task_id: ids })
  forgetSent()
  return { ...fleet, ids, answers, ask, revokedOn }
}

test('a worker that joins hears a long list from one other, in pages, and disturbs nobody else', async () => {
  const { join, answers, sentTo, topology, revokedOn, ids } = await aFleetThatRevoked(4, 9_000)
  await join('new')
  expect(answers()).toHaveLength(5)
  expect(new Set(answers().flatMap(Object.keys)).size).toBe(1)
  expect(answers().filter((page) => JSON.stringify(page).length > maxMessageBytes)).toEqual([])
  expect(sentTo(topology.controlExchange)).toEqual([])
  expect(await revokedOn('new')).toEqual(ids)
})

test('a Celery worker that joins gets one whole answer, and all learn what it knows', async () => {
  const { ask, revokedOn, ids } = await aFleetThatRevoked(3, 9_000)
  const answers = await ask('hello', { from_node: 'celery@host', revoked: ['its-own'] })
  const lists = answers.flatMap((answer) => Object.values(answer)).map(({ revoked }) => Object.keys(revoked))
  expect(lists).toEqual([[...ids, 'its-own']])
  for (const worker of ['w0', 'w1', 'w2']) expect(await revokedOn(worker)).toContain('its-own')
})

test.each(['w0', 'w1'])('a worker that joins hears the list although %s is silent', async (silent) => {
  const { join, muted, settle, pass, revokedOn, ids } = await aFleetThatRevoked(2, 3)
  muted.add(silent)
  const joined = join('new')
  await settle()
  await pass(1)
  await joined
  expect(await revokedOn('new')).toEqual(ids)
})

test('an answer that is too large for a message does not take the rest of its batch along', async () => {
  const { broker, topology } = await aFleet(0)
  const [clock, logger] = [systemClock, silentLogger()]
  const publisher = new ResultPublisher(
    { broker, topology, clock, logger, worker: 'w' },
    new Patience(clock, logger),
  )
  const outcomes = [1, maxMessageBytes + 1, 1].map((bytes) =>
    publisher.send({ exchange: '', routingKey: topology.celeryQueue, body: new Uint8Array(bytes) }),
  )
  expect(await Promise.all(outcomes)).toEqual(['confirmed', 'rejected', 'confirmed'])
})

test('a worker starts although nobody answers', async () => {
  const { join, muted, settle, pass } = await aFleetThatRevoked(1, 3)
  muted.add('w0')
  const joined = join('new')
  await settle()
  await pass(2)
  expect((await joined).state).toBe('running')
})

test('workers that are refused the shared queue start, and answer for themselves', async () => {
  const { client, topology, join, ask, revokedOn } = await aFleetThatRevoked(0, 1)
  await client.declare({ queues: [{ name: anyWorkerQueue(topology).name, type: 'classic', maxLength: 0 }] })
  await join('first')
  await ask('revoke', { task_id: 'known' })
  await join('second')
  expect(await revokedOn('second')).toEqual(['known'])
})
