import { faultSchema, jsonOutputs } from '@celeriac/cli'
import { silentLogger } from '@celeriac/runtime'
import { Celeriac } from '@celeriac/tasks'
import { testAmqpUrl, useTestRedis } from '@celeriac/testkit'
import { mkdir, stat, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import amqp from 'amqplib'
import { afterAll, beforeAll, expect, onTestFinished, test, vi } from 'vitest'
import { z } from 'zod'
import { finalStates } from '../../support/api-client.ts'
import { ownNames, StockCelery } from '../../interop/stock-celery.ts'
import { firstLine } from '../../support/first-line.ts'
import { inProcessCli, inProcessCommand } from '../../support/in-process-cli.ts'
import { Platform } from '../../support/platform.ts'
import { PlatformProcess, runCommand } from '../../support/processes.ts'
import { given, listCases } from './json-output-cases.ts'

type Name = keyof typeof jsonOutputs

const tested = new Set<string>()
let platform: Platform
let taskRedis: Awaited<ReturnType<typeof useTestRedis>>

/** One data set, the demo's run with two models, and a run that failed. */
beforeAll(async () => {
  platform = await Platform.create('embedded', { isNew: true })
  // The demo leaves its data, run and models in the data directory that the platform then uses.
  const { stdout } = await runCommand(['demo', '--json', '--data-dir', platform.dataDir])
  holds('demo', stdout)
  platform.env['CELERIAC_NOTIFY_TARGETS'] =
    '{"team": {"kind": "task", "task": "tell", "queue": "told", "on": ["failure"]}}'
  taskRedis = await useTestRedis()
  const taskBroker = `${taskRedis.url}?global_keyprefix=${taskRedis.keyPrefix}`
  await platform.start({ args: ['--json', '--broker-url', taskBroker] })
  holds('standalone', await firstLine(platform.schedulers[0]!.process))
  given.run = (JSON.parse(stdout) as { run: { id: string } }).run.id
  given.file = join(platform.dataDir, 'table.csv')
  await writeFile(given.file, 'a,b\n1,2\n')
  const fail = await platform.api.submit(aDocument('fails', 'algo_local_test_fail'))
  given.failed = (await platform.api.waitFor(fail.id, finalStates)).id
  const print = await platform.api.submit(
    aDocument('prints', 'algo_local_test_sleep', '{seconds: 0, lines: 3}'),
  )
  given.printed = (await platform.api.waitFor(print.id, finalStates)).id
  const code = "def run(i, p, ctx): ctx.metric('a', 1, step=0); open('a', 'w').close(); ctx.file('a')"
  const track = await platform.api.submit(
    aDocument('tracks', 'python', JSON.stringify({ code, outputs: [] })),
  )
  given.tracked = (await platform.api.waitFor(track.id, finalStates)).id
  for (const name of ['naps', 'sleeps'] as const)
    given[name] = (await platform.api.submit(aDocument(name, 'algo_local_test_sleep', '{seconds: 600}'))).id
})
afterAll(async () => {
  await platform?.destroy()
  await taskRedis?.close()
})

const aDocument = (name: string, algorithm: string, params = '{}'): string =>
  `{name: ${name}, dag: {operator_list: [only], operator_rels: {}, operator_details: {only: {algo_name: ${algorithm}, params: ${params}}}}}`

/** Checks what a command printed against its documented shape: all of it, and nothing beside it. */
function holds(name: Name, stdout: string): void {
  tested.add(name)
  const { form, schema } = jsonOutputs[name]!
  const documents = form === 'document' ? [stdout] : stdout.trimEnd().split('\n')
  for (const document of documents) {
    const printed: unknown = JSON.parse(document)
    const parsed = schema.parse(printed)
    // Keys that the schema does not know are dropped by it: none may be there.
    expect(printed).toEqual(parsed)
  }
}

test.each<[name: Name, args: () => readonly string[], code?: number]>(listCases(() => platform))(
  '%s --json prints what the reference says',
  async (name, args, code = 0) => {
    const result = await inProcessCli(platform, ...args(), '--json')
    expect([result.code, result.stderr === '' || code === 0 || result.stderr]).toEqual([code, true])
    holds(name, result.stdout)
  },
)

test('acknowledge --json prints what the reference says', async () => {
  await inProcessCli(platform, 'pools', 'set', 'stopped', '--max-running', '0')
  const { items } = await platform.api.json('GET', '/api/v1/attention')
  const { id } = items.find(({ subject }) => subject === 'stopped')
  holds('acknowledge', (await inProcessCli(platform, 'acknowledge', id, '--json')).stdout)
})

test('the commands of accounts print what the reference says, and never a password', async () => {
  const password = 'correct horse battery'
  const dataDir = join(platform.dataDir, 'of-ann')
  const run = async (name: Name, args: readonly string[], input = '', env: Record<string, string> = {}) => {
    const given = { CELERIAC_SERVER: platform.api.url, CELERIAC_API_TOKEN: 'test-token', ...env }
    const words = [...name.split(' '), ...args, '--json']
    const result = await (input === '' ? inProcessCommand(words, given) : runCommand(words, given, input))
    expect(result).toMatchObject({ code: 0, stderr: '' })
    expect(result.stdout).not.toContain(password)
    holds(name, result.stdout)
    return JSON.parse(result.stdout)
  }
  await run('users add', ['ann', '--role', 'viewer'], `${password}\n`)
  await run('users set-role', ['ann', 'editor'])
  await run('teams add', ['risk'])
  await run('teams grant', ['risk', 'ann', 'editor'])
  await run('teams list', [])
  await run('teams move', ['default', '--queue', 'celery'])
  await run('teams revoke', ['risk', 'ann'])
  await run('teams remove', ['risk'])
  await run('users disable', ['ann'])
  await run('users enable', ['ann'])
  await run('users reset-password', ['ann'], `${password}!\n`)
  const ann = { CELERIAC_DATA_DIR: dataDir, CELERIAC_API_TOKEN: '' }
  const { file } = await run('login', ['--username', 'ann'], `${password}!\n`, ann)
  expect((await stat(file)).mode & 0o777).toBe(0o600)
  expect(await run('whoami', [], '', ann)).toMatchObject({ kind: 'session', user: { username: 'ann' } })
  await run('password', [], `${password}!\n${password}?\n`, ann)
  const { token } = await run('tokens create', ['nightly', '--scope', 'read'], '', ann)
  await run('tokens revoke', [token.id], '', ann)
  const refused = await inProcessCommand(['users', 'list'], { CELERIAC_SERVER: platform.api.url, ...ann })
  expect(refused).toMatchObject({ code: 77, stderr: expect.stringContaining('AUTH_FORBIDDEN') })
  await run('logout', [], '', ann)
  await expect(stat(file)).rejects.toMatchObject({ code: 'ENOENT' })
})

test('the commands of notifications print what the reference says', async () => {
  const run = async (name: Name, ...args: string[]) => {
    const result = await inProcessCli(platform, ...name.split(' '), ...args, '--json')
    expect(result).toMatchObject({ code: 0, stderr: '' })
    holds(name, result.stdout)
    return JSON.parse(result.stdout)
  }
  await run('notifications targets')
  await run('notifications test', 'team')
  const { items } = await run('notifications list', '--run', given.failed)
  await run('notifications resend', items[0].id)
})

test('the commands of approvals, items and skips print what the reference says', async () => {
  const approval = { wait: { approval: { role: 'admin' } } }
  const operators = {
    yes: approval,
    no: approval,
    each: { wait: '1s', for_each: [1, 2] },
    broken: { algo_name: 'algo_local_test_fail', retries: 0 },
  }
  const { id } = await platform.api.submit(
    JSON.stringify({ name: 'gates', dag: { operator_details: operators } }),
  )
  const run = async (name: Name, ...args: string[]) => {
    const result = await inProcessCli(platform, name, ...args, '--json')
    expect(result).toMatchObject({ code: 0, stderr: '' })
    holds(name, result.stdout)
    return JSON.parse(result.stdout)
  }
  await expect.poll(async () => (await run('approvals')).items, { timeout: 60_000 }).toHaveLength(2)
  await run('approve', id, 'yes', '--comment', 'fine')
  await run('reject', id)
  await platform.api.waitFor(id, finalStates)
  expect((await run('items', id, 'each')).items).toHaveLength(2)
  await run('skip', id, 'broken')
})

test('schedules release --json prints the schedule', async () => {
  const document = JSON.stringify({
    name: 'held',
    schedule: { every: '1s', after: 'previous' },
    dag: { operator_details: { only: { algo_name: 'algo_local_test_fail', retries: 0 } } },
  })
  await platform.api.submit(document)
  onTestFinished(async () => void (await inProcessCli(platform, 'schedules', 'disable', 'held')))
  const released = await vi.waitFor(
    async () => {
      const result = await inProcessCli(platform, 'schedules', 'release', 'held', '--json')
      expect(result).toMatchObject({ code: 0, stderr: '' })
      return result
    },
    { timeout: 60_000, interval: 250 },
  )
  holds('schedules release', released.stdout)
})

test('the commands of contexts print what the reference says', async () => {
  // A context in use counts for every command of this user: not for those of other tests.
  const env = { XDG_CONFIG_HOME: join(platform.dataDir, 'of-bob') }
  for (const [name, ...args] of [
    ['context add', 'here', '--server', platform.api.url],
    ['context use', 'here'],
    ['context list'],
    ['context remove', 'here'],
  ] as const) {
    const result = await inProcessCommand([...name.split(' '), ...args, '--json'], env)
    expect(result).toMatchObject({ code: 0, stderr: '' })
    holds(name, result.stdout)
  }
})

test('rerun --watch --json prints the finished run', async () => {
  await platform.api.waitFor(given.failed, finalStates)
  const result = await inProcessCli(platform, 'rerun', given.failed, '--watch', '--json')
  expect(result.code).toBe(1)
  holds('rerun --watch', result.stdout)
})

test('predict --json prints the answers', async () => {
  const { preview } = await platform.api.json<{ preview: { columns: string[]; rows: unknown[][] } }>(
    'GET',
    `/api/v1/runs/${given.run}/operators/split/outputs/1`,
  )
  const row = Object.fromEntries(preview.columns.map((column, index) => [column, preview.rows[0]![index]]))
  delete row['diagnosis']
  const result = await inProcessCli(
    platform,
    'predict',
    'breast-cancer-gbdt',
    '--row',
    JSON.stringify(row),
    '--json',
  )
  expect(result).toMatchObject({ code: 0, stderr: '' })
  holds('predict', result.stdout)
})

test.each([
  [['status', '01a1fc1c-c625-74b9-83de-9685714d747d'], 3],
  [['runs', '--server', 'http://127.0.0.1:1'], 69],
  [['runs', '--token', 'wrong'], 77],
  [['validate', 'no-such-file.yaml'], 3],
  [['datasets', 'generate', 'credit-default'], 2],
])('%j fails with one JSON line on standard error', async (args, code) => {
  const result = await inProcessCli(platform, ...args, '--json')
  expect([result.code, result.stdout]).toEqual([code, ''])
  const fault: unknown = JSON.parse(result.stderr)
  expect(fault).toEqual(faultSchema.parse(fault))
})

test('migrate, backup, restore, scheduler and worker too', async () => {
  const distributed = await Platform.create('distributed')
  onTestFinished(() => distributed.destroy())
  const started = (...args: string[]): Promise<string> => {
    const service = new PlatformProcess([...args, '--json', '--http-port', '0'], distributed.env)
    onTestFinished(async () => void (await service.stop()))
    return firstLine(service)
  }
  const migrated = await runCommand(['migrate', '--json'], distributed.env)
  holds('migrate', migrated.stdout)
  const status = await runCommand(['migrate', '--status', '--json'], distributed.env)
  holds('migrate --status', status.stdout)
  expect(JSON.parse(status.stdout)).toMatchObject({ state: 'current', pending: [] })
  const copy = join(distributed.scratchDir, 'copy')
  await mkdir(join(distributed.dataDir, 'artifacts'))
  holds('backup', (await runCommand(['backup', copy, '--json'], distributed.env)).stdout)
  await distributed.withDatabase((client) => client.query('drop schema celeriac cascade'))
  holds('restore', (await runCommand(['restore', copy, '--json'], distributed.env)).stdout)
  holds('pause-schedules', (await runCommand(['pause-schedules', '--json'], distributed.env)).stdout)
  holds('revoke-tokens', (await runCommand(['revoke-tokens', '--yes', '--json'], distributed.env)).stdout)
  const stores = ['from', 'to'].map((name) => join(distributed.scratchDir, name))
  await mkdir(join(stores[0]!, 'runs'), { recursive: true })
  holds('store copy', (await runCommand(['store', 'copy', ...stores, '--json'], {})).stdout)
  const partitions = runCommand(['partitions', '--json'], distributed.env)
  holds('scheduler', await started('scheduler'))
  holds('worker', await started('worker', '-c', '1'))
  holds('partitions', (await partitions).stdout)
})

test('what workers are asked over the broker too, here one of Python Celery', async () => {
  const names = await ownNames()
  onTestFinished(() => names.close())
  const { prefix } = names
  const worker = await StockCelery.start(['-P', 'solo', '-n', 'stock@test', '--without-mingle'], {
    TEST_AMQP_URL: testAmqpUrl(),
    CELERIAC_TEST_PREFIX: prefix,
    CELERIAC_TEST_BACKEND: 'rpc://',
  })
  onTestFinished(() => worker.stop())
  const asked = async (name: Name, args: readonly string[], code = 0): Promise<void> => {
    const env = { CELERIAC_AMQP_URL: testAmqpUrl(), CELERIAC_QUEUE_PREFIX: prefix }
    const result = await inProcessCommand([...args, '--json'], env)
    expect([result.code, result.stderr]).toEqual([code, ''])
    holds(name, result.stdout)
  }
  const patient = ['--limit', '1', '--timeout', '30']
  await asked('inspect', ['inspect', 'stats', ...patient])
  await asked('control', ['control', 'rate_limit', 'tasks.add', '100/s', ...patient])
  await asked('control', ['control', 'rate_limit', 'tasks.none', '100/s', ...patient], 1)
  // It asks for heartbeats itself.
  await asked('events', ['events', '--limit', '1'])
  await asked('call', ['call', 'tasks.add', '--args', '[1, 2]'])
  await asked('call --wait', ['call', 'tasks.add', '--args', '[1, 2]', '--wait', '60'])
  await asked('call --wait', ['call', 'tasks.fail', '--args', '["bad"]', '--wait', '60'], 1)
  for (const name of ['counts', 'pause', 'resume'] as const)
    await asked(`queue ${name}`, ['queue', name, `${prefix}celery`])
  await asked('queue release', ['queue', 'release', `${prefix}celery`])
  await asked('queue remove', ['queue', 'remove', `${prefix}celery`, 'none'])
  await asked('purge', ['purge', `${prefix}celery`, '--force'])
  const [connection, replicated] = [await amqp.connect(testAmqpUrl()), `${prefix}replicated`]
  const channel = await connection.createChannel()
  onTestFinished(() => channel.deleteQueue(replicated).then(() => connection.close()))
  await channel.assertQueue(replicated, { arguments: { 'x-queue-type': 'quorum' } })
  await asked('replicate', ['replicate', replicated])
  await asked('parked list', ['parked', 'list'])
  await asked('parked replay', ['parked', 'replay', '--all'])
  await asked('parked replay', ['parked', 'replay', '--id', 'none'], 3)
})

test('the commands of durable calls print what the reference says', async () => {
  const redis = await useTestRedis()
  const broker = `${redis.url}?global_keyprefix=${redis.keyPrefix}`
  const app = new Celeriac({ broker, backend: broker, logger: silentLogger() })
  onTestFinished(async () => {
    await app.stop()
    await redis.close()
  })
  const nap = app.task('nap', z.tuple([]), (_, context) => context.waitFor('bell'), { durable: true })
  await app.worker()
  const { id } = await nap.delay()
  const run = async (...args: string[]) =>
    (
      await inProcessCommand(
        ['task', ...args, '--json', '--broker-url', broker, '--result-backend', broker],
        {},
      )
    ).stdout
  await expect.poll(() => run('show', id)).toContain('bell')
  holds('task show --import', await run('show', id))
  holds('task emit', await run('emit', 'bell'))
})

test('no command was left out', () => {
  expect([...tested].toSorted()).toEqual(Object.keys(jsonOutputs).toSorted())
})
