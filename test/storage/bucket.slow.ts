import { fileUrlOf, openStore } from '@celeriac/artifacts'
import { creditDocument, dataSet } from '@celeriac/testkit'
import { execFileSync } from 'node:child_process'
import { mkdir, readdir, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { gunzipSync } from 'node:zlib'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { finalStates } from '../support/api-client.ts'
import { python } from '../support/credit-evaluation.ts'
import { inProcessCli } from '../support/in-process-cli.ts'
import { csvBlocks } from '../support/large-inputs.ts'
import { OwnMinio } from '../support/own-minio.ts'
import { Platform } from '../support/platform.ts'
import { freePort, PlatformProcess, runCommand } from '../support/processes.ts'
import { S3Proxy } from '../support/s3-proxy.ts'
import { until } from '../support/until.ts'

const table = `x,label\n${'1,0\n2,0\n3,1\n4,0\n5,1\n'.repeat(8)}`
const document = `
name: small
cache: true
dag:
  operator_list: [读取, scale, train, deploy]
  operator_rels: { 读取: [scale], scale: [train], train: [deploy] }
  operator_details:
    读取: { algo_name: algo_local_read_file, params: { data_id: 7 } }
    scale: { algo_name: algo_local_standardize, params: { columns: [x] } }
    train: { algo_name: algo_local_model_2c_l, params: { x_cols: [x], y_col: label } }
    deploy: { algo_name: algo_local_model_deploy, params: { name: small } }
`
const napDocument = `
name: nap
dag:
  operator_list: [nap]
  operator_rels: {}
  operator_details:
    nap: { algo_name: algo_local_test_sleep, params: { seconds: 600 } }
`
const originalEnv = { ...process.env }
let minio: OwnMinio
let proxy: S3Proxy
let platform: Platform
let workerUrl: string
let first

/** Each service gets a data directory and a temporary directory of its own. */
async function privateDirectories(name: string): Promise<Record<string, string>> {
  const [CELERIAC_DATA_DIR, TMPDIR] = [join(platform.dataDir, name), join(platform.scratchDir, name)]
  await mkdir(TMPDIR, { recursive: true })
  return { CELERIAC_DATA_DIR, TMPDIR }
}
async function startWorker(name: string, env = {}): Promise<string> {
  const CELERIAC_HTTP_PORT = String(await freePort())
  const own = { ...platform.env, ...(await privateDirectories(name)), CELERIAC_HTTP_PORT, ...env }
  platform.workers.push(new PlatformProcess(['worker', '--concurrency', '1'], own))
  return `http://127.0.0.1:${CELERIAC_HTTP_PORT}`
}
const checksOf = async (url: string) => (await fetch(`${url}/readyz`)).json()
async function startOn(root: string): Promise<void> {
  await Promise.all(
    [...platform.workers, ...platform.schedulers.map((each) => each.process)].map((each) => each.stop()),
  )
  platform.env.CELERIAC_ARTIFACT_URL = root
  workerUrl = await startWorker('worker')
  await platform.startScheduler(await privateDirectories('scheduler'))
  await until(async () => expect(await checksOf(workerUrl)).toMatchObject({ ready: true }))
  // Table queries go to a worker whose heartbeat the new scheduler has seen.
  await until(async () => expect((await call('GET', 'workers')).items).not.toHaveLength(0))
}

const request = (method, path, body?, type?) => platform.api.request(method, `/api/v1/${path}`, body, type)
const call = (method, path, body?, type?) => platform.api.json(method, `/api/v1/${path}`, body, type)
async function download(path: string): Promise<Buffer> {
  const answer = await request('GET', path)
  expect(answer.status, path).toBe(200)
  return Buffer.from(await answer.arrayBuffer())
}
async function succeeded({ id }) {
  const run = await platform.api.waitFor(id, finalStates)
  expect(run.state, JSON.stringify(run.operators.map(({ error }) => error))).toBe('succeeded')
  return run
}
async function finished(...args: string[]) {
  const { code, stdout, stderr } = await inProcessCli(platform, ...args, '--watch', '--json')
  expect(code, stderr + stdout).toBe(0)
  return JSON.parse(stdout)
}
const kindsOf = ({ operators }) => operators.map(({ reuse }) => reuse?.kind ?? 'ran').join(' ')
const predict = async (model = 'small') =>
  (await call('POST', `models/${model}/predict?timeout=60`, '{"rows":[{"x":3}]}')).predictions
const observe = async () => ({
  preview: await call('GET', 'datasets/7/preview'),
  output: (await call('GET', `runs/${first.id}/operators/读取/outputs/0`)).preview,
  rows: await call('GET', `runs/${first.id}/operators/scale/outputs/0/rows`),
  table: await download(`runs/${first.id}/operators/scale/outputs/0/download`),
  sorted: await call('GET', `datasets/7/rows?sort=${encodeURIComponent('[{"column":"x"}]')}`),
  csv: await download(`runs/${first.id}/operators/scale/outputs/0/download?format=csv`),
  archive: gunzipSync(await download('models/small/versions/1/download')).length,
  predictions: await predict(),
})

beforeAll(async () => {
  minio = await OwnMinio.start()
  proxy = await S3Proxy.start(minio)
  // Not vi.stubEnv: inProcessCli removes all stubs, and the client would then look for AWS.
  Object.assign(process.env, minio.env)
  platform = await Platform.create('distributed')
  Object.assign(platform.env, proxy.env)
  await startOn(`s3://${minio.bucket}/first`)
  await call('POST', 'datasets?id=7&name=rows', table, 'text/csv')
  first = await succeeded(await platform.api.submit(document))
})
afterAll(async () => {
  for (const name of Object.keys(minio?.env ?? {})) delete process.env[name]
  Object.assign(process.env, originalEnv)
  await platform?.destroy()
  await proxy?.stop()
  await minio?.stop()
})

test('services that share no directory train, serve, cache and run in part', async () => {
  expect(kindsOf(first)).toBe('miss miss miss ran')
  const { preview, output, rows, predictions, sorted, csv } = await observe()
  expect(sorted.rows.map(([x]) => x).join('')).toMatch(/^1{8}2{8}3{8}4{8}5{8}$/)
  expect(csv.toString().trim().split('\n')).toHaveLength(41)
  expect([preview.sampled_rows, output.columns, rows.total, predictions.length]).toEqual([
    40,
    ['x', 'label'],
    40,
    1,
  ])
  expect(JSON.stringify(await call('GET', 'models/small/versions/1'))).toContain('"runtime":"native"')
  expect((await platform.api.request('GET', '/v2/models/small/ready')).status).toBe(200)
  expect(kindsOf(await finished('dags', 'run', 'small'))).toBe('hit hit hit ran')

  const source = await finished('dags', 'run', 'small', '--to', 'train')
  const partial = await finished('dags', 'run', 'small', '--from', 'deploy', '--reuse', source.id)
  expect(kindsOf(partial)).toBe('taken taken taken ran')
  await openStore(platform.env.CELERIAC_ARTIFACT_URL).delete(`runs/${source.id}`)
  await finished('rerun', partial.id, '--from', 'deploy')
  expect(await predict()).toEqual(predictions)
  const local = await readdir(platform.dataDir, { recursive: true })
  expect(local.filter((path) => /runs|datasets/.test(path))).toEqual([])
})

test('the credit pipeline runs', async () => {
  await platform.api.uploadFile(
    'id=40&name=credit&rename=default.payment.next.month:next_month',
    dataSet('UCI_Credit_Card'),
  )
  const { operators } = await succeeded(await platform.api.submit(creditDocument()))
  expect(
    operators.find(({ algo_name }) => algo_name === 'algo_local_model_2c_eval').metrics.auc,
  ).toBeGreaterThan(0.6)
})

test('a model that was trained elsewhere is uploaded and served', async () => {
  const file = join(platform.scratchDir, 'model.joblib')
  const script = `
import sys, joblib, pandas, sklearn.linear_model
joblib.dump(sklearn.linear_model.LinearRegression().fit(pandas.DataFrame({"x": [1.0, 2.0]}), [2, 4]), sys.argv[1])`
  execFileSync(python, ['-c', script, file])
  const { code, stdout, stderr } = await inProcessCli(
    platform,
    'models',
    'register',
    'double',
    file,
    '--sample',
    '7',
  )
  expect(code, stderr + stdout).toBe(0)
  expect((await predict('double'))[0].predict_result).toBeCloseTo(6)
})

test('a large data set is previewed from its first bytes, and removed with its file', async () => {
  const { sha256 } = await call(
    'POST',
    'datasets?id=8',
    Buffer.concat([...csvBlocks(17 * 1024 ** 2)]),
    'text/csv',
  )
  proxy.bytesAnswered = 0
  expect(await call('GET', 'datasets/8/preview')).toMatchObject({ sampled_rows: 10_000, is_whole: false })
  expect(proxy.bytesAnswered).toBeLessThan(4_000_000)
  await call('DELETE', 'datasets/8')
  expect(await openStore(platform.env.CELERIAC_ARTIFACT_URL).head(`datasets/${sha256}`)).toBeNull()
  expect(
    (await readdir(join(platform.scratchDir, 'scheduler'))).filter((name) => name.includes('spool')),
  ).toEqual([])
})

test('while the store is unreachable, work waits and loaded models answer', async () => {
  const before = await observe()
  const nap = await platform.api.submit(napDocument)
  const explain = () => call('GET', `runs/${nap.id}/operators/nap/explain`)
  await expect.poll(async () => (await explain()).next).toBe('it finishes')
  proxy.fault = () => 'reset'
  try {
    await expect.poll(async () => (await checksOf(workerUrl)).checks.artifacts).toContain('is unreachable')
    const upload = await request('POST', 'datasets?id=9', table, 'text/csv')
    expect([upload.status, upload.headers.has('retry-after')]).toEqual([503, true])
    const outputs = `runs/${first.id}/operators/scale/outputs/0`
    for (const path of [
      outputs,
      `${outputs}/rows`,
      `${outputs}/download`,
      'models/small/versions/1/download',
    ])
      expect((await request('GET', path)).status, path).toBe(503)
    await expect
      .poll(async () => (await fetch(`${workerUrl}/metrics`)).text())
      .toMatch(/^celeriac_artifact_store_up 0/m)
    expect([(await fetch(`${platform.api.url}/readyz`)).status, await predict()]).toEqual([
      200,
      before.predictions,
    ])
    await expect
      .poll(async () => (await checksOf(platform.api.url)).checks.artifact_store)
      .toBe('unreachable')
    await expect.poll(async () => (await explain()).summary).toMatch(/artifact store s3:.* is unreachable/)
    expect((await platform.api.request('GET', '/v2/models/small/ready')).status).toBe(200)
    const { id } = await platform.api.submit(document)
    proxy.fault = () => null
    await call('POST', `runs/${nap.id}/cancel`)
    expect((await succeeded({ id })).operators.map(({ attempt }) => attempt)).toEqual([1, 1, 1, 1])
  } finally {
    proxy.fault = () => null
  }
})

test('a worker whose endpoint has another store under that name takes no work', async () => {
  const other = await OwnMinio.start()
  try {
    const url = await startWorker('stranger', other.env)
    await expect.poll(async () => (await checksOf(url)).checks.artifacts).toContain('holds no such store')
  } finally {
    await platform.workers.at(-1).stop()
    await other.stop()
  }
})

test('a service stops at start with the cause', async () => {
  const config = join(platform.scratchDir, 'aws-config')
  const keys = {
    Version: 1,
    AccessKeyId: minio.env.AWS_ACCESS_KEY_ID,
    SecretAccessKey: minio.env.AWS_SECRET_ACCESS_KEY,
  }
  await writeFile(`${config}.json`, JSON.stringify(keys))
  await writeFile(config, `[profile lab]\ncredential_process = cat ${config}.json\n`)
  for (const [service, env, cause] of [
    ['scheduler', { CELERIAC_ARTIFACT_URL: 's3://typo' }, 'create the bucket'],
    [
      'scheduler',
      { CELERIAC_ARTIFACT_URL: `s3://${minio.bucket}/typo` },
      'is empty, but the database has runs',
    ],
    ['scheduler', { AWS_ENDPOINT_URL: `127.0.0.1:${minio.port}` }, 'must start with http'],
    ['worker', { AWS_SECRET_ACCESS_KEY: 'wrong' }, 'rejects the credentials'],
    ['worker', { AWS_PROFILE: 'lab', AWS_CONFIG_FILE: config }, 'cannot use credential_process'],
  ] as const) {
    const { code, stdout, stderr } = await runCommand([service], {
      ...platform.env,
      ...env,
      CELERIAC_HTTP_PORT: '0',
    })
    expect([code === 0, stdout + stderr]).toEqual([false, expect.stringContaining(cause)])
  }
})

test('a worker stops at start if the store refuses only the writes of Python', async () => {
  proxy.fault = (request, headers) =>
    request.startsWith('PUT') && !headers['amz-sdk-invocation-id']
      ? { status: 400, code: 'InvalidRequest' }
      : null
  try {
    const { code, stdout, stderr } = await runCommand(['worker'], {
      ...platform.env,
      CELERIAC_HTTP_PORT: '0',
    })
    expect([code, stdout + stderr]).toEqual([78, expect.stringContaining('cannot be used from Python')])
  } finally {
    proxy.fault = () => null
  }
})

test('a store works after it was copied to a disk, and from there to another prefix', async () => {
  const before = await observe()
  for (const root of [fileUrlOf(join(platform.scratchDir, 'disk')), `s3://${minio.bucket}/second`]) {
    const [from, to] = [openStore(platform.env.CELERIAC_ARTIFACT_URL), openStore(root)]
    for await (const { key } of from.listObjects('')) await to.upload(key, from.stream(key))
    for (const folder of ['runs', 'datasets']) await from.delete(folder)
    await startOn(root)
    expect(await observe()).toEqual(before)
    const partial = await finished('dags', 'run', 'small', '--from', 'deploy', '--reuse', first.id)
    expect(kindsOf(partial)).toBe('taken taken taken ran')
    expect(kindsOf(await finished('dags', 'run', 'small'))).toBe('hit hit hit ran')
    // The next store also gets references that were written under this root.
    await finished('rerun', first.id, '--from', 'train')
  }
})
