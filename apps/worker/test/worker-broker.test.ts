import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { loadConfig, silentLogger } from '@celeriac/runtime'
import { expect, onTestFinished, test } from 'vitest'
import { workerConfigSchema } from '../src/config.ts'
import { chooseBroker, type ConfigWithOptionalBroker } from '../src/worker-broker.ts'

const [engine, named] = ['amqp://engine', 'redis://named']

/** Chooses for a module whose application has this broker, the prefix `app.`, and a queue with these options. */
async function choose(url: string | null, given: Partial<ConfigWithOptionalBroker>, queue = {}) {
  const folder = await mkdtemp(join(tmpdir(), 'celeriac-broker-'))
  onTestFinished(() => rm(folder, { recursive: true }))
  const module = join(folder, 'app.mjs')
  const queues = JSON.stringify([['mail', { queues: [{ name: 'mail', type: 'classic', ...queue }] }]])
  const app = `{ broker: { url: '${url}', prefix: 'app.' }, queueDeclarations: new Map(${queues}) }`
  await writeFile(module, `export const app = { forWorker: () => (${app}) }`)
  const { config } = loadConfig(workerConfigSchema, { flags: { amqpUrl: engine } })
  return chooseBroker({ ...config, import: url === null ? [] : [module], ...given }, silentLogger())
}

const refusal = (text: string) => ({
  code: 'CONFIG_INVALID',
  details: { problems: [{ message: expect.stringContaining(text) }] },
})

test.each([
  ['amqp://own', {}, engine, ''],
  ['amqp://own', { amqpUrl: null }, 'amqp://own', 'app.'],
  ['amqp://own', { brokerUrl: named }, named, 'app.'],
  ['redis://own', {}, 'redis://own', 'app.'],
  ['redis://own', { queuePrefix: 'mine.' }, 'redis://own', 'mine.'],
  ['redis://own', { brokerUrl: engine }, engine, ''],
  ['redis://own', { queues: ['local'] }, engine, ''],
  [null, { brokerUrl: named }, engine, ''],
])('a worker for an application on %s, with %o, uses %s', async (own, given, url, queuePrefix) => {
  expect(await choose(own, given)).toEqual({ url, queuePrefix })
})

test('operators and predictions are refused on a task broker', async () => {
  await expect(choose(null, { amqpUrl: null, brokerUrl: named })).rejects.toMatchObject(
    refusal('Redis carries only plain tasks, so serve local, predict with'),
  )
  await expect(
    choose('amqp://own', { brokerUrl: 'amqp://other', queues: ['mail', 'local'] }),
  ).rejects.toMatchObject(refusal('the task broker carries only plain tasks'))
})

test('queue options of a RabbitMQ application are refused when its worker is given Redis', async () => {
  await expect(choose('amqp://own', { brokerUrl: named }, { maxPriority: 5 })).rejects.toMatchObject(
    refusal('is not supported on Redis'),
  )
})

test('Redis is refused as the broker of the engine', () => {
  expect(() => loadConfig(workerConfigSchema, { flags: { amqpUrl: named } })).toThrow(
    expect.toSatisfy((error) => JSON.stringify(error.details).includes('set CELERIAC_TASK_BROKER_URL')),
  )
})

test('memory:// is refused in the same words, whether the application or a setting names it', async () => {
  const advice = 'is memory://, which no other process can reach'
  await expect(choose('memory://', {})).rejects.toThrow(advice)
  for (const name of ['amqpUrl', 'brokerUrl']) {
    const flags = { amqpUrl: engine, [name]: 'memory://' }
    await expect(async () => loadConfig(workerConfigSchema, { flags })).rejects.toMatchObject(refusal(advice))
  }
})
