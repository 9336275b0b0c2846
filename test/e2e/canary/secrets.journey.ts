/** Plants dummy secrets wherever one can be configured, uses them carelessly, and searches all that people can read. */
import { join } from 'node:path'
import { secretVariables } from '@celeriac/runtime'
import { uniqueName } from '@celeriac/testkit'
import pg from 'pg'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { schedulerConfigSchema } from '../../../apps/scheduler/src/config.ts'
import { workerConfigSchema } from '../../../apps/worker/src/config.ts'
import { ApiClient } from '../../support/api-client.ts'
import { OtlpReceiver } from '../../support/otlp-receiver.ts'
import { OwnMinio } from '../../support/own-minio.ts'
import { Platform } from '../../support/platform.ts'
import { until } from '../../support/until.ts'
import { Canaries, marker } from './canaries.ts'
import { crawl, type Page, readAgain } from './crawl.ts'
import { Receivers } from './receivers.ts'
import { plantSettings } from './settings.ts'
import { callTasks, fillCatalogs, post, runDags, type Scene } from './workload.ts'
import { makePrivate, plantData } from './private-team.ts'

const canaries = new Canaries()
/** The data of a private team. */
const data = new Canaries()
const roles: string[] = []
/** Everything that was read, by where it came from. */
const channels = new Map<string, string>()
let platform: Platform
let minio: OwnMinio
let collector: OtlpReceiver
let receivers: Receivers
const operatorPaths = ['', 'login', 'refused', 'prints/logs', 'table/outputs/0/rows'].map(
  (path) => path && `/operators/${path}`,
)
const privileged = { editor: {} as Record<string, string>, admin: {} as Record<string, string> }
const storedResult: Record<string, object> = {}
let crawled: { routes: string[]; pages: Page[] }
let outsiderPages: Page[]
let memberPages: Page[]

async function createLogin(password: string): Promise<string> {
  const username = uniqueName('canary')
  await platform.withDatabase((client) =>
    client.query(`CREATE ROLE ${username} LOGIN PASSWORD ${pg.escapeLiteral(password)} IN ROLE CURRENT_USER`),
  )
  roles.push(username)
  return Object.assign(new URL(platform.databaseUrl), { username, password: encodeURIComponent(password) })
    .href
}

async function startPlatform(): Promise<Scene> {
  platform = await Platform.create('distributed')
  minio = await OwnMinio.start({ MINIO_ROOT_PASSWORD: canaries.plantPlain('key of the artifact store') })
  collector = await OtlpReceiver.start()
  receivers = await Receivers.start()
  const settings = await plantSettings(canaries, { receivers, amqpUrl: platform.amqpUrl, createLogin })
  Object.assign(platform.env, minio.env, settings, {
    CELERIAC_ARTIFACT_URL: `s3://${minio.bucket}`,
    CELERIAC_LOG_LEVEL: 'debug',
    CELERIAC_AMQP_HEARTBEAT_S: '30',
    OTEL_EXPORTER_OTLP_ENDPOINT: collector.url,
  })
  const variables = Object.keys(platform.env).filter(holdsCanary)
  // Its name does not give it away, so only `sensitive` can hide it.
  receivers.tokens.set(
    'cached',
    (platform.env['TICKET'] = canaries.plantPlain('value of a cached sensitive operator')),
  )
  // A service with a broker of its own for plain tasks cannot also use the engine's queues on the same RabbitMQ.
  const oneBroker = { CELERIAC_TASK_BROKER_URL: '' }
  const tasks = join(import.meta.dirname, 'tasks.js')
  await Promise.all([
    platform.startScheduler(oneBroker),
    platform.startWorker(2, [], oneBroker),
    platform.startWorker(4, ['--import', tasks, '-E'], { CELERIAC_PLATFORMS: '' }),
  ])
  const admin = new ApiClient(platform.api.url, platform.env['CELERIAC_API_TOKEN']!)
  const account = { username: 'viewer', password: canaries.plant("a user's password") }
  await post(admin, '/api/v1/users', { ...account, role: 'viewer' })
  const { token } = await post<{ token: string }>(admin, '/api/v1/auth/login', account)
  return { platform, admin, viewer: new ApiClient(admin.url, token), canaries, receivers, variables }
}

const holdsCanary = (variable: string): boolean => canaries.findIn(platform.env[variable] ?? '').length > 0

/** Waits until the history and the notifications have caught up with the work. */
async function untilReported({ admin }: Scene): Promise<void> {
  const list = async (path: string) =>
    (await admin.json<{ items: Record<string, unknown>[] }>('GET', `/api/v1/${path}?limit=200`)).items
  await until(async () => {
    const open = (await list('task-calls')).filter(({ state }) => /waiting|running|retr/.test(String(state)))
    const held = { name: expect.stringContaining('.fetches'), state: 'running' }
    expect(open).toMatchObject([held, held])
    expect(await list('notifications')).not.toContainEqual(expect.objectContaining({ attempts: 0 }))
    expect(await list('parked-messages')).toMatchObject([{ type: 'sensitive.returns' }])
  })
}

const stopServices = (): Promise<unknown> =>
  Promise.all(
    [...platform.workers, ...platform.schedulers.map(({ process }) => process)].map((each) => each.stop()),
  )

beforeAll(async () => {
  const scene = await startPlatform()
  const { admin, viewer } = scene
  const [{ events, fetched }, { bundle, training }] = await Promise.all([
    runDags(scene),
    fillCatalogs(scene),
    callTasks(scene),
    plantData(scene, data),
  ])
  await untilReported(scene)
  const { secret: token } = await post<{ secret: string }>(admin, '/api/v1/tokens', {
    name: 'editor',
    role: 'editor',
  })
  for (const [role, api] of [
    ['admin', admin],
    ['editor', new ApiClient(admin.url, token)],
  ] as const)
    for (const path of operatorPaths)
      privileged[role][path] = await (await api.request('GET', `/api/v1/runs/${fetched}${path}`)).text()
  const { member, outsider } = await makePrivate(scene)
  const idsOf = async (path: string): Promise<string[]> =>
    (await admin.json<{ items: { id: string }[] }>('GET', `/api/v1/${path}?limit=200`)).items.map(
      ({ id }) => id,
    )
  const { rows: results } = await platform.withDatabase((client) =>
    client.query<{ task_id: string }>('SELECT task_id FROM task_results'),
  )
  const models = await admin.json<{ items: { name: string }[] }>('GET', '/api/v1/models')
  crawled = await crawl({
    viewer,
    admin,
    known: {
      '/tasks': [...(await idsOf('runs')), ...results.map(({ task_id: id }) => id)],
      '/bundles': [bundle],
      '/outputs': ['0'],
      '/versions': ['1'],
      '/v2/models': models.items.map(({ name }) => name),
    },
    queries: {
      '/api/v1/runs/{id}/operators/{operator}/tracking/curve': 'name=spilled.txt',
      '/api/v1/runs/{id}/operators/{operator}/tracking/file': 'name=spilled.txt',
      '/api/v1/runs/{id}/operators/{operator}/outputs/{port}/chart': 'x=text',
      '/api/v1/datasets/{id}/chart': 'x=sepal_len',
      '/api/train': `train_task_id=${training}`,
      '/api/v1/queues/counts': `queue=${platform.topology.celeryQueue}`,
    },
  })
  // A search or a count must not confirm a guess. All canaries begin with these letters.
  const searches = ['task-calls?error=Zq', 'task-calls?search=Zq', 'task-stats'].map((path) => ({
    route: 'search',
    url: `/api/v1/${path}`,
  }))
  outsiderPages = await readAgain(outsider, [...crawled.pages, ...searches])
  // Only editors see the arguments of tasks.
  memberPages = [
    ...(await readAgain(member, searches)),
    ...crawled.pages,
    ...(await readAgain(
      member,
      crawled.pages.filter(({ route }) => /workers|schedules/.test(route)),
    )),
  ]
  for (const { route, text } of crawled.pages) channels.set(route, `${channels.get(route) ?? ''}\n${text}`)
  channels.set('live events and previews', events)
  const calls = await admin.json<{ items: { id: string }[] }>(
    'GET',
    '/api/v1/task-calls?name=sensitive.returns&state=succeeded',
  )
  for (const path of ['', '/result'])
    storedResult[path] = await admin.json('GET', `/api/v1/tasks/${calls.items[0]?.id}${path}`)
  const metrics = platform.workerUrls.map(async (url) => (await fetch(`${url}/metrics`)).text())
  channels.set('worker metrics', (await Promise.all(metrics)).join('\n'))
  // The pause has a marker at the broker, which would be left behind.
  await post(admin, '/api/v1/worker-pauses/resume', { kind: 'host', name: 'spare' })
  receivers.release()
  // The services send their last spans when they stop.
  await stopServices()
  channels.set('worker logs', platform.workers.map(({ output }) => output).join('\n'))
  channels.set('scheduler log', platform.schedulers[0]?.process.output ?? '')
  channels.set('traces', collector.raw)
  channels.set('webhooks', receivers.webhooks.join('\n'))
  channels.set('mails', receivers.mails.join('\n'))
})

afterAll(async () => {
  receivers?.close()
  await stopServices()
  for (const role of roles)
    await platform.withDatabase((client) => client.query(`DROP OWNED BY ${role}; DROP ROLE ${role}`))
  await Promise.all([platform.destroy(), minio?.stop(), collector?.close()])
})

test('every secret setting of the services holds a canary', () => {
  const marked = [...Object.values(schedulerConfigSchema), ...Object.values(workerConfigSchema)]
    .filter((setting) => setting.secret === true)
    .map(({ env }) => env)
  expect([...marked, ...secretVariables].filter((variable) => !holdsCanary(variable))).toEqual([])
})

test('the search finds a secret in its usual encodings', () => {
  const own = new Canaries()
  const secret = own.plant('here')
  const base64 = ['', 'a', 'an:'].map((lead) => Buffer.from(`x${lead}${secret}`).toString('base64'))
  for (const text of [JSON.stringify(secret), encodeURIComponent(secret), secret.slice(0, 15), ...base64])
    expect(own.findIn(text), text).toMatchObject([{ place: 'here' }])
})

test('every GET route answered with content', () => {
  const silent = crawled.routes
    .map((route) => ({ route, pages: crawled.pages.filter((page) => page.route === route) }))
    .filter(({ pages }) => !pages.some(({ hasContent }) => hasContent))
  expect(
    silent.map(({ route, pages }) => `${route}: ${pages[0]?.text.split('\n')[1] ?? 'never read'}`),
  ).toEqual([])
})

test('a harmless marker reaches every channel', () => {
  const operator = '/api/v1/runs/{id}/operators/{operator}'
  const expected = [
    ...['', '/logs', '/outputs/{port}', '/outputs/{port}/rows'].map((end) => operator + end),
    ...['runs/{id}', 'runs/{id}/events', 'tasks/{id}', 'task-calls/{id}', 'schedules', 'approvals'].map(
      (path) => `/api/v1/${path}`,
    ),
    ...[...channels.keys()].filter((name) => !name.startsWith('/')),
    '/metrics',
  ]
  expect(expected.filter((name) => channels.get(name)?.includes(marker) !== true)).toEqual([])
})

test('secrets arrive intact where they are meant to', () => {
  const sentTo = (path: string) =>
    receivers.requests.filter((each) => each.path === path).map((each) => each.authorization)
  const bearer = (name: string): string => `Bearer ${receivers.tokens.get(name)}`
  expect(sentTo('/next')).toEqual([bearer('operator'), bearer('operator')])
  expect(sentTo('/item')).toEqual([bearer('operator')])
  expect(sentTo('/child')).toEqual([bearer('operator')])
  expect(sentTo('/after-child')).toEqual([bearer('child')])
  expect(sentTo('/after-task')).toEqual([bearer('task')])
  expect(sentTo('/cached')).toEqual(Array(3).fill(bearer('cached')))
  expect(sentTo('/echo').map((text) => canaries.findIn(text).length)).toEqual([1, 1, 1])
})

test('only admins see what is sensitive, and only on the routes of the operator', () => {
  const shownTo = (role: 'editor' | 'admin') =>
    Object.entries(privileged[role]).flatMap(([path, text]) => (canaries.findIn(text).length > 0 ? path : []))
  expect(shownTo('editor')).toEqual([])
  expect(shownTo('admin')).toEqual(operatorPaths.slice(1))
})

test('the stored result of a sensitive task is marked as hidden, and an admin can ask for it', () => {
  expect(storedResult['']).toMatchObject({ result: { value: '***' }, result_hidden: true })
  expect(canaries.findIn(JSON.stringify(storedResult['/result']))).toHaveLength(1)
})

test('a result that merely equals a weak password stays visible', () => {
  const page = crawled.pages.find(({ url }) => url.endsWith('/operators/ordinary?'))
  expect(page?.text).toContain('"returned":{"value":{"seen":"[\\"analytics')
})

test('no secret shows in a route, log, metric, trace or notification', () => {
  const leaks = [...channels].flatMap(([channel, text]) =>
    canaries
      .findIn(text)
      .map(({ place, excerpt }) => `${channel} shows ${place}: ${JSON.stringify(excerpt)}`),
  )
  expect(leaks.length, `\n${leaks.join('\n')}\n`).toBe(0)
})

const listShown = (pages: Page[]): string[] => [
  ...new Set(
    pages.flatMap(({ route, text }) =>
      data.findIn(text).map(({ place }) => `${route.split('/').at(-1)}: ${place}`),
    ),
  ),
]

test('the members of a private team see its data', () => {
  const shown = listShown(memberPages)
  const expected = [
    'rows: row',
    'preview: row',
    'download: row',
    'datasets: column',
    'dags: description',
    'logs: log',
    'file: file',
    '{operator}: value',
    'events: error',
    'experiments: parameter',
    'annotations: note',
    'approvals: question',
    'attention: error',
    'attention: task error',
    'task-calls: task error',
    'result: task result',
    '{worker}: running task',
    'schedules: scheduled task',
  ]
  expect(expected.filter((each) => !shown.includes(each))).toEqual([])
})

test("no route shows a private team's data to another team", () => {
  expect(listShown(outsiderPages)).toEqual([])
  const countHits = (pages: Page[]) =>
    pages.filter(({ route, text }) => route === 'search' && text.includes('plain.refuses')).length
  expect([countHits(memberPages), countHits(outsiderPages)]).toEqual([3, 0])
})

test("another team is refused each of a private team's objects, and its lists work without them", () => {
  const routesWith = (isChosen: (page: Page) => boolean) => [
    ...new Set(outsiderPages.filter(isChosen).map(({ route }) => route)),
  ]
  const ofObject = /\/(runs|tasks|task-calls|dags|datasets|models|schedules)\/\{|\/api\/train/
  expect(routesWith(({ route, status }) => ofObject.test(route) && status < 400)).toEqual([])
  const ofList = /v1\/(runs|task-calls|dags|datasets|models|schedules|approvals|experiments|notifications)$/
  expect(
    routesWith(({ route, status, hasContent }) => ofList.test(route) && (hasContent || status === 403)),
  ).toEqual([])
  expect(routesWith(({ status }) => status === 500)).toEqual([])
})
