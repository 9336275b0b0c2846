/** Sentinel and TLS, on servers of this test, with a private authority that demands client certificates. */
import { execFile } from 'node:child_process'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { inspect, promisify } from 'node:util'
import { connectRedis, createRedisClient, parseRedisUrl } from '@celeriac/broker'
import { Celeriac } from '@celeriac/tasks'
import { useTestRedis } from '@celeriac/testkit'
import { afterAll, beforeAll, expect, onTestFinished, test, vi } from 'vitest'
import { OwnRedis } from '../support/own-redis.ts'
import { freePort } from '../support/processes.ts'
import { CeleriacWorker } from './support/celeriac-worker.ts'
import { PythonClient } from './support/python-client.ts'

const timeout = 90
let folder: string

async function issue(name: string, address?: string): Promise<void> {
  const signed = ` -CA ca.pem -CAkey ca.key -addext basicConstraints=CA:FALSE -addext subjectAltName=${address}`
  const args = `req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 1 -subj /CN=${name} -keyout ${name}.key -out ${name}.pem${address === undefined ? '' : signed}`
  await promisify(execFile)('openssl', args.split(' '), { cwd: folder })
}

beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), 'celeriac-tls-'))
  await issue('ca')
  await Promise.all([issue('server', 'IP:127.0.0.1'), issue('client', 'DNS:client')])
})
afterAll(() => rm(folder, { recursive: true, force: true }))

const tlsSettings = (name = 'server'): string[] => [
  `tls-cert-file ${folder}/${name}.pem`,
  `tls-key-file ${folder}/${name}.key`,
  `tls-ca-cert-file ${folder}/ca.pem`,
  'tls-replication yes',
]
const trust = (): string => `ssl_cert_reqs=CERT_REQUIRED&ssl_ca_certs=${folder}/ca.pem`
const identity = (): string => `ssl_certfile=${folder}/client.pem&ssl_keyfile=${folder}/client.key`

async function startRedis(settings: readonly string[]): Promise<OwnRedis> {
  const server = await OwnRedis.start(settings)
  onTestFinished(() => server.kill())
  return server
}

/** A worker and a caller whose broker and results are at this URL. Tasks leave their effects on the test server. */
async function startFleet(url: string) {
  const effects = await useTestRedis()
  onTestFinished(() => effects.close())
  const { keyPrefix } = effects
  const env = {
    TEST_REDIS_URL: effects.url,
    CELERIAC_TEST_BROKER_URL: url,
    CELERIAC_TEST_BACKEND: url,
    CELERIAC_TEST_PREFIX: '',
    CELERIAC_TEST_KEY_PREFIX: keyPrefix,
  }
  const worker = await CeleriacWorker.start(['--name', 'ours@test'], env)
  onTestFinished(() => worker.stop('SIGKILL'))
  const app = new Celeriac({ broker: url, keyPrefix, publishTimeout: timeout })
  onTestFinished(() => app.stop())
  return { app, env, effects }
}

/** The error of the first connection, which must not reveal a password. */
async function refusalOf(url: string): Promise<string> {
  const client = await createRedisClient(parseRedisUrl(url).server)
  const error = await connectRedis(client).then(
    () => client.disconnect(),
    (thrown: Error) => thrown,
  )
  expect(inspect(error, { depth: null })).not.toContain('hunter')
  return error?.message ?? 'connected'
}

test('Celery and Celeriac share one rediss:// URL with a client certificate', async () => {
  const { port } = await startRedis([...tlsSettings(), 'requirepass hunter2'])
  const url = `rediss://:hunter2@127.0.0.1:${port}/3?${trust()}&${identity()}`
  const { app, env } = await startFleet(url)
  const python = new PythonClient({ ...env, CELERIAC_TEST_PYTHON_BROKER_URL: url })
  onTestFinished(() => python.close())
  expect(await python.run('get(add.delay(20, 22))')).toBe(42)
  expect(await (await app.sendTask('tasks.add', [1, 2])).get({ timeout })).toBe(3)
})

test('a refused connection says what to change', async () => {
  const { port } = await startRedis([...tlsSettings(), 'requirepass hunter2'])
  const misnamed = await startRedis(tlsSettings('client'))
  const both = `${trust()}&${identity()}`
  const at = `127.0.0.1:${port}`
  expect(await refusalOf(`rediss://:hunter2@${at}?${identity()}`)).toContain('set ssl_ca_certs')
  expect(await refusalOf(`rediss://:hunter2@${at}?${trust()}`)).toContain('set ssl_certfile')
  expect(await refusalOf(`redis://:hunter2@${at}`)).toContain('use rediss://')
  expect(await refusalOf(`rediss://:hunter3@${at}?${both}`)).toContain('check the user and password')
  expect(await refusalOf(`rediss://:hunter2@${at}/99?${both}`)).toContain(
    'the database in the URL does not exist',
  )
  expect(await refusalOf(`rediss://:hunter2@${at}?${identity()}&ssl_cert_reqs=none`)).toBe('connected')
  expect(await refusalOf(`rediss://127.0.0.1:${misnamed.port}?${both}`)).toContain('is for another name')
  expect(await refusalOf(`rediss://127.0.0.1:${misnamed.port}?${both}&ssl_check_hostname=false`)).toBe(
    'connected',
  )
})

test('a Unix socket carries calls and results', async () => {
  await startRedis([`unixsocket ${folder}/redis.sock`])
  const { app } = await startFleet(`redis+socket://${folder}/redis.sock?virtual_host=2`)
  expect(await (await app.sendTask('tasks.add', [1, 2])).get({ timeout })).toBe(3)
})

test.each(['without', 'with'])('work goes on after a Sentinel failover, %s TLS', async (mode) => {
  const tls = mode === 'with' ? tlsSettings() : []
  const login = [...tls, 'requirepass hunter2', 'masterauth hunter2']
  const primary = await startRedis(login)
  const replica = await startRedis([...login, `replicaof 127.0.0.1 ${primary.port}`])
  await replica.logs(/Finished with success/)
  const sentinel = await startRedis([
    ...tls,
    'requirepass hunter3',
    `sentinel monitor main 127.0.0.1 ${primary.port} 1`,
    'sentinel auth-pass main hunter2',
    'sentinel down-after-milliseconds main 2000',
    'sentinel failover-timeout main 10000',
  ])
  await sentinel.logs(/\+slave/)
  // The first sentinel of the list is down.
  const list = [await freePort(), sentinel.port]
    .map((port) => `sentinel://:hunter2@127.0.0.1:${port}/1`)
    .join(';')
  const base = `${list}?${mode === 'with' ? `${trust()}&${identity()}&` : ''}`
  const url = `${base}master_name=main&sentinel_password=hunter3`
  expect(await refusalOf(`${base}master_name=main&sentinel_password=hunter4`)).toContain('sentinel_password')
  expect(await refusalOf(`${base}master_name=other&sentinel_password=hunter3`)).toContain('master_name')

  const printed = vi.spyOn(console, 'error')
  onTestFinished(() => printed.mockRestore())
  const { app, effects } = await startFleet(url)
  const running = await app.sendTask('tasks.gate', ['open'])
  const waiting = await app.sendTask('tasks.add', [1, 2], {}, { queue: 'unread' })
  const delayed = await app.sendTask('tasks.add', [3, 4], {}, { countdown: 3 })
  const watched = running.get({ timeout })
  // Replication is asynchronous: only what the replica has can survive.
  const probe = await createRedisClient(parseRedisUrl(url).server)
  await connectRedis(probe)
  const channel = `${effects.keyPrefix}celery-task-meta-${running.id}`
  await expect.poll(() => probe.pubsub('NUMSUB', channel)).toEqual([channel, 1])
  await probe.set('replicated', 1)
  expect(await probe.wait(1, 5_000)).toBe(1)
  probe.disconnect()

  expect(await running.status()).toBe('PENDING')
  await primary.kill()
  const during = app.sendTask('tasks.add', [5, 6])
  await sentinel.logs(/\+switch-master/)
  await effects.client.set(`${effects.keyPrefix}open`, 1)
  expect(await watched).toBe('open')
  await expect.poll(() => app.control.ping({ limit: 1 }).catch(String)).toEqual(['ours@test'])
  await app.control.addConsumer('unread')
  const calls = [waiting, delayed, await during]
  const results = () => Promise.all(calls.map((call) => call.get({ timeout }))).catch(String)
  await expect.poll(results).toEqual([3, 7, 11])
  expect(printed).not.toHaveBeenCalled()
})

test('a failover that is announced during a reconnect does not end the client, but its owner can', async () => {
  const primary = await startRedis([])
  const sentinel = await startRedis([`sentinel monitor main 127.0.0.1 ${primary.port} 1`])
  const client = await createRedisClient(
    parseRedisUrl(`sentinel://127.0.0.1:${sentinel.port}?master_name=main`).server,
  )
  onTestFinished(() => client.disconnect())
  await connectRedis(client)
  const reconnectWith = (interrupt: () => void) =>
    new Promise((resolve) => {
      client.once('connecting', interrupt)
      for (const status of ['ready', 'end']) client.once(status, () => resolve(status))
      client.disconnect(true)
    })
  // This is what the driver's failover detector does.
  expect(await reconnectWith(() => client.connector.disconnect())).toBe('ready')
  expect(await reconnectWith(() => client.disconnect())).toBe('end')
})
