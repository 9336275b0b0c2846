/**
 * Two versions side by side: `npm run test:upgrade`. Runs start on the previous release, the database is
 * migrated under it, schedulers and workers of both work together, partitions go from the old to the new one and back,
 * and everything ends on the new one. Each run must succeed, nothing may be parked, no transition be refused, and each due time
 * of a schedule be fired once.
 */
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import {
  buildTopology,
  delayedDeliveryTopology,
  historyEventQueue,
  historyMarkerQueue,
  historyQueue,
  parkedReadersQueue,
} from '@celeriac/broker'
import amqp from 'amqplib'
import pg from 'pg'
import { ApiClient } from '../support/api-client.ts'
import { root } from '../support/processes.ts'
import { until } from '../support/until.ts'
import { leaveDurableCalls } from './durable-calls.ts'
import { leaveEarlierRuns } from './earlier-runs.ts'
import { checkMixedFleet, leaveUnsentRevocation } from './fleet.ts'
import { mixTaskWorkers } from './mixed-calls.ts'
import { endSchedules, makeSchedules, resubmitDocuments, runDraft } from './schedules.ts'
import { registerFanOut, runFanOut, runWithScheduling } from './scheduling.ts'
import { buildRelease, command, previousRelease, run, Service, thisVersion, type Version } from './version.ts'
import { eagerViews, runWithViews } from './views.ts'
import { leaveTaskCall, takeOverWaitingTask } from './waiting-task.ts'

const { values } = parseArgs({
  options: { from: { type: 'string', default: previousRelease }, runs: { type: 'string', default: '12' } },
})
const runsPerPhase = Number(values.runs)
const token = 'test-token'
const beganAt = performance.now()
const log = (line: string): void =>
  console.log(`${((performance.now() - beganAt) / 1_000).toFixed(1).padStart(6)} s  ${line}`)

const name = `upgrade${process.pid}`
const adminUrl = process.env['TEST_DATABASE_URL'] ?? 'postgres://postgres@127.0.0.1:5432/postgres'
const amqpUrl = process.env['TEST_AMQP_URL'] ?? 'amqp://guest:guest@127.0.0.1:5672'
const databaseUrl = new URL(adminUrl)
databaseUrl.pathname = `/${name}`
const topology = buildTopology({ prefix: `${name}.` })
const services: Service[] = []
const submitted: string[] = []

const sql = async <Row extends object>(text: string, url = databaseUrl.href): Promise<Row[]> => {
  const client = new pg.Client({ connectionString: url, options: '-c search_path=celeriac,public' })
  await client.connect()
  try {
    return (await client.query<Row>(text)).rows
  } finally {
    await client.end()
  }
}

/** Three operators one after another; the middle one sleeps, so that a run lasts through what is done to its engine. */
const documentOf = (index: number, seconds: number): string => `
name: upgrade-${index}
dag:
  operator_list: [first, middle, last]
  operator_rels:
    first: [{target: middle, source_index: 0, target_index: 0}]
    middle: [{target: last, source_index: 0, target_index: 0}]
  operator_details:
    first: {algo_name: algo_local_read_file, params: {data_id: 7}}
    middle: {algo_name: algo_local_test_sleep, params: {seconds: ${seconds}}, retries: {max: 2, backoff: 0.1}}
    last: {algo_name: algo_local_pass_through, retries: {max: 2, backoff: 0.1}}
`

const apiOf = ({ url }: Service): ApiClient => new ApiClient(url, token)

async function submit(to: Service, seconds: number): Promise<void> {
  const api = apiOf(to)
  for (let count = 0; count < runsPerPhase; count++)
    submitted.push((await api.submit(documentOf(submitted.length, seconds))).id)
  log(`${runsPerPhase} runs submitted to the ${to.label}`)
}

/** The owner's name holds its process id. */
async function partitionsOf({ child }: Service): Promise<number> {
  const [row] = await sql<{ n: string }>(
    `select count(*) as n from partitions where owner like '%-${child.pid}-%'`,
  )
  return Number(row?.n ?? 0)
}

async function untilOwned(scheduler: Service, isEnough: (partitions: number) => boolean): Promise<void> {
  const partitions = await until(
    async () => {
      const owned = await partitionsOf(scheduler)
      if (!isEnough(owned)) throw new Error(`${scheduler.label} owns ${owned} partitions`)
      return owned
    },
    { timeoutMs: 90_000 },
  )
  log(`${scheduler.label} owns ${partitions} partitions`)
}

/** Waits for a scheduler to mark the broker, and returns when one last found a new broker. */
const readBrokerChange = (): Promise<unknown> =>
  until(async () => {
    const [row] = await sql('select calls_doubted_at::text as at from installation where has_broker_marker')
    if (row === undefined) throw new Error('the broker has no marker')
    return row.at
  })

async function work(old: Version, env: Readonly<Record<string, string>>): Promise<void> {
  const start = async (version: Version, args: readonly string[], more = {}): Promise<Service> => {
    const service = await Service.start(version, args, { ...env, ...more })
    services.push(service)
    log(`${service.label} is ready`)
    return service
  }
  const worker = ['worker', '--concurrency', '2']
  const migrated = await command(old, ['migrate'], env)
  if (migrated.code !== 0) throw new Error(migrated.output)
  const oldScheduler = await start(old, ['scheduler'])
  const oldWorker = await start(old, worker)
  const table = ['a,b', ...Array.from({ length: 100 }, (_, row) => `${row},${row % 7}`), ''].join('\n')
  await apiOf(oldScheduler).json('POST', '/api/v1/datasets?id=7&name=numbers', table, 'text/csv')
  await untilOwned(oldScheduler, (owned) => owned === 8)
  const checkTaskCall = await leaveTaskCall(old, apiOf(oldScheduler), start)
  const earlierRuns = await leaveEarlierRuns(apiOf(oldScheduler), sql)
  const servers = { broker: amqpUrl, backend: databaseUrl.href, prefix: topology.prefix }
  const finishDurableCalls = await leaveDurableCalls(old, servers, start)
  await submit(oldScheduler, 3)
  await makeSchedules(apiOf(oldScheduler))
  // The very first start counts as a change of broker.
  const brokerChange = await readBrokerChange()

  const upgraded = await command(thisVersion, ['migrate'], env)
  if (upgraded.code !== 0) throw new Error(upgraded.output)
  log(`under it, ${upgraded.output.trim()}`)

  const newScheduler = await start(thisVersion, ['scheduler'])
  const newWorker = await start(thisVersion, worker)
  await untilOwned(newScheduler, (owned) => owned === 4)
  if ((await readBrokerChange()) !== brokerChange) throw new Error('the upgrade was taken for a new broker')
  await submit(oldScheduler, 1)
  await submit(newScheduler, 1)
  await resubmitDocuments(apiOf(oldScheduler), apiOf(newScheduler))
  submitted.push(...(await runDraft(apiOf(oldScheduler), apiOf(newScheduler))))
  log('documents resubmitted to both, and a draft run')

  await registerFanOut(apiOf(newScheduler))
  const checkRevocation = await leaveUnsentRevocation(apiOf(newScheduler), sql, env)
  log('the new scheduler is killed: its partitions go back to the old one')
  await newScheduler.stop('SIGKILL')
  await untilOwned(oldScheduler, (owned) => owned === 8)
  await submit(oldScheduler, 1)
  await earlierRuns.fireOnOld()
  submitted.push(await runFanOut(apiOf(oldScheduler)))
  log('the old scheduler alone has run a version that the new one published')
  const secondScheduler = await start(thisVersion, ['scheduler'])
  await untilOwned(secondScheduler, (owned) => owned === 4)
  await checkRevocation()
  await checkMixedFleet(apiOf(secondScheduler))
  log('workers of both versions are listed, answer, and know the revocations')

  log('the old scheduler is killed')
  await oldScheduler.stop('SIGKILL')
  await untilOwned(secondScheduler, (owned) => owned === 8)
  await submit(secondScheduler, 1)
  await newWorker.stop()
  submitted.push(await runWithScheduling(apiOf(secondScheduler)))
  log('the old worker alone has run a document with a pool, a parameter and the cache')
  const secondWorker = await start(thisVersion, worker, eagerViews)
  log('the old worker is stopped')
  await oldWorker.stop()
  submitted.push(await runWithViews(apiOf(secondScheduler)))
  await checkTaskCall(apiOf(secondScheduler))
  submitted.push(...(await earlierRuns.check(apiOf(secondScheduler))))
  const fired = await endSchedules(apiOf(secondScheduler))
  log(`${fired} due times of a schedule, each fired once`)

  const ended = await until(
    async () => {
      const rows = await sql<{ state: string; n: string }>(
        'select state, count(*) as n from runs group by state',
      )
      const open = rows.filter(({ state }) => ['queued', 'running', 'cancelling'].includes(state))
      if (open.length > 0) throw new Error(`runs not ended: ${JSON.stringify(rows)}`)
      return rows
    },
    { timeoutMs: 300_000, intervalMs: 500 },
  )
  await takeOverWaitingTask(old, env, start)
  log('a new worker has answered a call that waited in the old queue')
  const waiting = await sql('select from task_calls where waits_until > now()')
  if (waiting.length !== 1) throw new Error('the history has lost the wait of the durable call')
  await finishDurableCalls()
  log('a new worker has ended the durable, failed and held calls that an old one left')
  await mixTaskWorkers(old, databaseUrl.href, start)
  log('callers and task workers of both versions have worked together, on both brokers')
  await (await start(old, ['scheduler'])).stop()
  log('the old version starts again on the migrated database')
  await secondWorker.stop()
  await secondScheduler.stop()
  await judge(ended, submitted.length + fired)
}

/** Throws unless everything went as if there had been one version only. */
async function judge(ended: readonly { state: string; n: string }[], runs: number): Promise<void> {
  const tasks = await sql<{ state: string; attempts: string; n: string }>(
    'select state, max(attempt) as attempts, count(*) as n from operator_tasks group by state',
  )
  const connection = await amqp.connect(amqpUrl)
  const channel = await connection.createChannel()
  const { messageCount: parked } = await channel.checkQueue(topology.deadLetter)
  await connection.close()
  const refused = services.filter(({ output }) => output.includes('illegal transition'))
  log(`runs: ${JSON.stringify(ended)}`)
  log(`operator tasks: ${JSON.stringify(tasks)}; parked messages: ${parked}`)
  const isGood =
    ended.length === 1 &&
    ended[0]?.state === 'succeeded' &&
    Number(ended[0].n) === runs &&
    tasks.length === 1 &&
    parked === 0 &&
    refused.length === 0
  if (!isGood) throw new Error('the two versions do not work together')
}

const dataDir = await mkdtemp(join(tmpdir(), 'celeriac-upgrade-'))
let code = 0
try {
  const commit = run('git', ['rev-parse', '--short=12', `${values.from}^{commit}`]).trim()
  const old = buildRelease(commit, join(root, '.cache', 'upgrade', commit))
  await sql(`create database ${name}`, adminUrl)
  await work(old, {
    CELERIAC_DATA_DIR: dataDir,
    CELERIAC_LOG_LEVEL: 'warn',
    CELERIAC_API_TOKEN: token,
    CELERIAC_AMQP_URL: amqpUrl,
    CELERIAC_DATABASE_URL: databaseUrl.href,
    // The example tasks take any result backend from this variable.
    CELERIAC_REDIS_URL: 'rpc://',
    CELERIAC_QUEUE_PREFIX: `${name}.`,
  })
  log('passed')
} catch (error) {
  code = 1
  log(`failed: ${error instanceof Error ? error.message : String(error)}`)
  for (const { label, output } of services) console.error(`--- ${label}\n${output.slice(-4_000)}`)
} finally {
  await Promise.all(services.map((service) => service.stop('SIGKILL')))
  await sql(`drop database if exists ${name} with (force)`, adminUrl)
  const connection = await amqp.connect(amqpUrl)
  const channel = await connection.createChannel()
  const { queues = [], exchanges = [] } = delayedDeliveryTopology({ prefix: topology.prefix })
  for (const queue of [
    ...topology.queues,
    ...queues,
    historyQueue(topology),
    historyEventQueue(topology),
    historyMarkerQueue(topology),
    parkedReadersQueue(topology),
    { name: `${topology.prefix}left` },
  ])
    await channel.deleteQueue(queue.name)
  for (const exchange of [...topology.exchanges, ...exchanges]) await channel.deleteExchange(exchange.name)
  await channel.deleteExchange(`${topology.prefix}celeriac.steps`)
  await connection.close()
  await rm(dataDir, { recursive: true, force: true })
}
process.exit(code)
