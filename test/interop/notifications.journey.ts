import { execFile } from 'node:child_process'
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { afterEach, beforeEach, expect, onTestFinished, test } from 'vitest'
import { mailServer, webhookReceiver } from '../../apps/scheduler/test/notifications/receivers.ts'
import { ForwardProxy } from '../support/forward-proxy.ts'
import { inProcessCli } from '../support/in-process-cli.ts'
import { Platform } from '../support/platform.ts'
import { StockCelery } from './stock-celery.ts'

let platform: Platform
beforeEach(async () => {
  platform = await Platform.create('distributed')
})
afterEach(() => platform?.destroy())

/** The scheduler trusts it, and it is valid for 127.0.0.1 but not for the name localhost. */
async function trustedCertificate(): Promise<{ key: Buffer; cert: Buffer }> {
  const [key, cert] = [join(platform.scratchDir, 'key'), join(platform.scratchDir, 'cert')]
  const request = 'req -x509 -newkey rsa:2048 -nodes -subj /CN=test -addext subjectAltName=IP:127.0.0.1'
  await promisify(execFile)('openssl', [...request.split(' '), '-keyout', key, '-out', cert])
  platform.env['NODE_EXTRA_CA_CERTS'] = cert
  return { key: await readFile(key), cert: await readFile(cert) }
}

const tried = async (target: string): Promise<string> =>
  (await inProcessCli(platform, 'notifications', 'test', target)).stdout

test('HTTPS, STARTTLS and SMTPS deliver only to the host that the certificate names', async () => {
  const tls = await trustedCertificate()
  const https = await webhookReceiver(undefined, tls)
  const starttls = await mailServer({ hasTls: true, ...tls })
  const smtps = await mailServer({ secure: true, ...tls })
  const named = Object.entries({ https, starttls, smtps })
  const targets = named.flatMap(([name, { target }]) => [
    [name, { ...target, plaintext: undefined }],
    [`other-${name}`, { ...target, plaintext: undefined, url: target.url.replace('127.0.0.1', 'localhost') }],
  ])
  await platform.startScheduler({ CELERIAC_NOTIFY_TARGETS: JSON.stringify(Object.fromEntries(targets)) })
  for (const [name] of named) {
    expect(await tried(name)).toContain(`delivered to ${name}`)
    expect(await tried(`other-${name}`)).toMatch(/not delivered.*cert/is)
  }
  for (const received of [https.calls, starttls.mails, starttls.logins, smtps.mails, smtps.logins])
    expect(received).toHaveLength(1)
})

test('an HTTPS webhook is tunnelled through the proxy, and its certificate is still checked', async () => {
  const { calls, target } = await webhookReceiver(undefined, await trustedCertificate())
  const proxy = await ForwardProxy.start()
  onTestFinished(() => proxy.stop())
  const targets = { right: target, other: { ...target, url: target.url.replace('127.0.0.1', 'localhost') } }
  const env = { HTTPS_PROXY: proxy.url, NO_PROXY: '', no_proxy: '' }
  await platform.startScheduler({ ...env, CELERIAC_NOTIFY_TARGETS: JSON.stringify(targets) })
  expect(await tried('right')).toContain('delivered to right')
  expect(await tried('other')).toMatch(/not delivered.*cert/is)
  expect([calls.length, proxy.requests[0]]).toEqual([1, `CONNECT ${new URL(target.url).host}`])
})

test('a stock Celery worker gets the task of a target, and a document cannot name an address or a task', async () => {
  const { calls, target } = await webhookReceiver()
  await platform.startScheduler({
    CELERIAC_NOTIFY_TARGETS: '{"call": {"kind": "task", "task": "tasks.echo"}}',
  })
  const celery = await StockCelery.start(['--pool=solo', '--without-mingle', '--without-gossip'], {
    TEST_AMQP_URL: platform.amqpUrl,
    CELERIAC_TEST_PREFIX: platform.topology.prefix,
    CELERIAC_TEST_BACKEND: 'rpc://',
  })
  try {
    const dag = { operator_list: ['add'], operator_details: { add: { task: 'tasks.add', args: [1] } } }
    const submit = (named: unknown) =>
      platform.api.submit(JSON.stringify({ name: 'sum', notify: { on_success: [named] }, dag }))
    for (const named of [target.url, target, 'tasks.add', { kind: 'task', task: 'tasks.add' }])
      await expect(submit(named)).rejects.toThrow('write the name of a target')
    const { id } = await submit('call')
    await expect.poll(() => celery.output).toMatch(/tasks\.echo.* succeeded .*'type': 'run\.succeeded'/)
    const { items } = await platform.api.json('GET', '/api/v1/notifications')
    const sent = items.map(({ run_id: run, target: name }) => `${run} ${name}`)
    expect(sent).toEqual([`${id} call`])
    expect(calls).toEqual([])
  } finally {
    await celery.stop()
  }
})
