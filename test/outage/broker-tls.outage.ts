/** RabbitMQ 4.2 with a private authority, which demands a client certificate. */
import { execFile } from 'node:child_process'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { buildTopology, createAmqpBroker } from '@celeriac/broker'
import { silentLogger } from '@celeriac/runtime'
import { Celeriac } from '@celeriac/tasks'
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest'
import { OwnRabbitCluster } from '../support/own-rabbit-cluster.ts'
import { Platform } from '../support/platform.ts'
import { freePort, root, runCommand } from '../support/processes.ts'
import { OwnPostgres } from '../support/own-postgres.ts'

let folder: string
let port: number
let cluster: OwnRabbitCluster

const openssl = (args: string) => promisify(execFile)('openssl', args.split(' '), { cwd: folder })

async function issue(name: string, issuer?: string): Promise<void> {
  const signed =
    issuer === undefined
      ? ''
      : ` -CA ${issuer}.pem -CAkey ${issuer}.key -addext basicConstraints=CA:FALSE -addext subjectAltName=DNS:${name}`
  await openssl(
    `req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 1 -subj /CN=${name} -keyout ${name}.key -out ${name}.pem${signed}`,
  )
}

/** `@` stands for the folder of the certificates. */
const urlWith = (query: string): string => `amqps://127.0.0.1:${port}/?${query.replaceAll('@', `${folder}/`)}`
const trust = 'cacertfile=@ca.pem&server_name_indication=broker.test'
const identity = 'certfile=@client.pem&keyfile=@client.key'

async function connect(query: string): Promise<void> {
  const broker = createAmqpBroker({
    url: urlWith(query),
    topology: buildTopology(),
    name: 'test',
    logger: silentLogger(),
  })
  await broker.start()
  await broker.stop()
}

beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), 'celeriac-tls-'))
  await Promise.all([issue('ca'), issue('other-ca')])
  await Promise.all([
    issue('broker.test', 'ca'),
    issue('client', 'ca'),
    issue('nobody', 'ca'),
    issue('stranger', 'other-ca'),
  ])
  await openssl('pkey -in client.key -aes256 -passout pass:hidden-phrase -out locked.key')
  port = await freePort()
  cluster = await OwnRabbitCluster.start({
    size: 1,
    plugins: ['rabbitmq_auth_mechanism_ssl'],
    settings: [
      `listeners.ssl.local = 127.0.0.1:${port}`,
      `ssl_options.cacertfile = ${folder}/ca.pem`,
      `ssl_options.certfile = ${folder}/broker.test.pem`,
      `ssl_options.keyfile = ${folder}/broker.test.key`,
      'ssl_options.verify = verify_peer',
      'ssl_options.fail_if_no_peer_cert = true',
      'ssl_cert_login_from = common_name',
      'auth_mechanisms.1 = PLAIN',
      'auth_mechanisms.2 = EXTERNAL',
    ],
  })
  await cluster.node(0).ctl('add_user', 'client', 'unused')
  await cluster.node(0).ctl('set_permissions', 'client', '.*', '.*', '.*')
}, 600_000)

afterAll(async () => {
  await cluster?.destroy()
  await rm(folder, { recursive: true, force: true })
})

test.each([
  ['a password', `${trust}&${identity}`],
  ['an encrypted key', `${trust}&certfile=@client.pem&keyfile=@locked.key&password=hidden-phrase`],
  ['verification turned off', `${identity}&verify=verify_none`],
  [
    "kombu's spellings",
    'ssl_ca_certs=@ca.pem&ssl_certfile=@client.pem&ssl_keyfile=@client.key&ssl_cert_reqs=CERT_REQUIRED&ssl_check_hostname=false&login_method=EXTERNAL',
  ],
])('a client connects with %s', async (_, query) => {
  await expect(connect(query)).resolves.toBeUndefined()
})

test.each([
  ['an unknown authority', identity, /not trusted; set cacertfile/],
  ['another authority', `cacertfile=@other-ca.pem&${identity}`, /not trusted; set cacertfile/],
  ['another name', `cacertfile=@ca.pem&${identity}`, /for another name/],
  ['no client certificate', trust, /refused the TLS handshake; set certfile/],
  [
    "a stranger's certificate",
    `${trust}&certfile=@stranger.pem&keyfile=@stranger.key`,
    /refused the TLS handshake/,
  ],
  [
    'the certificate of an unknown user',
    `${trust}&certfile=@nobody.pem&keyfile=@nobody.key&auth_mechanism=external`,
    /refused the connection/,
  ],
  ['a missing file', 'cacertfile=@none.pem', /cacertfile .*none\.pem.*ENOENT/],
  ['a key as the authority', 'cacertfile=@ca.key', /cacertfile .* PEM file/],
  ['the wrong key', 'certfile=@client.pem&keyfile=@nobody.key', /cannot be used with the key .*mismatch/],
])('%s is refused with the cause', async (_, query, message) => {
  await expect(connect(query)).rejects.toThrow(message)
})

test('scheduler, worker, command and library log in with a certificate', async () => {
  const amqpUrl = urlWith(
    `${trust}&certfile=@client.pem&keyfile=@locked.key&password=hidden-phrase&auth_mechanism=external`,
  )
  const postgres = await OwnPostgres.start()
  onTestFinished(() => postgres.destroy())
  const platform = await Platform.create('distributed', { services: { amqpUrl, databaseUrl: postgres.url } })
  onTestFinished(() => platform.destroy())
  Object.assign(platform.env, { CELERIAC_REDIS_URL: 'rpc://', CELERIAC_LOG_LEVEL: 'info' })
  const services = await Promise.all([
    platform.startScheduler(),
    platform.startWorker(1, ['--import', join(root, 'examples', 'plain-tasks', 'tasks.js')]),
  ])
  const app = new Celeriac({ broker: amqpUrl, backend: 'rpc://', prefix: platform.topology.prefix })
  onTestFinished(() => app.stop())
  expect(await (await app.sendTask('tasks.fibonacci', [10])).get({ timeout: 60 })).toBe(55)
  expect(
    await runCommand(['call', 'tasks.add', '--args', '[20, 22]', '--wait', '60'], platform.env),
  ).toMatchObject({ code: 0, stdout: expect.stringContaining('42') })
  const users = await cluster.node(0).ctl('list_connections', 'user', '--no-table-headers')
  expect(new Set(users.trim().split('\n'))).toEqual(new Set(['client']))
  for (const { output } of services) expect(output).not.toContain('hidden-phrase')
})
