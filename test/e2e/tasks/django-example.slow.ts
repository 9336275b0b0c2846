import { execFile, spawn } from 'node:child_process'
import { randomUUID } from 'node:crypto'
import { once } from 'node:events'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { createTestDatabase } from '@celeriac/testkit'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { OwnRedis } from '../../support/own-redis.ts'
import { Platform } from '../../support/platform.ts'
import { freePort, PlatformProcess, root, runCommand } from '../../support/processes.ts'
import { until } from '../../support/until.ts'

const python = process.env['CELERIAC_PYTHON'] ?? join(root, '.venv', 'bin', 'python')
const cwd = join(root, 'examples', 'django')
const patiently = { timeout: 120_000, interval: 100 }
const cleanups: (() => Promise<unknown>)[] = []
let platform: Platform
let database
let env: Record<string, string>
let worker: PlatformProcess
let site: string
let output = ''

const manage = (...args: readonly string[]) =>
  promisify(execFile)(python, ['manage.py', ...args], { cwd, env: { ...process.env, ...env } })

function start(program: string, ...args: readonly string[]): void {
  const child = spawn(program, args, { cwd, env: { ...process.env, ...env } })
  const ended = once(child, 'close')
  for (const stream of [child.stdout, child.stderr]) stream.on('data', (text) => (output += text))
  cleanups.push(() => (child.kill('SIGTERM'), ended))
}

function startWorker(): void {
  worker = new PlatformProcess(
    ['worker', '--import', join(cwd, 'billing', 'tasks.ts'), '-Q', 'typescript', '--http-port', '0'],
    { ...env, NODE_OPTIONS: '--import tsx', CELERIAC_DATA_DIR: platform.scratchDir },
  )
}

async function request(path: string, form?: Record<string, string>) {
  const response = await fetch(site + path, form && { method: 'POST', body: new URLSearchParams(form) })
  expect(response.headers.get('content-type'), output).toBe('application/json')
  return response.json()
}

beforeAll(async () => {
  const redis = await OwnRedis.start()
  cleanups.push(() => redis.kill())
  database = await createTestDatabase({ isMigrated: false })
  cleanups.push(() => database.drop())
  platform = await Platform.create('embedded')
  cleanups.push(() => platform.destroy())
  const broker = { CELERIAC_TASK_BROKER_URL: `redis://127.0.0.1:${redis.port}` }
  Object.assign(platform.env, broker)
  env = {
    ...broker,
    DATABASE_URL: database.url,
    PYTHONPATH: join(root, 'packages', 'operators', 'src'),
  }
  await Promise.all([platform.start(), manage('migrate').then(() => manage('seed'))])
  Object.assign(env, { CELERIAC_SERVER: platform.api.url, CELERIAC_API_TOKEN: platform.api.token })

  startWorker()
  cleanups.push(() => worker.stop())
  site = `http://127.0.0.1:${await freePort()}`
  const cli = join(root, 'apps', 'cli', 'bin', 'celeriac.cjs')
  const flags = ['-Q', 'python', '-B', '-c', '2', '--python', python, '--http-port', '0']
  start(process.execPath, cli, 'worker', '-A', 'shop', ...flags)
  start(python, 'manage.py', 'runserver', '--noreload', new URL(site).host)
  await until(async () => {
    expect(worker.stdout, worker.output).toContain('is ready')
    await request('/quote')
  })
}, 240_000)

afterAll(async () => {
  for (const cleanup of cleanups.toReversed()) await cleanup()
})

test('the worker does not warn of the signal receivers that Celery adds for Django', async () => {
  await until(() => expect(output).toContain('is ready, metrics'))
  expect(output).not.toContain('never sends it')
})

test('an order gets its invoice from TypeScript, and a prediction from a model that a Python task has trained', async () => {
  const { training } = await request('/training', {})
  const { id } = await request('/orders', { amount: '19.99', items: '10' })
  await expect.poll(async () => (await request(`/orders/${id}`)).invoice, patiently).not.toBeNull()
  const { invoice, placed_at } = await request(`/orders/${id}`)
  expect(invoice).toEqual({
    total: '23.79',
    due: new Date(Date.parse(placed_at) + 14 * 86_400_000).toISOString(),
  })

  await expect
    .poll(async () => (await request(`/training/${training}`)).state, patiently)
    .toMatch(/SUCCESS|FAILURE/)
  expect(await request(`/training/${training}`)).toMatchObject({ metrics: { auc: expect.any(Number) } })
  expect(await request(`/orders/${id}/risk`)).toMatchObject({ predict_result: 1 })
})

test("AsyncResult.get and Django's admin show a TypeScript task's result and failure", async () => {
  expect(await request('/quote?amount=100.10&items=1')).toMatchObject({ total: '119.12' })
  const { task, error } = await request('/quote?amount=20000&items=1')
  expect(error).toContain('need a manual quote')
  const { stdout: page } = await manage(
    'shell',
    '-c',
    `from django.contrib.auth.models import User
from django.test import Client
from django_celery_results.models import TaskResult
client = Client(HTTP_HOST="localhost")
client.force_login(User.objects.create_superuser("admin"))
print(client.get(f"/admin/django_celery_results/taskresult/{TaskResult.objects.get(task_id='${task}').id}/change/").content)`,
  )
  for (const text of ['billing.quote', 'FAILURE', 'Decimal(&#x27;20000&#x27;)', 'tasks.ts'])
    expect(page).toContain(text)
})

test('celeriac call waits through Django, and a failed Python task is retried from the history', async () => {
  const id = randomUUID()
  const args = JSON.stringify([id, '1.00', '2026-01-01T00:00:00Z'])
  const flags = ['-Q', 'typescript', '--result-backend', `django+${database.url}`, '--wait']
  const called = await runCommand(['call', 'billing.issue_invoice', args, ...flags], env)
  expect(JSON.parse(called.stdout || 'null'), called.stderr).toMatchObject({ total: '1.19' })

  // The order does not exist yet, so attaching the invoice fails.
  const listFailed = async () =>
    (await platform.api.json('GET', '/api/v1/task-calls?name=shop.attach_invoice&state=failed')).items
  await expect
    .poll(listFailed, patiently)
    .toMatchObject([{ source: 'record', queue: 'python', error: { type: 'DoesNotExist' } }])
  await database.sql('insert into shop_order (id, amount, items, placed_at) values ($1, 1, 1, now())', [id])
  await platform.api.json('POST', `/api/v1/task-calls/${(await listFailed())[0].id}/retry`)
  await expect
    .poll(async () => (await request(`/orders/${id}`)).invoice, patiently)
    .toMatchObject({ total: '1.19' })
})

test('a view starts a durable task that calls Celery, trains, outlasts a kill and promotes only an approved model', async () => {
  const untilState = async (path: string, state: string) => {
    await expect.poll(async () => (await request(path)).state, patiently).toBeOneOf([state, 'FAILURE'])
    const release = await request(path)
    expect(release.state, release.error).toBe(state)
    return release
  }
  const approved = `/releases/${(await request('/releases', {})).release}`
  const { version, metrics } = await untilState(approved, 'AWAITING_APPROVAL')
  expect(metrics.auc).toBeGreaterThan(0.7)
  const rejected = `/releases/${(await request('/releases', {})).release}`
  await untilState(rejected, 'AWAITING_APPROVAL')
  const readAliases = async (of: number) =>
    (await platform.api.json('GET', `/api/v1/models/returns/versions/${of}`)).aliases
  expect(await readAliases(version)).not.toContain('champion')

  await worker.stop('SIGKILL')
  startWorker()
  await until(() => expect(worker.stdout, worker.output).toContain('is ready'))
  expect(await request(`${approved}/approve`, {})).toEqual({ approved: true })
  expect(await untilState(approved, 'SUCCESS')).toMatchObject({ version, promoted: true })
  expect(await request(`${rejected}/reject`, {})).toEqual({ approved: false })
  expect(await request(`${rejected}/approve`, {})).toEqual({ error: 'this release already has a decision' })
  expect(await untilState(rejected, 'SUCCESS')).toMatchObject({ version: version + 1, promoted: false })
  expect(await readAliases(version)).toContain('champion')
  const exports = "select from django_celery_results_taskresult where task_name = 'shop.export_orders'"
  expect(await database.sql(exports)).toHaveLength(2)
})
