/** The executor dc with a real Ray head, RabbitMQ, PostgreSQL, and processes that are killed. */
import { mkdir, mkdtemp, readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { isDeepStrictEqual } from 'node:util'
import type { TaskProgress } from '@celeriac/core'
import { zipSync } from 'fflate'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { platformHttp } from '../../packages/executors/src/dc/platform-http.ts'
import { type OperatorView, type RunView } from '../support/api-client.ts'
import type { Platform } from '../support/platform.ts'
import { runCommand, type PlatformProcess } from '../support/processes.ts'
import { startRay, type RayCluster } from './ray-cluster.ts'
import { createRayPlatform, jobsOf, logOf, startRayWorker, untilEnded } from './ray-platform.ts'
import { recordingPath, serveExchanges, tellRayStory, type Exchange } from './ray-story.ts'

let ray: RayCluster
let platform: Platform
let worker: PlatformProcess

beforeAll(async () => {
  platform = await createRayPlatform()
  await Promise.all([platform.start(), startRay({ gpus: 1 }).then((started) => (ray = started))])
  worker = await startRayWorker(platform, ray)
})
afterAll(() => Promise.all([platform?.destroy(), ray?.stop()]))

function submit(operators: Readonly<Record<string, object>>, top: object = {}): Promise<RunView> {
  const details = Object.entries(operators).map(([id, each]) => [id, { executor: 'dc', ...each }] as const)
  const dag = {
    operator_list: Object.keys(operators),
    operator_rels: {},
    operator_details: Object.fromEntries(details),
  }
  return platform.api.submit(JSON.stringify({ ...top, dag }))
}

const ended = (run: RunView): Promise<RunView> => untilEnded(platform, run)

/** A run of one own algorithm that works until it is released. */
async function submitHeld() {
  const folder = await mkdtemp(join(platform.scratchDir, 'held-'))
  const run = await submit({ held: { algo_name: 'algo_local_held', params: { folder } } })
  const view = async () =>
    (await platform.api.run(run.id)).operators[0] as OperatorView & { progress: TaskProgress | null }
  return {
    run,
    view,
    working: () =>
      expect.poll(view).toMatchObject({ progress: { message: 'held', job: { state: 'running' } } }),
    explained: () => platform.api.json('GET', `/api/v1/runs/${run.id}/operators/held/explain`),
    release: () => writeFile(join(folder, 'go'), ''),
    executions: async () => (await readFile(join(folder, 'executions'), 'utf8')).trim().split('\n').length,
  }
}

test('the driver submits once, reads, stops and counts the room', async () => {
  const http = platformHttp({ name: 'Ray', url: ray.url, token: ray.token })
  const exchanges: Exchange[] = []
  const url = await serveExchanges(async (request, body) => {
    const { status, text } = await http.call(request.method, request.path, request.json ?? body)
    const exchange = {
      request,
      status,
      text: text.replaceAll(/\/[\w./-]+\/site-packages|\/tmp\/ray-\w+/g, '…'),
    }
    if (!isDeepStrictEqual(exchange, exchanges.at(-1))) exchanges.push(exchange)
    return exchange
  })
  await tellRayStory(url, 250)
  if (process.env['RECORD_RAY'] !== undefined)
    await writeFile(recordingPath, `${JSON.stringify(exchanges, null, 2)}\n`)
})

test('a job knows its run and may skip itself, and a false condition submits none', async () => {
  const idle = { algo_name: 'algo_local_idle' }
  const operators = { eu: { ...idle, when: "region = 'eu'" }, us: { ...idle, when: "region = 'us'" } }
  const run = await ended(await submit(operators, { parameters: { region: 'eu' } }))
  expect(run.operators.slice(0, 2)).toMatchObject([
    { state: 'skipped', skipped: expect.stringMatching(/^nothing in eu on \d{4}-/) },
    { state: 'skipped', attempt: 0 },
  ])
  expect(await jobsOf(ray, run)).toHaveLength(1)
})

const pythonStep = (code: string, params: object = {}) => ({
  algo_name: 'python',
  params: { code, inputs: [], outputs: [{ name: 'found', type: 'Report' }], ...params },
})

test('an operator gets the GPUs and cores that it asks for, and fails at once if no machine has them', async () => {
  const step = pythonStep(
    'import os\ndef run(inputs, params):\n    return {"gpu": int(os.environ["CUDA_VISIBLE_DEVICES"])}',
  )
  const [one, two] = await Promise.all(
    [1, 2].map((gpu) => submit({ step: { ...step, resources: { gpu, cpu: 1.5 } } }).then(ended)),
  )
  expect(one!.operators).toMatchObject([{ state: 'succeeded', metrics: { gpu: 0 } }])
  expect(two!.operators[0]!.error?.message).toMatch(/needs 2 cores and 2 GPUs, and .* has 4 cores and 1 GPU/)
  expect(await jobsOf(ray, two!)).toEqual([])
})

test("Ray installs a step's requirements, and the step imports the files of its bundle", async () => {
  const wheels = join(platform.scratchDir, 'wheels')
  const info = 'tax_rates-1.2.dist-info'
  const wheel = {
    'tax_rates.py': 'PERCENT = 19',
    [`${info}/METADATA`]: 'Metadata-Version: 2.1\nName: tax-rates\nVersion: 1.2\n',
    [`${info}/WHEEL`]: 'Wheel-Version: 1.0\nRoot-Is-Purelib: true\nTag: py3-none-any\n',
    [`${info}/RECORD`]: '',
  }
  await mkdir(wheels)
  await writeFile(
    join(wheels, 'tax_rates-1.2-py3-none-any.whl'),
    zipSync(Object.fromEntries(Object.entries(wheel).map(([name, text]) => [name, Buffer.from(text)]))),
  )
  const files = { 'prices.py': 'import tax_rates\nGROSS = 100 + tax_rates.PERCENT' }
  const { id: bundle } = await platform.api.json<{ id: string }>(
    'POST',
    '/api/v1/bundles',
    JSON.stringify({ files }),
    'application/json',
  )
  const code = 'import prices\ndef run(inputs, params):\n    return {"gross": prices.GROSS}'
  const asking = (requirement: string) =>
    submit({
      step: { ...pythonStep(code, { bundle, requirements: [requirement] }), platform: 'offline' },
    }).then(ended)
  const found = await asking('tax-rates==1.2')
  expect(found.operators).toMatchObject([{ state: 'succeeded', metrics: { gross: 119 } }])
  expect(await logOf(platform, found, 'step')).not.toContain('building the environment')
  expect((await asking('tax-rates==9')).operators[0]!.error?.message).toContain(
    'could not install the requirements: No matching distribution found for tax-rates==9',
  )
})

test('compute check passes', async () => {
  const CELERIAC_PLATFORMS = JSON.stringify({ ray: { url: ray.url, token: ray.token } })
  const { code, stdout } = await runCommand(['compute', 'check'], { ...platform.env, CELERIAC_PLATFORMS })
  expect(stdout).toMatch(/ok +reach.*ok +submit.*ok +log.*ok +stop/s)
  expect(code).toBe(0)
})

test('each failure names its cause', async () => {
  const sleep = { algo_name: 'algo_local_test_sleep', params: { seconds: 0 } }
  const run = await submit({
    raises: { algo_name: 'algo_local_test_fail', params: { message: 'no column 年龄' } },
    dies: { algo_name: 'algo_local_test_crash', params: { mode: 'kill9' } },
    large: { ...sleep, platform: 'huge' },
    denied: { ...sleep, platform: 'locked' },
    misspelt: { ...sleep, platform: 'rya' },
  }).then(ended)
  expect(run.operators.map(({ error }) => error)).toMatchObject([
    {
      code: 'TASK_FAILED',
      message: 'no column 年龄',
      traceback: expect.stringContaining('algo_local_test_fail.py'),
    },
    { code: 'TASK_PROCESS_DIED', message: expect.stringContaining('Python was killed') },
    { message: expect.stringContaining('the job fits nowhere on huge: it needs 99 cores') },
    { message: expect.stringContaining('check the token') },
    { message: expect.stringContaining('there is no platform "rya"') },
  ])
})

test('one job outlasts an absent platform, killed and stopped workers and a killed scheduler', async () => {
  ray.setAway(true)
  const held = await submitHeld()
  const away = { summary: expect.stringContaining('waiting for the platform ray') }
  await expect.poll(held.explained).toMatchObject(away)
  ray.setAway(false)
  await held.working()
  expect((await held.view()).progress?.job?.url).toContain(`${ray.url}/#/jobs/celeriac-`)

  // The broker delivers the same attempt again. Once it is leased, the engine makes new ones.
  for (const [signal, attempt] of [
    ['SIGKILL', 1],
    ['SIGTERM', 2],
    ['SIGKILL', 3],
  ] as const) {
    await worker.stop(signal)
    if (attempt === 3)
      await Promise.all([platform.schedulers[0]!.process.stop('SIGKILL'), platform.startScheduler()])
    await expect.poll(async () => (await held.view()).attempt).toBeGreaterThanOrEqual(attempt)
    worker = await startRayWorker(platform, ray, attempt === 3 ? {} : { CELERIAC_HAND_OVER_AFTER: '1' })
    await expect.poll(() => logOf(platform, held.run, 'held')).toContain('adopted the job of attempt 1')
    if (attempt < 3)
      await expect.poll(() => worker.output).toContain('handed over from its delivery to a lease')
  }
  ray.setAway(true)
  await expect.poll(held.explained).toMatchObject(away)
  ray.setAway(false)

  await held.release()
  expect(await ended(held.run)).toMatchObject({
    state: 'succeeded',
    operators: [{ outputs: { 0: { rows: 3 } } }],
  })
  expect(await held.executions()).toBe(1)
  await expect.poll(() => jobsOf(ray, held.run)).toEqual(['SUCCEEDED'])
  expect(await logOf(platform, held.run, 'held')).toMatch(/held: 等待[^]*released/)
  await platform.api.json('GET', `/api/v1/runs/${held.run.id}/operators/held/outputs/0`)
  for (const { output } of platform.workers) expect(output).not.toContain(ray.token)
})

test('a cancel ends the job, also when no worker is left to hear of it', async () => {
  const [watched, alone] = [await submitHeld(), await submitHeld()]
  await Promise.all([watched.working(), alone.working()])
  for (const { run } of [watched, alone]) {
    await platform.api.json('POST', `/api/v1/runs/${run.id}/cancel`)
    expect((await ended(run)).state).toBe('cancelled')
    // A job that sees the request first ends by itself, which Ray calls a failure.
    await expect.poll(() => jobsOf(ray, run)).toEqual([expect.stringMatching(/STOPPED|FAILED/)])
    await worker.stop()
  }
})
