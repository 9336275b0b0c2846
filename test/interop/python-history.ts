import { execFile, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { buildTopology, createBroker, historyQueue } from '@celeriac/broker'
import { decodeHistoryBatch } from '@celeriac/contracts/messages'
import { silentLogger } from '@celeriac/runtime'
import { expect, onTestFinished } from 'vitest'
import { root } from '../support/processes.ts'
import { ownNames, type BrokerKind } from './stock-celery.ts'

const defaultPython = process.env['CELERIAC_PYTHON'] ?? join(root, '.venv', 'bin', 'python')
export const patiently = { timeout: 90_000, interval: 50 }

/** The application of `python/history_tasks.py`, and a stand-in for the recorder that keeps what it receives. */
export async function usePluginApp(kind: BrokerKind, python = defaultPython, env = {}) {
  const names = await ownNames([], kind)
  onTestFinished(() => names.close())
  const queue = historyQueue(names)
  const topology = { ...buildTopology(names), exchanges: [], queues: [], bindings: [] }
  const broker = createBroker({ url: names.broker, topology, name: 'recorder', logger: silentLogger() })
  await broker.start()
  onTestFinished(async () => {
    await broker.deleteQueue(queue.name)
    await broker.stop()
  })
  const options = {
    cwd: join(import.meta.dirname, 'python'),
    env: {
      ...process.env,
      ...names.env,
      ...env,
      PYTHONPATH: join(root, 'packages', 'operators', 'src'),
    },
  }
  const batches = []
  return {
    names,
    prefix: names.prefix,
    broker,
    batches,
    depths: () => broker.depths([queue.name]),
    declare: (over = {}) => broker.declare({ queues: [{ ...queue, ...over }] }),
    consume: () =>
      broker.consume({
        queue: queue.name,
        prefetch: 100,
        onDelivery: (delivery) => {
          batches.push(decodeHistoryBatch(delivery))
          delivery.ack()
        },
      }),
    send: async (calls) => {
      const { stdout, stderr } = await promisify(execFile)(
        python,
        ['history_tasks.py', JSON.stringify(calls)],
        options,
      )
      return { ids: JSON.parse(stdout), stderr }
    },
    startWorker: (args: readonly string[]) => {
      const command = [
        '-m',
        'celery',
        '-A',
        'history_tasks',
        'worker',
        '-n',
        'py@test',
        '-l',
        'INFO',
        '--without-heartbeat',
        // Mingling would leave the control exchanges behind.
        '--without-mingle',
      ]
      const child = spawn(python, [...command, ...args], options)
      const ended = once(child, 'close')
      const worker = { output: '', stop: () => (child.kill('SIGTERM'), ended) }
      for (const stream of [child.stdout, child.stderr]) stream.on('data', (text) => (worker.output += text))
      onTestFinished(async () => void (await worker.stop()))
      return worker
    },
  }
}

/** Runs a task with each kind of end, and checks the records. Only the prefork pool can kill a task. */
export async function checkRecords(kind: BrokerKind, pool = 'prefork', python = defaultPython) {
  const app = await usePluginApp(kind, python)
  const directory = await mkdtemp(join(tmpdir(), 'celeriac-gate-'))
  const gate = join(directory, 'open')
  await app.declare()
  await app.consume()
  // New children are forked while the sender's thread and connection are in use.
  const worker = app.startWorker(['-P', pool, '-c', '2', '--max-tasks-per-child', '3'])
  onTestFinished(async () => {
    await writeFile(gate, '')
    await worker.stop()
    await rm(directory, { recursive: true })
  })
  const { ids } = await app.send({
    unlisted: ['unlisted'],
    frequent: ['frequent'],
    login: ['login', ['ada', 'hunter2']],
    fail: ['fail', ['bad'], { compression: 'gzip' }],
    charge: ['charge', ['4111-1111']],
    private: ['private', ['diagnosis']],
    hidden: ['fail', ['confidential'], { argsrepr: '(hidden)' }],
    flaky: ['flaky'],
    replaced: ['replaced'],
    rejected: ['rejected'],
    expired: ['fail', ['late'], { expires: 0.001 }],
    unknown: ['gone', [1]],
    malformed: ['malformed'],
    ...(pool === 'prefork' && { endless: ['endless'], crash: ['crash'] }),
    gated: [
      'gated',
      [gate],
      { time_limit: 600, link: { task: 'flaky', args: [], kwargs: {}, options: {}, immutable: true } },
    ],
  })
  const recordsOf = (key) => app.batches.flatMap(({ records }) => records).filter(({ id }) => id === ids[key])
  const expectRecord = (key, fields) =>
    expect
      .poll(() => recordsOf(key), { ...patiently, message: key })
      .toContainEqual(expect.objectContaining(fields))
  const queue = `${app.prefix}celery`

  await expectRecord('gated', { state: 'running', worker: 'py@test' })
  const running = recordsOf('gated').find(({ state }) => state === 'running')
  expect(running.message.headers).toMatchObject({ id: ids.gated, timelimit: [600, null] })
  expect(JSON.parse(atob(running.message.body))[2].callbacks).toMatchObject([{ task: 'flaky' }])
  await writeFile(gate, '')
  await expectRecord('gated', { state: 'succeeded' })
  await expectRecord('login', { state: 'waiting', queue, sent_at: expect.any(Number) })
  await expectRecord('login', {
    state: 'succeeded',
    queue,
    args: "('ada', '***')",
    result: "{'user': 'ada', 'note': 'checked ***'}",
    started_at: expect.any(Number),
    runtime_ms: expect.any(Number),
  })
  await expectRecord('fail', {
    state: 'failed',
    exception_type: 'ValueError',
    traceback: expect.stringContaining('in fail'),
  })
  const { message } = recordsOf('fail').find(({ state }) => state === 'failed')
  expect(JSON.parse(Buffer.from(message.body, 'base64').toString())[0]).toEqual(['bad'])
  expect(message.headers).toMatchObject({ task: 'fail', id: ids.fail })
  expect(message.headers).not.toHaveProperty('compression')
  await expectRecord('charge', { exception_message: '*** was declined', message_omitted: 'redacted' })
  await expectRecord('private', {
    args: '(...)',
    message_omitted: 'redacted',
    traceback: expect.stringContaining('in private'),
  })
  await expectRecord('hidden', { args: '(...)', message_omitted: 'redacted' })
  await expectRecord('flaky', { state: 'retried', retries: 0, exception_type: 'KeyError' })
  await expectRecord('flaky', { state: 'succeeded', retries: 1 })
  await expectRecord('replaced', { state: 'replaced', nesting: 0 })
  await expectRecord('replaced', { state: 'succeeded', nesting: 1 })
  await expectRecord('rejected', { state: 'rejected', message: expect.any(Object) })
  await expectRecord('unknown', {
    state: 'failed',
    reason: 'unknown_task',
    args: '(1,)',
    message: expect.any(Object),
  })
  await expectRecord('malformed', { state: 'rejected', reason: 'malformed' })
  // RabbitMQ drops an expired message by itself.
  if (kind === 'redis') await expectRecord('expired', { state: 'revoked', reason: 'expired' })
  if (pool === 'prefork') {
    await expectRecord('endless', { state: 'failed', reason: 'time_limit' })
    await expectRecord('crash', { state: 'failed', reason: 'worker_lost', message: expect.any(Object) })
  }

  const counts = app.batches.flatMap((batch) => batch.counts).filter(({ name }) => name === 'frequent')
  const sum = (field) => counts.reduce((total, count) => total + count[field], 0)
  expect([sum('count'), sum('unrecorded')]).toEqual([2, 1])
  expect([...recordsOf('frequent'), ...recordsOf('unlisted')]).toEqual([])
  expect(app.batches.filter((batch) => batch.worker && !batch.needs_metrics)).toEqual([])
  expect(app.batches.filter(({ invalidRecords }) => invalidRecords > 0)).toEqual([])
  const stored = app.batches
    .flatMap(({ records }) => records)
    .map((record) => JSON.stringify(record) + atob(record.message?.body ?? ''))
  expect(stored.join()).not.toMatch(/hunter2|4111-1111|diagnosis|confidential/)
  expect(worker.output).not.toMatch(/could not be recorded|task history:/)
}
