import { expect, test } from 'vitest'
import {
  decodeResultMessage,
  decodeTaskMessage,
  encodeProgress,
  operatorAttemptOf,
  operatorTaskMessage,
} from '../../src/index.ts'
import { deliveryOf, golden } from './golden-messages.ts'

/** The golden messages of the last release, with the optional fields that the executor dc adds. */
const { 'operator task': task, progress } = golden('dc')
const job = {
  platform: 'ray',
  state: 'running',
  id: 'celeriac-a1',
  url: 'http://head:8265/#/jobs/celeriac-a1',
} as const
const step = { current: 1, total: 2, message: 'm', job }

test('platform and work key are read and written as in the golden message', () => {
  const message = decodeTaskMessage(deliveryOf(task!))
  const attempt = operatorAttemptOf(message)
  expect(attempt).toMatchObject({ platform: 'ray', workKey: '2.0' })
  expect(operatorTaskMessage(attempt, { replyTo: 'q', origin: 's' }).kwargs).toEqual(message.kwargs)
})

test('the stage is read and written as in the golden message', () => {
  const message = decodeTaskMessage(deliveryOf(golden('stages')['operator task']!))
  const attempt = operatorAttemptOf(message)
  expect(attempt.stage).toEqual({ id: 'read', next: ['train'] })
  expect(operatorTaskMessage(attempt, { replyTo: 'q', origin: 's' }).kwargs).toEqual(message.kwargs)
})

test('a message cannot name a Spark session', () => {
  const message = decodeTaskMessage(deliveryOf(task!))
  expect(operatorAttemptOf({ ...message, kwargs: { ...message.kwargs, spark: {} } })).not.toHaveProperty(
    'spark',
  )
})

test('the job of a progress is read and written as in the golden message', () => {
  expect(decodeResultMessage(deliveryOf(progress!)).event).toEqual({ status: 'PROGRESS', progress: step })
  const { body } = encodeProgress('a1', 'q', { worker: 'worker-1@host', startedAt: 1_700_000_000_000 }, step)
  expect(JSON.parse(new TextDecoder().decode(body))).toEqual(progress!.body)
})

test('the page of a job is an HTTP address', () => {
  const body = { ...progress!.body, result: { ...step, job: { ...job, url: 'data:text/html,x' } } }
  expect(() => decodeResultMessage(deliveryOf({ ...progress, body }))).toThrow(
    expect.objectContaining({ code: 'BROKER_MESSAGE_MALFORMED' }),
  )
})

test('the size and conf of a job are read and written as in the golden message', () => {
  const message = decodeTaskMessage(deliveryOf(golden('job-size')['operator task']!))
  const attempt = operatorAttemptOf(message)
  expect(attempt.jobResources).toEqual({ milliCpu: 8_000, memoryMib: 4_096, gpu: 1, labels: {} })
  expect(attempt.conf).toEqual({ 'spark.sql.shuffle.partitions': '64' })
  expect(attempt).not.toHaveProperty('resources')
  expect(operatorTaskMessage(attempt, { replyTo: 'q', origin: 's' }).kwargs).toEqual(message.kwargs)
})
