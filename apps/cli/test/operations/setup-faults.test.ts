import { afterEach, expect, onTestFinished, test, vi } from 'vitest'
import { AppError } from '@celeriac/core'
import { startHttpServer } from '@celeriac/runtime'
import { toFault } from '../../src/cli-fault.ts'
import { taskAloneCommand } from '../../src/commands/tasks/task-alone.ts'
import { assemble, runCommandLine } from '../../src/program.ts'
import { recordedIo, runCli, stubServer } from '../cli-harness.ts'

afterEach(() => void vi.unstubAllEnvs())

test.each([['inspect', 'ping'], ['worker'], ['standalone']])(
  '%s hides and explains a password with a slash',
  async (...command) => {
    vi.stubEnv('CELERIAC_AMQP_URL', '')
    const { code, out, err } = await runCli(...command, '--broker-url', 'redis://:hunter/2@127.0.0.1:1/0')
    expect(code).not.toBe(0)
    expect(err).toContain('percent-encode')
    expect(out + err).not.toMatch(/hunter|CELERIAC_AMQP_URL/)
  },
)

test('a mistyped URL parameter is named once', async () => {
  const { err } = await runCli('inspect', 'ping', '--broker-url', 'redis://127.0.0.1:1/0?visibility_timout=3')
  expect(err.match(/"visibility_timout" is not known/g)).toHaveLength(1)
  expect(err).not.toContain('invalid_value')
})

test.each([
  ['a text', { message: 'a text', path: '' }],
  [
    { option: 'eta', message: 'a date is expected' },
    { message: 'a date is expected', path: 'eta' },
  ],
  [
    { file: 'fit.json', path: 'name', message: 'is taken' },
    { message: 'is taken', path: 'fit.json: name' },
  ],
])('the problem %j keeps its text and place', (problem, expected) => {
  const error = new AppError('CONFIG_INVALID', 'invalid', { details: { problems: [problem] } })
  expect(toFault(error).problems).toMatchObject([expected])
})

test('a port that is taken names its flag, as the help of a worker does', async () => {
  const listen = (port: number) => startHttpServer(() => {}, { host: '127.0.0.1', port })
  const first = await listen(0)
  onTestFinished(() => first.stop())
  expect(await listen(first.port).catch(toFault)).toMatchObject({
    hint: expect.stringContaining('--http-port'),
  })
  expect((await runCli('worker', '--help')).out).toContain('--http-port')
})

test('the tasks-only package says how to revoke a call', async () => {
  const io = recordedIo()
  const interrupt = { signal: () => new AbortController().signal, isInterrupted: () => false }
  const args = ['task', 'revoke', 'id', '--import', './tasks.mjs']
  expect(
    await runCommandLine(args, { io, interrupt }, async (cli) => assemble(cli, [taskAloneCommand])),
  ).toBe(2)
  expect(io.errLines.join()).toContain('celeriac queue remove QUEUE ID')
})

async function runWith(checks: object, ...args: string[]): Promise<string> {
  const server = await stubServer(({ url }) => ({
    body: url === '/readyz' ? { ready: true, checks } : { items: [], next_cursor: null },
  }))
  onTestFinished(() => server.close())
  const { out, err } = await server.run(...args)
  return `${out}\n${err}`
}

test('an empty history advises setting the task broker only if there is none', async () => {
  expect(await runWith({}, 'task', 'list')).toContain('set CELERIAC_TASK_BROKER_URL')
  const failing = await runWith({ task_broker: 'not connected' }, 'task', 'list')
  expect(failing).toContain('task broker is not connected')
  expect(failing + (await runWith({ task_broker: 'ok' }, 'task', 'list'))).not.toContain('set CELERIAC')
})

test('queues lists those of tasks first, and leaves out empty ones of the engine beside a task broker', async () => {
  const items = [
    { queue: 'idle', messages: 0, consumers: 1 },
    { queue: 'busy', messages: 2, consumers: 1 },
    { queue: 'mail', messages: 0, consumers: 1, broker: 'tasks', use: 'tasks' },
    ...['engine', 'tasks'].map((broker) => ({
      queue: 'celery',
      messages: 0,
      consumers: 0,
      broker,
      use: 'tasks',
    })),
  ]
  const brokers = ['engine', 'tasks'].map((broker) => ({ broker, kind: 'rabbitmq', reachable: true }))
  const server = await stubServer(() => ({ body: { items, brokers, complete: true } }))
  onTestFinished(() => server.close())
  const list = async (...flags: string[]) =>
    (await server.run('queues', ...flags)).out.match(/idle|busy|mail/g)
  expect(await list()).toEqual(['mail', 'busy'])
  expect((await server.run('queues')).out.match(/celery/g)).toHaveLength(1)
  expect(await list('--all')).toEqual(['mail', 'idle', 'busy'])
  expect(await list('--json')).toEqual(['idle', 'busy', 'mail'])
})
