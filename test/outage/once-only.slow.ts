/** With no option set, a healthy worker's call runs once, and a call that kills its worker takes no other with it. */
import { randomUUID } from 'node:crypto'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout } from 'node:timers/promises'
import { Celeriac } from '@celeriac/tasks'
import { TcpProxy } from '@celeriac/testkit'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { OwnRabbit } from '../support/own-rabbit.ts'
import { OwnRedis } from '../support/own-redis.ts'
import { root } from '../support/processes.ts'
import { TaskFleet } from '../support/task-fleet.ts'
import { until } from '../support/until.ts'

const cli = [
  process.execPath,
  join(root, 'apps', 'cli', 'bin', 'celeriac.cjs'),
  'worker',
  '--concurrency',
  '6',
]
const tasks = join(import.meta.dirname, 'delivery-tasks.js')
const commands = {
  'app.worker()': () => [process.execPath, tasks],
  'worker --import': (queue) => [...cli, '--import', tasks, '-Q', queue],
  'worker -A': () => [...cli, '-A', 'delivery_tasks'],
}
const harmless = ['a', 'b', 'c', 'd', 'e']
const timeout = 1_500_000
let rabbit: OwnRabbit
let impatientRabbit: OwnRabbit
beforeAll(async () => {
  rabbit = await OwnRabbit.start()
  impatientRabbit = await OwnRabbit.start({ consumerTimeoutMs: 8_000, channelTickMs: 500 })
}, 600_000)
afterAll(() => Promise.all([rabbit?.destroy(), impatientRabbit?.destroy()]))

/** `broker` is Redis, or the type of a queue on RabbitMQ. Only limited tasks get a limit store. */
async function deploy({ onTestFinished, task }, kind, broker, name = 'work', server = rabbit) {
  const redis = await OwnRedis.start()
  const redisUrl = `redis://127.0.0.1:${redis.port}`
  const link = await TcpProxy.before(redisUrl)
  const queue = `calls-${randomUUID()}`
  const options = {
    broker: broker === 'Redis' ? redisUrl : server.url,
    defaultQueue: queue,
    queues: [{ name: queue, type: broker === 'quorum' ? 'quorum' : 'classic' }],
    ...(name === 'limited' && { limitStore: link.url }),
  }
  const env = { ...process.env, APP_OPTIONS: JSON.stringify(options), PYTHONDONTWRITEBYTECODE: '1' }
  const fleet = new TaskFleet([], import.meta.dirname, env)
  const app = new Celeriac(options)
  onTestFinished(async () => {
    await fleet.close(task.result?.state === 'fail')
    await app.stop()
    await link.proxy.close()
    await redis.kill()
  })
  const names = (event) =>
    fleet
      .read(event)
      .map((line) => line.name)
      .toSorted((a, b) => a.localeCompare(b))
  const waitFor = (event, expected) =>
    until(() => expect(names(event)).toEqual(expected), { timeoutMs: timeout, intervalMs: 250 })
  // The fleets share RabbitMQ, so each worker needs a name of its own.
  const spawn = () =>
    fleet.spawn([...commands[kind](queue), '--name', `${randomUUID()}@test`], { CELERIAC_HTTP_PORT: '0' })
  const start = async () => {
    const worker = spawn()
    await fleet.until(() => expect(worker.output).toContain(' is ready'))
    return worker
  }
  return { fleet, link, names, waitFor, spawn, start, send: (...args) => app.sendTask(name, args) }
}

const on = (kinds, brokers, ...more) =>
  kinds.flatMap((kind) => brokers.map((broker) => [kind, broker, ...more]))

test.concurrent.for([
  ...on(['app.worker()'], ['classic', 'quorum']),
  ...on(['worker --import', 'worker -A'], ['classic']),
])(
  'with %s and a %s queue, a call that outlasts consumer_timeout runs once, and again if its worker dies',
  { timeout },
  async ([kind, broker], context) => {
    const { fleet, names, waitFor, send, start } = await deploy(
      context,
      kind,
      broker,
      'work',
      impatientRabbit,
    )
    const first = await start()
    await send('long', 25)
    await send('longer', 60)
    await waitFor('started', ['long', 'longer'])
    await start()
    await until(() => expect(names('ended')).toContain('long'), { timeoutMs: timeout })
    expect(names('started')).toEqual(['long', 'longer'])
    await fleet.stop(first, 'SIGKILL')
    await until(() => expect(names('started').filter((name) => name === 'longer')).toHaveLength(2), {
      timeoutMs: timeout,
    })
    expect(names('started').filter((name) => name === 'long')).toHaveLength(1)
  },
)

test.concurrent.for([
  ...on(Object.keys(commands), ['Redis', 'classic'], 'work'),
  ...on(['app.worker()'], ['Redis', 'classic'], 'limited'),
])(
  'with %s on %s, a call of %s runs once although its worker is paused for half a minute',
  { timeout },
  async ([kind, broker, name], context) => {
    const { fleet, names, waitFor, send, start } = await deploy(context, kind, broker, name)
    const first = await start()
    await send('long', 90)
    await waitFor('started', ['long'])
    await start()
    await fleet.freeze(first, 31_000)
    await waitFor('ended', ['long'])
    expect(names('started')).toEqual(['long'])
  },
)

test.concurrent.for(['Redis', 'classic'])(
  'on %s, a limited call runs once although the limit store is unreachable for half a minute',
  { timeout },
  async (broker, context) => {
    const { link, names, waitFor, send, start } = await deploy(context, 'app.worker()', broker, 'limited')
    await start()
    await send('long', 70)
    await waitFor('started', ['long'])
    // The outage begins just before a renewal is due.
    await setTimeout(13_000)
    link.proxy.refuse()
    link.proxy.cut()
    await setTimeout(31_000)
    link.proxy.admit()
    await waitFor('ended', ['long'])
    expect(names('started')).toEqual(['long'])
  },
)

test.concurrent.for([
  ...on(['app.worker()', 'worker --import'], ['Redis', 'classic', 'quorum'], 'poison'),
  ...on(['worker -A'], ['Redis'], 'poison'),
  ...on(['worker --import', 'worker -A'], ['Redis', 'classic', 'quorum'], 'poison of all'),
])('with %s on %s, a %s fails alone', { timeout }, async ([kind, broker, poison], context) => {
  const { fleet, names, send, spawn } = await deploy(context, kind, broker)
  await send(poison, 0.5)
  for (const name of harmless) await send(name, 2)
  const isOver = () => new Set(names('ended')).size === harmless.length
  for (let starts = 1; !isOver(); starts++) {
    expect(starts).toBeLessThan(20)
    const { child } = spawn()
    writeFileSync(`${fleet.env['EFFECT_LOG']}.pid`, String(child.pid))
    await until(() => expect(isOver() || child.signalCode !== null).toBe(true), {
      timeoutMs: 180_000,
      intervalMs: 250,
    })
  }
  expect(names('ended')).not.toContain(poison)
})
