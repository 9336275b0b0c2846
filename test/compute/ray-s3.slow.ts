/** A real Ray head whose artifact store is MinIO. Celeriac supplies the endpoint, the cluster its keys. */
import { mkdtemp, readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { DeleteObjectCommand } from '@aws-sdk/client-s3'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { finalStates } from '../support/api-client.ts'
import { OwnMinio } from '../support/own-minio.ts'
import { Platform } from '../support/platform.ts'
import { runCommand } from '../support/processes.ts'
import { startRay, type RayCluster } from './ray-cluster.ts'

let minio: OwnMinio
let ray: RayCluster
let platform: Platform

beforeAll(async () => {
  minio = await OwnMinio.start()
  ray = await startRay({ storePort: minio.port, env: { ...minio.env, AWS_ENDPOINT_URL: '', AWS_REGION: '' } })
  const head = { kind: 'ray', url: ray.url, token: ray.token }
  platform = await Platform.create('distributed')
  Object.assign(platform.env, minio.env, {
    CELERIAC_ARTIFACT_URL: `s3://${minio.bucket}/ray`,
    CELERIAC_AMQP_HEARTBEAT_S: '30',
    CELERIAC_ALGORITHMS_DIR: join(import.meta.dirname, 'algorithms'),
    CELERIAC_PLATFORMS: JSON.stringify({
      ray: head,
      denied: { ...head, env: { AWS_ACCESS_KEY_ID: 'nobody' } },
    }),
  })
  await platform.start()
})
afterAll(async () => {
  await platform?.destroy()
  await Promise.all([ray?.stop(), minio?.stop()])
})

/** A run of one operator that works until it is released. */
async function submitHeld(more: object = {}) {
  const folder = await mkdtemp(join(platform.scratchDir, 'held-'))
  const held = { algo_name: 'algo_local_held', executor: 'dc', params: { folder }, ...more }
  const dag = { operator_list: ['等待'], operator_rels: {}, operator_details: { 等待: held } }
  const { id } = await platform.api.submit(JSON.stringify({ dag }))
  const read = async (path: string): Promise<string> =>
    (await platform.api.request('GET', `/api/v1/runs/${id}/operators/等待/${path}`)).text()
  return {
    id,
    read,
    working: () => expect.poll(() => read('logs')).toContain('held: 等待'),
    release: () => writeFile(join(folder, 'go'), ''),
    ended: async () => (await platform.api.waitFor(id, finalStates)).operators[0],
    executions: async () => (await readFile(join(folder, 'executions'), 'utf8')).trim().split('\n').length,
    job: async () => {
      const jobs = await ray.get<{ status: string; metadata: { title?: string } | null }[]>('/api/jobs/')
      return jobs.find(({ metadata }) => metadata?.title?.includes(id))
    },
  }
}

test('a job outlasts its worker and an outage of the store, and is given no keys', async () => {
  const held = await submitHeld()
  await held.working()
  await platform.workers.at(-1)?.stop('SIGKILL')
  const worker = await platform.startWorker()
  await expect.poll(() => held.read('logs')).toContain('adopted the job')
  await minio.kill()
  await held.release()
  await expect.poll(() => worker.output).toContain('the log of an attempt could not be written')
  await minio.resume()
  expect(await held.ended()).toMatchObject({ state: 'succeeded', attempt: 1 })
  expect(await held.executions()).toBe(1)
  expect(JSON.parse(await held.read('outputs/0/rows'))).toMatchObject({ rows: [[1], [2], [3]] })
  const log = await held.read('logs')
  expect(log).toMatch(/waiting for the artifact store.*released/)
  expect(log + JSON.stringify(await held.job())).not.toMatch(/test-key|test-secret/)
})

test('without a worker, a job ends when its run is cancelled or its record is deleted', async () => {
  const [cancelled, removed] = [await submitHeld(), await submitHeld()]
  for (const held of [cancelled, removed]) await held.working()
  await platform.workers.at(-1)?.stop('SIGKILL')
  await platform.api.json('POST', `/api/v1/runs/${cancelled.id}/cancel`)
  const Key = `ray/runs/${removed.id}/等待/1.job/record`
  await minio.client.send(new DeleteObjectCommand({ Bucket: minio.bucket, Key }))
  for (const held of [cancelled, removed]) await expect.poll(held.job).toMatchObject({ status: 'FAILED' })
  await platform.api.json('POST', `/api/v1/runs/${removed.id}/cancel`)
  await platform.startWorker()
})

test('a job whose credentials are refused says what the cluster needs', async () => {
  const held = await submitHeld({ platform: 'denied' })
  expect((await held.ended())?.error?.message).toMatch(/InvalidAccessKeyId.*credentials of their own/)
})

test('compute check passes with good credentials only', async () => {
  const { stdout } = await runCommand(['compute', 'check'], platform.env)
  expect(stdout).toMatch(/obstore.*ok +store.*ok +stop.*denied.*failed +store.*keys of its own/s)
})
