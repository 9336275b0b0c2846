/** Runs every step of both Dockerfiles in a minimal Debian root, and the resulting services on MinIO. */
import { ListObjectsV2Command } from '@aws-sdk/client-s3'
import { existsSync } from 'node:fs'
import { mkdtemp, readFile, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest'
import { ApiClient, finalStates } from '../support/api-client.ts'
import { OwnMinio } from '../support/own-minio.ts'
import { probePort, ServiceProcess } from '../support/own-service.ts'
import { Platform } from '../support/platform.ts'
import { freePort } from '../support/processes.ts'
import { enterRoot, execute } from './debian-root.ts'
import { readDockerfile } from './dockerfile.ts'
import { ImageBuild, type Image } from './image-build.ts'

const pipeline = `
name: from-images
dag:
  operator_rels: { read: [fit] }
  operator_details:
    read: { algo_name: read_file, params: { data_id: 7 } }
    fit: { algo_name: algo_local_model_gbdt, params: { y_col: kind } }
`
const table = [
  'size,kind',
  ...Array.from({ length: 100 }, (_, row) => `${row},${row > 50 ? 'big' : 'small'}`),
].join('\n')

let directory: string
let platform: Platform
let minio: OwnMinio
let build: ImageBuild
let scheduler: Image
let worker: Image

beforeAll(async () => {
  directory = await mkdtemp(join(tmpdir(), 'celeriac-images-'))
  build = await ImageBuild.create(directory)
  worker = await build.build(readDockerfile('worker'))
  scheduler = await build.build(readDockerfile('scheduler'))
  // A gigabyte of packages was written: until it is on the disk, RabbitMQ's fsyncs wait behind it, and services give up.
  await execute(['sync'])
  platform = await Platform.create('distributed')
  minio = await OwnMinio.start()
}, 1_800_000)

afterAll(async () => {
  await minio?.stop()
  await platform?.destroy()
  await rm(directory, { recursive: true, force: true })
})

/** Adds what a deployment would set. */
const configure = (image: Image, port = 0): Image => ({
  ...image,
  env: {
    ...image.env,
    ...minio.env,
    CELERIAC_AMQP_URL: platform.amqpUrl,
    CELERIAC_DATABASE_URL: platform.databaseUrl,
    CELERIAC_QUEUE_PREFIX: `${platform.name}.`,
    CELERIAC_API_TOKEN: 'test-token',
    CELERIAC_ARTIFACT_URL: `s3://${minio.bucket}/images`,
    CELERIAC_CONCURRENCY: '1',
    CELERIAC_HTTP_HOST: '127.0.0.1',
    CELERIAC_HTTP_PORT: String(port),
  },
})

const runIn = (image: Image, ...command: string[]) => execute(enterRoot(image, command))

/** Runs ENTRYPOINT and CMD, and resolves when the HEALTHCHECK passes. */
async function startContainer(image: Image) {
  const port = await freePort()
  const container = configure(image, port)
  const [file = '', ...args] = enterRoot(container, [...image.entrypoint!, ...image.cmd!])
  const service = new ServiceProcess({ file, args, env: {}, logFile: join(directory, `${port}.log`) })
  onTestFinished(() => service.end('SIGKILL'))
  await service.until(async () => {
    await probePort(port)
    await runIn(container, ...image.healthcheck!)
  })
  const stop = async () => {
    // unshare passes no signal on, so this one goes to its child, the container's process 1.
    const children = await readFile(`/proc/${service.pid}/task/${service.pid}/children`, 'utf8')
    process.kill(Number.parseInt(children), 'SIGTERM')
    await service.exited
    return service.child.exitCode
  }
  return { url: `http://127.0.0.1:${port}`, stop }
}

test('the images hold what runs and nothing that only builds or tests', () => {
  const has = (image: Image, path: string): boolean => existsSync(join(image.path, image.workdir, path))
  for (const image of [scheduler, worker]) {
    expect(has(image, 'node_modules/.bin/celeriac')).toBe(true)
    for (const tool of ['typescript', 'vitest', 'oxlint'])
      expect(has(image, `node_modules/${tool}`)).toBe(false)
    expect(has(image, 'apps/cli/test')).toBe(false)
    expect(has(image, '.git')).toBe(false)
  }
  expect(has(worker, '.venv/pyvenv.cfg')).toBe(true)
  expect(has(scheduler, '.venv')).toBe(false)
})

test('their user is not root, and can write to the volume but not to the program', async () => {
  for (const image of [scheduler, worker]) {
    await runIn(image, 'touch', '/var/lib/celeriac/written')
    await expect(runIn(image, 'touch', 'written')).rejects.toThrow('Permission denied')
    expect(await runIn(image, 'id', '-un')).toBe('node\n')
  }
})

test('both images trust the public certificate authorities', async () => {
  for (const image of [scheduler, worker])
    expect(await runIn(image, 'openssl', 'verify', '/etc/ssl/certs/ISRG_Root_X1.pem')).toContain('OK')
})

test('the scheduler image also migrates, and has pg_dump for backups', async () => {
  expect(await runIn(configure(scheduler), 'celeriac', 'migrate')).toContain('the database is up to date')
  expect(await runIn(scheduler, 'pg_dump', '--version')).toContain('PostgreSQL')
})

test('scheduler and worker start from their images, train a model on S3 and end well on SIGTERM', async () => {
  const services = await Promise.all([startContainer(scheduler), startContainer(worker)])
  const api = new ApiClient(services[0].url, 'test-token')
  await api.json('POST', '/api/v1/datasets?id=7&name=kinds', table, 'text/csv')
  const { state, operators } = await api.waitFor((await api.submit(pipeline)).id, finalStates)
  expect(state, JSON.stringify(operators)).toBe('succeeded')
  const model = new URL(operators[1]!.outputs['0']!.uri)
  const listing = new ListObjectsV2Command({ Bucket: model.host, Prefix: model.pathname.slice(1) })
  expect((await minio.client.send(listing)).KeyCount).toBeGreaterThan(0)
  expect(await Promise.all(services.map(({ stop }) => stop()))).toEqual([0, 0])
})

// This also proves that no certificate of this machine or of a build stage reaches an image.
test('a worker image built without ca-certificates does not start, and names the package', async () => {
  const stages = readDockerfile('worker')
  const last = stages.at(-1)!
  const base = JSON.stringify({ ...stages.find(({ name }) => name === last.base), name: 'bare' })
  const bare = JSON.parse(base.replace(' ca-certificates', ''))
  const image = await build.build([...stages.slice(0, -1), bare, { ...last, base: 'bare' }])
  await expect(startContainer(image)).rejects.toThrow('install the package ca-certificates')
})
