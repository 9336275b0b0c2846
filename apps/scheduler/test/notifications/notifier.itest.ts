import { randomUUID } from 'node:crypto'
import { buildTopology, createMemoryBroker, createMemoryServer } from '@celeriac/broker'
import type { Store } from '@celeriac/core'
import { createLogger, createMetrics, systemClock } from '@celeriac/runtime'
import { createPgStore } from '@celeriac/store'
import { chainPlan, createTestDatabase, FakeClock, type TestDatabase } from '@celeriac/testkit'
import { afterAll, beforeAll, beforeEach, expect, onTestFinished, test } from 'vitest'
import { signedHeaders } from '../../src/notifications/channels/webhook.ts'
import { notificationMetricTable } from '../../src/notifications/metrics.ts'
import { Notifier } from '../../src/notifications/notifier.ts'
import { attemptLimitMs } from '../../src/notifications/send-notice.ts'
import { targetsSetting } from '../../src/notifications/targets.ts'
import { mailServer, secret, webhookReceiver } from './receivers.ts'

let database: TestDatabase
let store: Store
beforeAll(async () => {
  database = await createTestDatabase()
  store = createPgStore({ url: database.url })
  await store.start()
})
beforeEach(async () => void (await database.sql('delete from notifications')))
afterAll(async () => {
  await store?.stop()
  await database?.drop()
})

function setup(targets: object, over: Partial<Store> = {}) {
  const log: string[] = []
  const logger = createLogger({
    service: 'test',
    level: 'debug',
    destination: { write: (line) => void log.push(line) },
  })
  const topology = buildTopology({ prefix: '', executors: [] })
  const broker = createMemoryBroker({ server: createMemoryServer({ topology, clock: systemClock }), logger })
  const clock = new FakeClock()
  const registry = createMetrics({ processMetrics: false })
  const metrics = registry.register(notificationMetricTable)
  const settings = { notifyTargets: targetsSetting().parse(targets), publicUrl: 'https://example.org/' }
  const notifier = new Notifier({
    store: { ...store, ...over },
    broker,
    topology,
    clock,
    logger,
    metrics,
    settings,
  })
  onTestFinished(() => notifier.stop())
  return { notifier, clock, log, registry }
}

async function failRun(...failure: string[]): Promise<string> {
  const id = randomUUID()
  const plan = { ...chainPlan(1), notify: { failure, success: [], deadline: [], deadlineMs: null } }
  const { version } = await store.registerDag({
    name: 'nightly',
    source: '',
    document: {},
    plan,
    contentHash: id,
  })
  await store.createRun({
    id,
    dagId: version.dagId,
    dagVersion: version.version,
    datasets: {},
    idempotencyKey: null,
  })
  await database.sql(`
    update operator_tasks set state = 'failed', attempt = 1, attempt_id = 'a', finished_at = now(),
      error = '{"code": "TASK_FAILED", "message": "no db://u:hidden@h password=hidden"}' where run_id = '${id}'`)
  await database.sql(`update runs set state = 'failed', finished_at = now() where id = '${id}'`)
  return id
}

const stored = async () => (await store.listNotifications({ limit: 100 })).items
const letTimePass = () =>
  database.sql(`update notifications set next_attempt_at = now() - interval '1 s' where state = 'pending'`)

test('a webhook is signed, waits as long as it is asked to, and comes again with the same id and body', async () => {
  const { calls, target } = await webhookReceiver((response, call) =>
    response.writeHead(call === 1 ? 503 : 204, { 'retry-after': '600' }).end(),
  )
  const { notifier, clock, log, registry } = setup({
    hook: { ...target, headers: { authorization: 'hidden' } },
  })
  const runId = await failRun('hook')
  await notifier.runOnce()
  await notifier.runOnce()
  const waiting = (await stored())[0]!
  expect(waiting).toMatchObject({ state: 'pending', attempts: 1, error: 'the receiver answered 503' })
  expect(waiting.nextAttemptAt).toBeGreaterThanOrEqual(waiting.createdAt + 600_000)
  await letTimePass()
  await notifier.runOnce()
  expect(await stored()).toMatchObject([{ state: 'delivered', attempts: 2, error: null }])
  const { body } = calls[0]!
  const headers = {
    authorization: 'hidden',
    ...signedHeaders({ id: waiting.id, body, now: clock.now() }, [secret]),
  }
  expect(calls).toMatchObject([
    { body, headers },
    { body, headers },
  ])
  expect(JSON.parse(body)).toMatchObject({
    type: 'run.failed',
    data: {
      dag: 'nightly',
      url: `https://example.org/runs/${runId}`,
      operators: [{ message: 'no db://u:***@h password=***' }],
    },
  })
  expect(log.join('')).toContain(runId)
  expect(log.join('')).not.toMatch(/hidden|whsec_|127\.0/)
  expect(await registry.expose()).toContain('celeriac_notification_attempts_total{outcome="retried"} 1')
})

test.each([
  [307, 'pending'],
  [404, 'pending'],
  [410, 'failed'],
])('after the answer %i a notification is %s, and no other address is called', async (status, state) => {
  const { calls, target } = await webhookReceiver((response) =>
    response.writeHead(status, { location: '/other', 'retry-after': 'soon' }).write('a body without an end'),
  )
  await failRun('hook')
  await setup({ hook: target }).notifier.runOnce()
  expect(await stored()).toMatchObject([{ state, error: expect.stringContaining(String(status)) }])
  expect(calls).toHaveLength(1)
})

test('what a scheduler sent and could not settle is sent again by another one', async () => {
  const { calls, target } = await webhookReceiver()
  await failRun('hook')
  await setup(
    { hook: target },
    { settleNotification: () => Promise.reject(new Error('dead')) },
  ).notifier.runOnce()
  await letTimePass()
  await setup({ hook: target }).notifier.runOnce()
  const { id, state } = (await stored())[0]!
  expect([state, ...calls.map(({ headers }) => headers['webhook-id'])]).toEqual(['delivered', id, id])
})

test('three schedulers send each notification once', async () => {
  const { calls, target } = await webhookReceiver()
  for (let count = 0; count < 30; count++) await failRun('hook')
  await Promise.all([1, 2, 3].map(() => setup({ hook: target }).notifier.runOnce()))
  expect([calls.length, new Set(calls.map(({ body }) => body)).size]).toEqual([30, 30])
})

test.each(['no answer within 20 s', 'the scheduler stopped'])(
  'a receiver that hangs holds up no other: %s',
  async (end) => {
    const [silent, well] = [await webhookReceiver(() => {}), await webhookReceiver()]
    const { notifier, clock } = setup({ silent: silent.target, well: well.target })
    await failRun('silent', 'well')
    const ended = notifier.runOnce()
    const pending = async () => (await stored()).filter(({ state }) => state === 'pending')
    await expect.poll(async () => [silent.calls.length, (await pending()).length]).toEqual([1, 1])
    if (end.includes('stopped')) await notifier.stop()
    else clock.advance(attemptLimitMs)
    await ended
    expect(await pending()).toMatchObject([{ target: 'silent', error: expect.stringContaining(end) }])
  },
)

test('a message that Slack refuses is given up at once, and its target shows the format', async () => {
  const { target } = await webhookReceiver((response) => response.writeHead(400).end('invalid_payload'))
  const { notifier } = setup({ chat: { ...target, format: 'slack' } })
  await failRun('chat')
  await notifier.runOnce()
  expect(await stored()).toMatchObject([{ state: 'failed', error: 'Slack answered 400 (invalid_payload)' }])
  expect(notifier.targets).toEqual([{ name: 'chat', kind: 'webhook', format: 'slack', on: [] }])
})

test('a name that is no target waits with that cause', async () => {
  await failRun('constructor', 'nobody')
  await setup({}).notifier.runOnce()
  const waiting = { state: 'pending', error: expect.stringContaining('no such target') }
  expect(await stored()).toMatchObject([waiting, waiting])
})

test('a task is not delivered while the broker is away', async () => {
  const { notifier } = setup({ call: { kind: 'task', task: 'tell' } })
  expect((await notifier.test('call'))?.error).toContain('broker')
})

test('an e-mail names the run and the cause, and is not repeated for a mailbox that is gone', async () => {
  const { mails, target } = await mailServer()
  const runId = await failRun('mail')
  await setup({ mail: { ...target, to: [target.to, 'gone@example.org'] } }).notifier.runOnce()
  for (const part of [
    'Subject: [celeriac] nightly failed',
    runId,
    'Operator op-0: failed',
    'no db://u:***@h password=***',
  ])
    expect(mails).toEqual([expect.stringContaining(part)])
  expect(await stored()).toMatchObject([{ state: 'failed', error: expect.stringContaining('refused 1 of') }])
})

test('a refused login is told without the words of the server', async () => {
  const { target } = await mailServer()
  const { notifier } = setup({
    right: target,
    wrong: { ...target, url: target.url.replace('p%40ss', 'hidden') },
  })
  expect(await notifier.test('right')).toBeNull()
  expect(await notifier.test('wrong')).toEqual({ error: 'the mail server refused the login (535)' })
})

test.each([
  [false, 'did not start TLS'],
  [true, 'certificate'],
])('no password goes to a mail server without trusted TLS (it offers TLS: %s)', async (hasTls, cause) => {
  const { logins, target } = await mailServer({ hasTls })
  const { notifier } = setup({ mail: { ...target, plaintext: undefined } })
  expect((await notifier.test('mail'))?.error).toContain(cause)
  expect(logins).toEqual([])
})

test("the notification of a private team's run has the code of its error, but not the message", async () => {
  const { calls, target } = await webhookReceiver((response) => response.writeHead(204).end())
  await failRun('hook')
  await store.createTeam('vault')
  await store.setTeamPrivate('vault', true)
  await store.moveToTeam('vault', [{ kind: 'dag', name: 'nightly' }])
  onTestFinished(() => store.setTeamPrivate('vault', false))
  await setup({ hook: target }).notifier.runOnce()
  expect(JSON.parse(calls[0]!.body).data.operators).toMatchObject([
    { code: 'TASK_FAILED', message: 'only the team vault may read this text' },
  ])
  for (const [hidden, count] of [
    ['vault', 0],
    ['legal', 1],
  ])
    expect((await store.listNotifications({ limit: 9, hiddenTeams: [hidden] })).items).toHaveLength(count)
})
