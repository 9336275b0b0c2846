import { pathOf } from '@celeriac/artifacts'
import { encodeJson } from '@celeriac/contracts'
import { creditDocument } from '@celeriac/testkit'
import { parquetReadObjects } from 'hyparquet'
import { randomUUID } from 'node:crypto'
import { cp, writeFile } from 'node:fs/promises'
import { join, relative } from 'node:path'
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest'
import { chainDocument, startApi, token, type Harness } from '../api/api-harness.ts'

let api: Harness
beforeAll(async () => {
  api = await startApi()
  await api.engine.start()
})
afterAll(() => api.close())

const samples = join(import.meta.dirname, '../../../../packages/tabular/test/parquet/files')
const parts = ['data/part-0.parquet', 'data/part-1.parquet', 'data/part-2.parquet']
const numbers = Array.from({ length: 20 }, (_, n) => n)
const yaml = (body: string) => ({ type: 'application/yaml', body })

/** The address of an output whose sidecar lists these files. */
async function aTable(files: (folder: string) => readonly string[], rows?: number): Promise<string> {
  const runId: string = (await api.call('POST', '/api/v1/runs', yaml(chainDocument(['a'])))).body.id
  await expect.poll(async () => (await api.call('GET', `/api/v1/runs/${runId}`)).body.state).toBe('running')
  const uri = api.deps.artifacts.portUri({ runId, operatorId: 'a', attempt: 1 }, 0)
  await cp(samples, join(pathOf(uri), 'data'), { recursive: true })
  await writeFile(join(pathOf(uri), 'sidecar.json'), JSON.stringify({ files: files(pathOf(uri)) }))
  await api.engine.succeed(runId, 0, {
    outputs: { '0': { type: 'Table', uri, ...(rows !== undefined && { rows }) } },
  })
  return `/api/v1/runs/${runId}/operators/a/outputs/0`
}

test.each([
  [3, 20],
  [5, undefined],
])('pages of %i rows go through all files of a table, in order', async (limit, rows) => {
  const table = await aTable(() => parts, rows)
  const found: unknown[] = []
  for (let offset: number | null = 0; offset !== null;) {
    const { body } = await api.call('GET', `${table}/rows?offset=${offset}&limit=${limit}`)
    expect(body).toMatchObject({ columns: ['n', 'text'], offset, total: 20 })
    expect(body.rows).toHaveLength(Math.min(limit, 20 - offset))
    found.push(...body.rows)
    offset = body.next_offset
  }
  expect(found).toEqual(numbers.map((n) => [n, String(n)]))
  expect((await api.call('GET', `${table}/rows?offset=99`)).body).toMatchObject({
    rows: [],
    next_offset: null,
  })
})

test('values that JSON has no form for lose no digit', async () => {
  const { body } = await api.call('GET', `${await aTable(() => ['data/exact.parquet'])}/rows`)
  expect([body.columns, ...body.rows]).toEqual([
    ['id', '__proto__', 'a.b'],
    ['9007199254740993', 'Infinity', '1969-12-31T23:59:59.999999Z'],
    [7, null, '1970-01-01T00:00:01.5Z'],
  ])
})

test.each([
  ['csv', '"=1+1"'],
  ['spreadsheet', `"'=1+1"`],
])('the format %s writes a formula as %s', async (format, line) => {
  const table = await aTable(() => parts)
  const { uri } = (await api.call('GET', table)).body
  await writeFile(join(pathOf(uri), 'table.csv'), '"text"\n"=1+1"\n')
  const { body } = await api.call('GET', `${table}/download?format=${format}`)
  expect(body.split('\n')[1]).toBe(line)
})

test('a table of several files is downloaded as one', async () => {
  const answer = await fetch(`${api.url}${await aTable(() => parts)}/download`, {
    headers: { authorization: `Bearer ${token}` },
  })
  const file = await answer.arrayBuffer()
  expect(await parquetReadObjects({ file })).toEqual(numbers.map((n) => ({ n: BigInt(n), text: String(n) })))
})

test.each<[string, (folder: string) => string]>([
  ['is gone', () => 'data/gone.parquet'],
  ['has other columns', () => 'data/plain.parquet'],
  ['lies outside the artifact store', (folder) => relative(folder, join(samples, 'part-0.parquet'))],
])('a table with a file that %s is refused as a whole', async (_, file) => {
  const table = await aTable((folder) => [...parts, file(folder)])
  for (const what of ['rows', 'download'])
    expect((await api.call('GET', `${table}/${what}`)).body.code).toBe('NOT_FOUND_OUTPUT')
})

/** A view without a file, and stand-in workers that give these replies in turn, whichever of them is asked. */
async function aView(replies = []) {
  const table = await aTable(() => [])
  const { uri } = (await api.call('GET', table)).body
  await writeFile(join(pathOf(uri), 'sidecar.json'), JSON.stringify({ type: 'Table', view: { version: 1 } }))
  const { deps, broker } = api
  const asked = []
  const answer = async ({ body }) => {
    const { reply_to: to, ticket, ...request } = JSON.parse(Buffer.from(body).toString())
    const { leavesFile, ...reply } = replies[asked.push(request) - 1]
    if (leavesFile || reply.state === 'written')
      await cp(join(samples, 'part-0.parquet'), join(pathOf(uri), 'table.parquet'))
    const address = { exchange: to.exchange, routingKey: to.routing_key, headers: { ticket } }
    const content = encodeJson({ [request.destination[0]]: reply })
    await broker.publish([{ ...address, contentType: 'application/json', body: content }])
  }
  const queue = `workers-${randomUUID()}`
  await broker.declarePrivateQueue({
    name: queue,
    bindings: [{ exchange: deps.topology.controlExchange, routingKey: '' }],
  })
  const onDelivery = (delivery) => void answer(delivery)
  const consumer = await broker.consume({ queue, prefetch: 0, noAck: true, onDelivery })
  const { workers } = deps
  onTestFinished(() => {
    deps.workers = workers
    return consumer.cancel()
  })
  const queues = [deps.topology.executorQueue('local')]
  return {
    table,
    uri,
    asked,
    read: async (what = 'rows') => (await api.call('GET', `${table}/${what}`)).body,
    setWorkers: (...list) => {
      deps.workers = () => list.map((worker) => ({ queues, readsViews: true, ...worker }))
    },
  }
}

const stopped = { state: 'failed', code: 'TASK_CANCELLED', message: 'the executor was stopped' }
const noSpace = { state: 'failed', code: 'TASK_FAILED', message: 'no space' }
const unavailable = (detail) => ({ code: 'EXECUTOR_UNAVAILABLE', detail: expect.stringMatching(detail) })

test('a view is read once a worker has written its file', async () => {
  const { table, uri, asked, read, setWorkers } = await aView([
    { state: 'working' },
    noSpace,
    { state: 'written' },
  ])
  expect((await api.call('GET', table)).body.is_view).toBe(true)
  const old = { name: 'old', readsViews: undefined }
  setWorkers(old)
  for (const what of ['rows', 'download']) expect(await read(what)).toMatchObject(unavailable(/no worker/))

  setWorkers(old, { name: 'new' })
  expect(await read()).toMatchObject({ status: 503, code: 'TABLE_PREPARING' })
  expect(await read()).toMatchObject(unavailable(/no space/))
  const page = await read()
  expect(page).toMatchObject({ columns: ['n', 'text'] })
  expect(await read()).toEqual(page)
  expect(asked).toMatchObject([1, 2, 3].map(() => ({ destination: ['new'], arguments: { uri } })))
})

test.each([
  ['stops', [stopped, { state: 'written' }], { columns: ['n', 'text'] }],
  ['sends no readable answer', [{}, { state: 'written' }], { columns: ['n', 'text'] }],
  ['stops after the file is there', [{ ...stopped, leavesFile: true }], { columns: ['n', 'text'] }],
  ['stops, and so does the next', [stopped, stopped], unavailable(/was stopped/)],
  ['cannot write it', [noSpace], unavailable(/no space/)],
])('a second worker takes over a view only if needed: the first %s', async (_, replies, expected) => {
  const { asked, read, setWorkers } = await aView(replies)
  setWorkers({ name: 'a' }, { name: 'b' }, { name: 'c' })
  expect(await read()).toMatchObject(expected)
  expect(asked).toHaveLength(replies.length)
  expect(new Set(asked.flatMap(({ destination }) => destination)).size).toBe(replies.length)
})

test('the request for a view says why its workers are paused', async () => {
  const { asked, read, setWorkers } = await aView()
  setWorkers({ name: 'w1', paused: 'the store is unreachable' })
  expect(await read()).toMatchObject(unavailable(/is paused\. w1 reports: the store is unreachable/))
  expect(asked).toEqual([])
})

test('the columns at a port are known as soon as the data set is, also in a document with errors', async () => {
  const source = creditDocument().replace('max_depth: 5', 'max_depth: five')
  const ask = async (operator: string, text = source) =>
    (await api.call('POST', `/api/v1/dags/validate/columns?operator=${operator}`, yaml(text))).body
  const gbdt = 'algo_local_model_gbdt_111_1517801573063'
  expect((await ask(gbdt)).inputs).toEqual([{ port: 0, columns: null, is_exact: false }])
  await api.call('POST', '/api/v1/datasets?id=40&rename=y:next_month', {
    type: 'text/csv',
    body: 'AGE,y\n24,1\n',
  })
  const columns = ['AGE', 'next_month'].map((name) => ({ name, type: 'integer', nulls: 0 }))
  expect(await ask(gbdt)).toEqual({
    operator_id: gbdt,
    inputs: [{ port: 0, columns, is_exact: true }],
    outputs: [],
  })
  expect((await ask('nobody')).code).toBe('NOT_FOUND_OPERATOR')
  expect((await ask(gbdt, 'dag: [')).code).toBe('VALIDATION_DAG_INVALID')
  const { problems } = (await api.call('POST', '/api/v1/dags/validate', yaml(source))).body
  expect(problems).toMatchObject([{ operator_id: gbdt, parameter: 'max_depth' }])
})

test('an export says why no worker can write it, and passes to a second worker when the first stops', async () => {
  const { asked, read, setWorkers } = await aView([stopped, { state: 'working' }, noSpace])
  const download = () => read('download?format=csv')
  expect(await download()).toMatchObject(unavailable(/start one/))
  setWorkers({ name: 'full', paused: 'its disk is full' })
  expect(await download()).toMatchObject(unavailable(/full is paused: its disk/))
  setWorkers({ name: 'a' }, { name: 'b' })
  expect(await download()).toMatchObject({ code: 'TABLE_PREPARING' })
  expect(await download()).toMatchObject(unavailable(/no space/))
  expect(asked[0].destination).not.toEqual(asked[1].destination)
})

test('a table that is too long for Excel is refused without a worker', async () => {
  const { body } = await api.call('GET', `${await aTable(() => parts, 2 ** 20)}/download?format=xlsx`)
  expect(body).toMatchObject({ code: 'VALIDATION_EXCEL_LIMIT', detail: expect.stringContaining('CSV') })
})
