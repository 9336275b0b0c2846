/** The chart's pods as plain processes, under a user id without an account. They share nothing but the servers. */
import { chmod, mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, test } from 'vitest'
// @ts-expect-error a plain script
import { ensurePrometheus } from '../../scripts/prometheus.mjs'
import { ApiClient, finalStates } from '../support/api-client.ts'
import { lodgerDir } from '../support/lodger.ts'
import { OwnMinio } from '../support/own-minio.ts'
import { Platform } from '../support/platform.ts'
import { demandQueryOf, findManifest, renderChart, type Manifest } from './chart.ts'
import { PodProcess, type Secrets } from './pod-process.ts'
import { PrometheusServer } from './prometheus-server.ts'

const patience = { timeout: 120_000, interval: 250 }
const pods: PodProcess[] = []
let directory: string
let platform: Platform
let minio: OwnMinio
let prometheus: PrometheusServer
let secrets: Secrets
let manifests: Manifest[]
let api: ApiClient

const render = (workers: object = {}): Promise<Manifest[]> =>
  renderChart({
    installation: 'celeriac',
    podSecurityContext: { runAsUser: 54_321, runAsGroup: 54_321, fsGroup: 54_321 },
    common: { env: { CELERIAC_QUEUE_PREFIX: `${platform.name}.`, CELERIAC_ALGORITHMS_DIR: lodgerDir } },
    workers,
  })

async function startPod(name: string, from = manifests): Promise<PodProcess> {
  const pod = await PodProcess.create(findManifest(from, 'Deployment', name), directory, secrets)
  pods.push(pod)
  return pod.start()
}

beforeAll(async () => {
  directory = await mkdtemp(join(tmpdir(), 'celeriac-pods-'))
  await chmod(directory, 0o755)
  minio = await OwnMinio.start()
  platform = await Platform.create('distributed')
  // The init container has to create the tables.
  await platform.withDatabase((client) => client.query('drop schema celeriac cascade'))
  secrets = {
    celeriac: {
      'amqp-url': platform.amqpUrl,
      'database-url': platform.databaseUrl,
      'api-token': 'test-token',
    },
    s3: minio.env,
    shop: { url: platform.databaseUrl },
  }
  manifests = await render()
  const { url } = await startPod('scheduler')
  api = new ApiClient(url, 'test-token')
  const targets = { 'celeriac-scheduler': [new URL(url).host] }
  prometheus = await PrometheusServer.start({
    command: ensurePrometheus().prometheus,
    token: 'test-token',
    targets,
  })
}, 300_000)

afterAll(async () => {
  await Promise.all(pods.map((pod) => pod.stop('SIGQUIT')))
  await prometheus?.stop()
  await platform?.destroy()
  await minio?.stop()
  await rm(directory, { recursive: true, force: true })
})

/** The answers that KEDA would get for the two groups. */
async function demand(): Promise<Record<string, number | undefined>> {
  const ask = async (group: string) => (await prometheus.query(demandQueryOf(manifests, group)))[0]?.value
  return { default: await ask('default'), gpu: await ask('gpu') }
}

/** Submits one operator that runs until `finish` is called. */
async function submitLodger(name: string, more: object = {}) {
  const until = join(directory, name)
  const operator = { algo_name: 'algo_local_lodger', params: { until }, ...more }
  const dag = { operator_list: [name], operator_rels: {}, operator_details: { [name]: operator } }
  const { id } = await api.submit(JSON.stringify({ name, dag }))
  const view = async () => (await api.run(id)).operators[0]
  return { id, view, finish: () => writeFile(until, '') }
}

test('an idle installation asks for no worker', async () => {
  await expect.poll(demand, patience).toEqual({ default: 0, gpu: 0 })
})

test('a GPU operator starts its group from zero, and survives the scale-down of its pod', async () => {
  const cpu = await startPod('worker-default')
  const run = await submitLodger('train', { resources: { gpu: 1, labels: { card: 'a100' } } })
  await expect.poll(demand, patience).toEqual({ default: 0, gpu: 1 })
  expect(await run.view()).toMatchObject({ state: 'ready' })
  expect(await cpu.stop()).toBe(0)

  const gpu = await startPod('worker-gpu')
  await expect.poll(run.view, patience).toMatchObject({ state: 'running' })
  const exited = gpu.stop()
  await expect.poll(() => gpu.probe('readiness'), patience).toBe(false)
  expect(await gpu.probe('liveness')).toBe(true)
  expect(await demand()).toEqual({ default: 0, gpu: 1 })

  await run.finish()
  expect(await exited).toBe(0)
  const { operators } = await api.waitFor(run.id, finalStates)
  expect(operators).toMatchObject([{ state: 'succeeded', attempt: 1 }])
  await expect.poll(demand, patience).toEqual({ default: 0, gpu: 0 })
}, 300_000)

test('an operator that outlasts the drain timeout keeps its demand, and starts again without a retry', async () => {
  const run = await submitLodger('endless')
  await expect.poll(demand, patience).toEqual({ default: 1, gpu: 0 })
  const impatient = await startPod('worker-default', await render({ default: { drainTimeoutSeconds: 0 } }))
  await expect.poll(run.view, patience).toMatchObject({ state: 'running' })
  expect(await impatient.stop()).toBe(0)
  expect(await demand()).toEqual({ default: 1, gpu: 0 })

  await run.finish()
  await startPod('worker-default')
  expect(await api.waitFor(run.id, finalStates)).toMatchObject({ state: 'succeeded' })
}, 300_000)

test('a predict worker becomes ready, and the scheduler reports it', async () => {
  await startPod('worker-predict')
  await expect.poll(async () => (await api.request('GET', '/v2/health/ready')).status, patience).toBe(200)
})
