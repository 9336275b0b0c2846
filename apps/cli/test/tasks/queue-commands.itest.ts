import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createAmqpBroker, historyQueue } from '@celeriac/broker'
import { silentLogger } from '@celeriac/runtime'
import { Celeriac } from '@celeriac/tasks'
import { useTestRabbit, useTestRedis } from '@celeriac/testkit'
import { expect, onTestFinished, test } from 'vitest'
import { jsonOutputs, runCommandLine } from '../../src/index.ts'
import { recordedIo } from '../cli-harness.ts'

test('the queue commands and purge reach the limit store that only the worker knows', async () => {
  const [rabbit, redis] = await Promise.all([useTestRabbit(), useTestRedis()])
  const directory = await mkdtemp(join(tmpdir(), 'celeriac-queue-'))
  onTestFinished(async () => {
    await Promise.all([rabbit.close(), redis.close(), rm(directory, { recursive: true })])
  })
  const { url, topology } = rabbit
  const { prefix, celeryQueue: queue } = topology
  const servers = ['--amqp-url', url, '--queue-prefix', prefix]
  const run = async (name: string, ...args: string[]): Promise<unknown> => {
    const [io, { signal }] = [recordedIo(), new AbortController()]
    const interrupt = { signal: () => signal, isInterrupted: () => false }
    const line = [...name.split(' '), queue, ...args, '--json', ...servers]
    expect([await runCommandLine(line, { io, interrupt }), io.errLines]).toEqual([0, expect.anything()])
    return jsonOutputs[name]!.schema.parse(JSON.parse(io.outLines.join('\n')))
  }
  const expectCounts = (counts: object) => expect.poll(() => run('queue counts')).toMatchObject(counts)

  const options = { broker: url, prefix, limitStore: redis.url, keyPrefix: redis.keyPrefix }
  const flags = ['--import', join(import.meta.dirname, 'queue-tasks.mjs'), '--queues', queue]
  const slots = ['--concurrency', '8', '--queue-concurrency', `${queue}=2`]
  const worker = spawn(
    process.execPath,
    [join(import.meta.dirname, '../../dist/main.js'), 'worker', ...flags, ...slots, ...servers],
    {
      cwd: directory,
      env: { ...process.env, CELERIAC_HTTP_PORT: '0', QUEUE_TASKS: JSON.stringify(options) },
      stdio: 'ignore',
    },
  )
  const exited = once(worker, 'exit')
  onTestFinished(async () => void (worker.kill('SIGKILL'), await exited))
  const app = new Celeriac({ broker: url, prefix, backend: 'disabled://' })
  onTestFinished(() => app.stop())
  await expect.poll(() => app.control.ping()).toHaveLength(1)

  const first = await app.sendTask('limited')
  await expectCounts({ running: 1 })
  await app.applyMany([1, 2, 3].map(() => app.signature('limited')))
  await expectCounts({ waiting: 0, limited: 3, running: 1, is_paused: false })
  expect(await run('queue pause')).toEqual({ queue, is_paused: true })
  await app.control.terminate(first.id)
  await expectCounts({ limited: 3, running: 0, is_paused: true })
  expect(await run('queue resume')).toEqual({ queue, is_paused: false })
  await expectCounts({ limited: 2, running: 1, is_paused: false })

  const broker = createAmqpBroker({ url, topology, name: 'cli test', logger: silentLogger() })
  await broker.start()
  onTestFinished(() => broker.stop())
  const history: string[] = []
  const { name } = historyQueue(topology)
  await broker.declare({ queues: [{ name, type: 'classic' }] })
  onTestFinished(() => broker.deleteQueue(name))
  const onDelivery = ({ body }): void => void history.push(Buffer.from(body).toString())
  await broker.consume({ queue: name, prefetch: 0, noAck: true, onDelivery })
  expect(await run('purge', '--force')).toEqual({ queues: [{ queue, messages: 2 }] })
  await expect.poll(() => history.join()).toContain(`"purged":["${queue}"]`)

  // The limited call holds one of the queue's two slots.
  await app.sendTask('plain')
  const last = await app.sendTask('plain')
  await expectCounts({ waiting: 1, limited: 0, running: 2 })
  expect(await run('queue remove', last.id)).toEqual({ queue, task_id: last.id })
  const active = [...(await app.control.inspect.active({ limit: 1, timeout: 60 })).values()].flat()
  await app.control.terminate(active.map(({ id }) => id))
  await expectCounts({ waiting: 0, running: 0 })

  worker.kill('SIGTERM')
  expect(await exited).toEqual([0, null])
})
