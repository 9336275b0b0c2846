/** Traces of real schedulers and workers, as a collector receives them. */
import { execFile, spawn } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { Celeriac } from '@celeriac/tasks'
import { useTestRedis, type TestRedis } from '@celeriac/testkit'
import amqp from 'amqplib'
import { build } from 'esbuild'
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest'
import { finalStates } from '../../support/api-client.ts'
import { OtlpReceiver } from '../../support/otlp-receiver.ts'
import { Platform } from '../../support/platform.ts'
import { root, runCommand } from '../../support/processes.ts'

const tasks = join(import.meta.dirname, 'traced-tasks.js')
const secret = 'geheim-in-a-parameter'
const patient = { timeout: 60_000 }

let receiver: OtlpReceiver
let redis: TestRedis
let platform: Platform

async function create(env: Readonly<Record<string, string>> = {}): Promise<void> {
  receiver = await OtlpReceiver.start()
  redis = await useTestRedis()
  platform = await Platform.create('distributed')
  Object.assign(platform.env, {
    CELERIAC_REDIS_URL: redis.url,
    CELERIAC_LOG_LEVEL: 'info',
    TRACED_KEY_PREFIX: redis.keyPrefix,
    OTEL_EXPORTER_OTLP_ENDPOINT: receiver.url,
    OTEL_EXPORTER_OTLP_HEADERS: 'x-team=data',
    OTEL_BSP_SCHEDULE_DELAY: '50',
    ...env,
  })
}

async function destroy(): Promise<void> {
  await platform?.destroy()
  await Promise.all([redis?.close(), receiver?.close()])
}

function startWorker() {
  const { topology } = platform
  const queues = [topology.celeryQueue, topology.executorQueue('local'), topology.executorQueue('predict')]
  return platform.startWorker(1, ['--import', tasks, '-Q', queues.join(',')])
}

/** Posts as a caller that has a trace of its own. */
async function post(path: string, body: object, flags = '01') {
  const traceId = randomBytes(16).toString('hex')
  const response = await fetch(`${platform.api.url}/api/v1${path}`, {
    method: 'POST',
    headers: {
      authorization: `Bearer ${platform.api.token}`,
      'content-type': 'dag' in body ? 'application/yaml' : 'application/json',
      traceparent: `00-${traceId}-00f067aa0ba902b7-${flags}`,
    },
    body: JSON.stringify(body),
  })
  const answer = await response.json()
  expect(response.status, JSON.stringify(answer)).toBeLessThan(300)
  return { traceId, answer, id: answer.id }
}

const dagOf = (name: string, operator: object) => ({
  name,
  dag: { operator_rels: {}, operator_details: { only: operator } },
})
const nap = { algo_name: 'algo_local_test_sleep', params: { seconds: 0 } }
const step = (code: string) => ({ algo_name: 'python', params: { code } })

const expectTree = (traceId: string, tree: string): Promise<void> =>
  expect.poll(() => receiver.tree(traceId).join('\n'), patient).toBe(tree.trim())

const spanNamed = (traceId: string, name: string) =>
  receiver.spans.find((span) => span.traceId === traceId && span.name === name)

/** Runs a bundled program that has an SDK of its own, and gives the id of its trace. */
async function callTraced(task: string, options = {}): Promise<string> {
  const outfile = join(platform.scratchDir, 'caller.cjs')
  const contents = `
    import { AsyncLocalStorage } from 'node:async_hooks'
    import { context, propagation, ROOT_CONTEXT, trace } from '@opentelemetry/api'
    import { W3CTraceContextPropagator } from '@opentelemetry/core'
    import { OTLPTraceExporter } from '@opentelemetry/exporter-trace-otlp-proto'
    import { BasicTracerProvider, BatchSpanProcessor } from '@opentelemetry/sdk-trace-base'
    import { Celeriac, chain, chord } from 'celeriac'
    const { env } = process
    const app = new Celeriac({ broker: env.CELERIAC_AMQP_URL, backend: env.CELERIAC_REDIS_URL,
      prefix: env.CELERIAC_QUEUE_PREFIX, keyPrefix: env.TRACED_KEY_PREFIX })
    const storage = new AsyncLocalStorage()
    const exporter = new OTLPTraceExporter({ url: '${receiver.url}/v1/traces' })
    const provider = new BasicTracerProvider({ spanProcessors: [new BatchSpanProcessor(exporter)] })
    trace.setGlobalTracerProvider(provider)
    propagation.setGlobalPropagator(new W3CTraceContextPropagator())
    context.setGlobalContextManager({
      active: () => storage.getStore() ?? ROOT_CONTEXT, with: (active, work, _, ...args) => storage.run(active, work, ...args) })
    trace.getTracer('caller').startActiveSpan('caller', async (span) => {
      const [task, options] = process.argv.slice(2)
      const leaf = () => app.signature('leaf')
      if (task !== 'canvas') await app.sendTask(task, [], {}, JSON.parse(options))
      else await app.apply(chain(chord([leaf(), leaf()], leaf()), app.signature('flaky', { args: ['${secret}'] })))
      span.end()
      console.log(span.spanContext().traceId)
      await Promise.all([app.stop(), provider.shutdown()])
    })`
  if (!existsSync(outfile))
    await build({
      stdin: { contents, resolveDir: root },
      bundle: true,
      platform: 'node',
      outfile,
      logLevel: 'error',
    })
  const { stdout } = await promisify(execFile)(process.execPath, [outfile, task, JSON.stringify(options)], {
    env: platform.env,
  })
  return stdout.trim()
}

describe('with a collector', () => {
  beforeAll(async () => {
    await create()
    await Promise.all([platform.startScheduler(), startWorker()])
  })
  afterAll(destroy)

  test('a run is one trace from the request to the spans of a Python step', async () => {
    const code = `
import random
import pandas as pd
from opentelemetry import trace

def run(inputs, params):
    for name in ("first", "second"):
        random.seed(0)
        with trace.get_tracer("mine").start_as_current_span(name, attributes={"rows": 3, "loss": float("nan")}) as span:
            span.add_event("halfway")
            assert random.random() == random.Random(0).random()
    return pd.DataFrame({"a": [1]})
`
    const { traceId, id } = await post('/runs', dagOf('steps', step(code)))
    expect(await platform.api.waitFor(id, finalStates)).toMatchObject({
      state: 'succeeded',
      trace_id: traceId,
    })
    await expectTree(
      traceId,
      `
POST /api/v1/runs
  submit/steps
    apply_async/celeriac.run_operator
      run/celeriac.run_operator
        algo_local_python
          first
          second
    dag_run`,
    )
    expect(spanNamed(traceId, 'first')).toMatchObject({
      service: 'celeriac-worker',
      attributes: { rows: 3, loss: 'nan' },
      events: ['halfway'],
    })
    expect(spanNamed(traceId, 'first')?.spanId).not.toBe(spanNamed(traceId, 'second')?.spanId)
    expect(spanNamed(traceId, 'run/celeriac.run_operator')?.attributes).toMatchObject({
      'celeriac.run_id': id,
      'celeriac.operator_id': 'only',
    })
    expect(receiver.headers['x-team']).toBe('data')
    expect(receiver.spans.filter(({ name }) => name.includes('readyz'))).toEqual([])
    expect(platform.schedulers[0]?.process.output).toMatch(
      new RegExp(`"trace_id":"${traceId}".*"run finished"`),
    )
    expect((await platform.cli('status', id)).stdout).toContain(`trace ${traceId}`)
  })

  test('a step with more spans than a frame holds succeeds, and the rest are counted', async () => {
    const code = `
import pandas as pd
from opentelemetry import trace

def run(inputs, params):
    for _ in range(200):
        trace.get_tracer("mine").start_span("large", attributes={"text": "x" * 10_000}).end()
    return pd.DataFrame({"a": [1]})
`
    const { traceId, id } = await post('/runs', dagOf('talkative', step(code)))
    await platform.api.waitFor(id, ['succeeded'])
    await expect.poll(() => spanNamed(traceId, 'algo_local_python'), patient).toBeDefined()
    const kept = receiver.spans.filter(({ name }) => name === 'large').length
    expect(spanNamed(traceId, 'algo_local_python')?.attributes).toEqual({
      'celeriac.dropped_spans': 200 - kept,
    })
  })

  test('a rerun on another scheduler joins the trace, and failures show no parameters', async () => {
    const failing = { algo_name: 'algo_local_test_fail', params: { fail_attempts: 1, message: secret } }
    const { traceId, id } = await post('/runs', dagOf('again', failing))
    await platform.api.waitFor(id, ['failed'])
    await platform.schedulers[0]?.process.stop()
    await platform.startScheduler()
    await post(`/runs/${id}/rerun`, {})
    await expectTree(
      traceId,
      `
POST /api/v1/runs
  submit/again
    apply_async/celeriac.run_operator
      run/celeriac.run_operator
        algo_local_test_fail
    apply_async/celeriac.run_operator
      run/celeriac.run_operator !
        algo_local_test_fail !
    dag_run
    dag_run !`,
    )
    expect(receiver.raw).not.toContain(secret)
  })

  test('a caller that does not sample its trace gets no spans and no trace id', async () => {
    const unsampled = await post('/runs', dagOf('unsampled', nap), '00')
    expect(await platform.api.waitFor(unsampled.id, ['succeeded'])).not.toHaveProperty('trace_id')
    const later = await post('/runs', dagOf('later', nap))
    await expect.poll(() => receiver.tree(later.traceId), patient).toHaveLength(6)
    expect(receiver.tree(unsampled.traceId)).toEqual([])
  })

  test('scheduled runs and the runs of a backfill start traces of their own', async () => {
    await post('/dags', { ...dagOf('nightly', nap), schedule: { cron: '0 2 1 1 *' } })
    const backfill = await post('/dags/nightly/backfill', { from: '2020-01-01', to: '2021-06-01' })
    const roots = (name: string) => receiver.spans.filter((span) => span.name === name)
    const below = `
  apply_async/celeriac.run_operator
    run/celeriac.run_operator
      algo_local_test_sleep
  dag_run`
    await expect.poll(() => roots('submit/nightly'), patient).toHaveLength(2)
    for (const { name, traceId } of roots('submit/nightly')) await expectTree(traceId, name + below)
    await post('/schedules', { name: 'often', when: { every: '1s' }, target: { dag: 'nightly' } })
    onTestFinished(async () => void (await platform.api.json('DELETE', '/api/v1/schedules/often')))
    await expect.poll(() => roots('schedule/often').length, patient).toBeGreaterThan(0)
    await expectTree(roots('schedule/often')[0]?.traceId ?? '', `schedule/often${below}`)
    expect(roots('submit/nightly').flatMap(({ linkedTraces }) => linkedTraces)).toEqual([
      backfill.traceId,
      backfill.traceId,
    ])
  })

  test('a prediction is traced to the worker that scores it', async () => {
    const csv = `x,y\n${Array.from({ length: 40 }, (_, row) => `${row},${row % 2}`).join('\n')}\n`
    await platform.api.json('POST', '/api/v1/datasets?id=1&name=rows', csv, 'text/csv')
    const training = { algorithm: 'algo_local_model_2c_l', dataset: 1, target: 'y', deploy: { name: 'odd' } }
    await platform.api.waitFor((await post('/train', training)).answer.task_id, ['succeeded'])
    const rows = { rows: [{ x: 1 }] }
    const ask = () => platform.api.request('POST', '/api/v1/models/odd/predict', JSON.stringify(rows))
    await expect.poll(async () => (await ask()).status, patient).toBe(200)
    const { traceId } = await post('/models/odd/predict', rows)
    await expectTree(
      traceId,
      `
POST /api/v1/models/{name}/predict
  apply_async/celeriac.predict
    run/celeriac.predict`,
    )
    expect(spanNamed(traceId, 'run/celeriac.predict')?.attributes).toMatchObject({
      'celeriac.model': 'odd',
      'celeriac.runtime': 'native',
    })
  })

  test('a bundled caller with its own SDK is the parent of a chord, its retries and its errors', async () => {
    const traceId = await callTraced('canvas')
    await expectTree(
      traceId,
      `
caller
  apply_async/leaf
    run/leaf
  apply_async/leaf
    run/leaf
      apply_async/leaf
        run/leaf
          apply_async/flaky
            run/flaky
              apply_async/flaky
                run/flaky !`,
    )
    const runs = receiver.spans.filter(({ name }) => name === 'run/flaky').map(({ attributes }) => attributes)
    expect(runs).toContainEqual(expect.objectContaining({ 'celery.state': 'RETRY', 'celery.action': 'run' }))
    expect(runs).toContainEqual(expect.objectContaining({ 'celery.retries': 1, 'error.type': 'RangeError' }))
    expect(receiver.raw).not.toContain(secret)
    expect(platform.workers[0]?.output).toMatch(new RegExp(`"trace_id":"${traceId}".*"task failed"`))
  })

  test.each(['inline', 'thread', 'process'])('a handler that runs %s adds spans and calls', async (name) => {
    await expectTree(
      await callTraced(name),
      `
caller
  apply_async/${name}
    run/${name}
      apply_async/leaf
        run/leaf
      own`,
    )
  })

  test('a stock Celery worker with its instrumentation continues a trace, and hands it back', async () => {
    const { prefix } = platform.topology
    const traceId = await callTraced('stock', { queue: `${prefix}stock` })
    const file = join(import.meta.dirname, 'traced_worker.py')
    const worker = spawn(join(root, '.venv', 'bin', 'python'), [file], { env: platform.env })
    let [printed, errors] = ['', '']
    worker.stdout.setEncoding('utf8').on('data', (text: string) => (printed += text))
    worker.stderr.setEncoding('utf8').on('data', (text: string) => (errors += text))
    const exited = once(worker, 'exit')
    onTestFinished(async () => {
      worker.kill('SIGKILL')
      await exited
      const connection = await amqp.connect(platform.amqpUrl)
      await (await connection.createChannel()).deleteQueue(`${prefix}stock`)
      await connection.close()
    })
    await expect.poll(() => printed + errors, patient).toContain('"name": "run/stock"')
    await expect.poll(() => spanNamed(traceId, 'run/leaf'), patient).toBeDefined()
    const ran = printed.split('\n').find((line) => line.includes('"name": "run/stock"')) ?? ''
    expect(JSON.parse(ran)).toMatchObject({
      context: { trace_id: `0x${traceId}` },
      parent_id: `0x${spanNamed(traceId, 'apply_async/stock')?.spanId}`,
    })
  })

  test('work goes on and services stop while the collector hangs', async () => {
    receiver.isSilent = true
    const { id } = await post('/runs', dagOf('unheard', nap))
    await platform.api.waitFor(id, ['succeeded'])
    const services = [platform.workers[0], platform.schedulers.at(-1)?.process]
    for (const ended of await Promise.all(services.map(async (each) => each?.stop())))
      expect(ended?.code).toBe(0)
  })
})

describe('with traces turned off', () => {
  beforeAll(async () => {
    await create({ OTEL_SDK_DISABLED: 'true' })
    await Promise.all([platform.startScheduler(), startWorker()])
  })
  afterAll(destroy)

  test('Python loads nothing of OpenTelemetry, and the run has no trace', async () => {
    const code = `
import sys
import pandas as pd

def run(inputs, params):
    assert not [name for name in sys.modules if name.startswith("opentelemetry")]
    return pd.DataFrame({"a": [1]})
`
    const run = await platform.api.waitFor((await post('/runs', dagOf('plain', step(code)))).id, finalStates)
    expect(run.operators[0]).toMatchObject({ state: 'succeeded', error: null })
    expect(run).not.toHaveProperty('trace_id')
    expect(receiver.spans).toEqual([])
  })

  test('a worker loads no SDK, and a call has no further header', async () => {
    const { prefix } = platform.topology
    const app = new Celeriac({
      broker: platform.amqpUrl,
      backend: redis.url,
      prefix,
      keyPrefix: redis.keyPrefix,
    })
    onTestFinished(() => app.stop())
    expect(await (await app.sendTask('loaded')).get(patient)).toEqual({
      modules: [],
      headers: { celeriac_call: expect.any(String) },
    })
  })

  test('a service refuses a protocol that it does not speak', async () => {
    const env = { ...platform.env, OTEL_SDK_DISABLED: '', OTEL_EXPORTER_OTLP_PROTOCOL: 'grpc' }
    const { code, stderr } = await runCommand(['scheduler'], env)
    expect(code).not.toBe(0)
    expect(stderr).toContain('OTEL_EXPORTER_OTLP_PROTOCOL is grpc, which is not supported')
    expect(stderr).toContain('use http/protobuf')
  })
})
