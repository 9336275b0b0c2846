import { execFile } from 'node:child_process'
import { once } from 'node:events'
import { createServer } from 'node:http'
import { text } from 'node:stream/consumers'
import { promisify } from 'node:util'
import { expect, onTestFinished, test } from 'vitest'
import { ApiError, createClient, requests } from '../src/index.ts'

/** A client of a server below a path prefix, which records requests and answers with `respond`. */
async function setup(respond = (response, _request) => void response.end('{}'), options = {}) {
  const asked = []
  const server = createServer((request, response) => {
    void text(request).then(
      (body) => {
        asked.push({ method: request.method, url: request.url, headers: request.headers, body })
        respond(response, request)
      },
      () => response.destroy(),
    )
  }).listen(0, '127.0.0.1')
  await once(server, 'listening')
  const close = () => {
    server.closeAllConnections()
    server.close()
  }
  onTestFinished(close)
  const url = `http://127.0.0.1:${server.address().port}/ml/`
  return { client: createClient({ server: url, ...options }), url, asked, close }
}

async function collect(items) {
  const all = []
  for await (const item of items) all.push(item)
  return all
}

const openStream = (response) => response.writeHead(200, { 'content-type': 'text/event-stream' })

test('names stay within their path segment, below the prefix of the server', async () => {
  const { client, asked } = await setup(undefined, { token: 'secret' })
  await client.setModelAlias('a/b?c#d %2e$&', '{name}算', { version: 2 })
  expect(asked).toMatchObject([
    {
      method: 'PUT',
      url: '/ml/api/v1/models/a%2Fb%3Fc%23d%20%252e%24%26/aliases/%7Bname%7D%E7%AE%97',
      headers: { authorization: 'Bearer secret', 'content-type': 'application/json' },
      body: '{"version":2}',
    },
  ])
  expect(asked[0].headers).not.toHaveProperty('x-celeriac-console')
})

test('rows and downloads are asked for again while a view is being prepared, and only then', async () => {
  const codes = ['TABLE_PREPARING', 'TABLE_PREPARING', null, 'TABLE_PREPARING', null, 'EXECUTOR_UNAVAILABLE']
  const { client, asked } = await setup((response) => {
    const code = codes.shift()
    response.writeHead(code === null ? 200 : 503).end(JSON.stringify(code === null ? { rows: [] } : { code }))
  })
  expect(await client.getOutputRows('r', 'o', 0, {})).toEqual({ rows: [] })
  expect(String(Buffer.concat(await collect(client.downloadOutput('r', 'o', 0, {}))))).toBe('{"rows":[]}')
  await expect(client.getOutputRows('r', 'o', 0, {})).rejects.toMatchObject({ code: 'EXECUTOR_UNAVAILABLE' })
  expect(asked).toHaveLength(6)
})

test.each(['', '.', '..'])(
  'the name "%s" is refused, because it would lead to another route',
  async (name) => {
    const { client, asked } = await setup()
    await expect(client.removeModelAlias('credit', name)).rejects.toMatchObject({ code: 'INVALID_PATH' })
    await expect(client.promoteModel(name)).rejects.toMatchObject({ code: 'INVALID_PATH' })
    expect(asked).toEqual([])
  },
)

test('a document is sent as YAML, with lists repeated and objects as JSON in the query', async () => {
  const { client, asked } = await setup(undefined, { session: true })
  const query = { name: undefined, to: ['a', 'b'], cache: false, parameters: { n: 1 } }
  await client.submitRun('dag: {}', query, { idempotencyKey: 'once' })
  expect(asked).toMatchObject([
    {
      url: '/ml/api/v1/runs?to=a&to=b&cache=false&parameters=%7B%22n%22%3A1%7D',
      headers: { 'content-type': 'application/yaml', 'idempotency-key': 'once', 'x-celeriac-console': '1' },
      body: 'dag: {}',
    },
  ])
  expect(asked[0].headers).not.toHaveProperty('authorization')
})

async function* inParts() {
  for (const part of ['a,b\n', '1,2\n']) yield Buffer.from(part)
}

test.each([
  ['a string', () => 'a,b\n1,2\n', undefined],
  ['a blob', () => new Blob(['a,b\n1,2\n']), undefined],
  ['an iterable', inParts, 8],
])('%s is uploaded whole, with its size and progress', async (_what, content, size) => {
  const { client, asked } = await setup()
  const progress = []
  await client.uploadDataset(content(), {}, { size, onProgress: (each) => progress.push(each) })
  await client.uploadDataset(content(), {}, { size })
  const upload = { headers: { 'content-length': '8' }, body: 'a,b\n1,2\n' }
  expect(asked).toMatchObject([upload, upload])
  expect(progress.at(-1)).toEqual({ sent: 8, total: 8 })
})

test('pages are fetched only when their items are needed', async () => {
  const { client, asked } = await setup((response, { url }) => {
    const isFirst = !url.includes('cursor')
    response.end(JSON.stringify({ items: isFirst ? [1, 2] : [3], next_cursor: isFirst ? 'next' : null }))
  })
  const runs = client.paginate(requests.listRuns({ limit: 2 }))
  await runs.next()
  expect(asked).toHaveLength(1)
  expect(await collect(runs)).toEqual([2, 3])
  expect(asked[1].url).toBe('/ml/api/v1/runs?limit=2&cursor=next')
})

test('paginate ends after a list that has no pages', async () => {
  const { client, asked } = await setup((response) => void response.end('{"items":[1]}'))
  const pools = client.paginate(requests.listPools())
  expect(await pools.next()).toEqual({ done: false, value: 1 })
  expect(await pools.next()).toEqual({ done: true, value: undefined })
  expect(asked).toHaveLength(1)
})

test.each([
  [502, '<html>', 'UNKNOWN'],
  [500, 'null', 'UNKNOWN'],
  [200, '<html>', 'UNEXPECTED_RESPONSE'],
])('the answer %d %s is an ApiError', async (status, body, code) => {
  const { client } = await setup((response) => void response.writeHead(status).end(body))
  const error = await client.me().catch((thrown) => thrown)
  expect(error).toBeInstanceOf(ApiError)
  expect(error).toMatchObject({ status, code, problems: [] })
})

test('a server that is unreachable or silent gives the status 0', async () => {
  const { client, close } = await setup(() => undefined, { timeoutMs: 20 })
  const failure = (why) => ({ status: 0, code: 'NETWORK', message: expect.stringContaining(why) })
  await expect(client.me()).rejects.toMatchObject(failure('(timed out)'))
  close()
  await expect(client.me({ timeoutMs: null })).rejects.toMatchObject(failure(`at ${client.server} (`))
})

test('a stream that falls silent fails', async () => {
  const { client } = await setup((response) => void openStream(response).write(':\n\n'), {
    idleTimeoutMs: 20,
  })
  await expect(collect(client.watchRun('id'))).rejects.toThrow('no heartbeat')
  await expect(collect(client.downloadModelVersion('m', 1))).rejects.toThrow('nothing arrives')
})

test('an aborted call rejects with the reason of its signal', async () => {
  const controller = new AbortController()
  const reason = new Error('enough')
  const { client, asked } = await setup(() => controller.abort(reason))
  await expect(client.me({ signal: controller.signal })).rejects.toBe(reason)
  await expect(client.waitForTask('id', { signal: controller.signal })).rejects.toBe(reason)
  expect(asked).toHaveLength(1)
})

test('events are parsed, unreadable ones are dropped, and leaving the loop closes the connection', async () => {
  let closed: Promise<unknown> = Promise.resolve()
  const { client } = await setup((response) => {
    closed = once(response, 'close')
    openStream(response).write('event: run\ndata: {\n\nid: 7\nevent: run\ndata: {"state":"running"}\n\n')
  })
  const events = client.watchRun('id')
  expect((await events.next()).value).toEqual({ event: 'run', id: '7', data: { state: 'running' } })
  await events.return(undefined)
  await closed
})

test('waiting for a task outlasts a server that restarts', async () => {
  const answers = [
    [503, {}],
    [200, { state: 'STARTED' }],
    [200, { state: 'FAILURE' }],
  ]
  const { client } = await setup((response) => {
    const [status, body] = answers.shift()
    response.writeHead(status).end(JSON.stringify(body))
  })
  expect(await client.waitForTask('id')).toEqual({ state: 'FAILURE' })
})

test('a key that no header can carry is named as the cause', async () => {
  const { client, asked } = await setup()
  await expect(client.runDag('d', {}, { idempotencyKey: '键' })).rejects.toMatchObject({
    code: 'INVALID_HEADER',
    message: 'the idempotency-key header cannot carry line breaks or non-Latin characters',
  })
  expect(asked).toEqual([])
})

test('an upload whose source fails reports that failure, not a network error', async () => {
  const { client } = await setup()
  const cause = new Error('the disk is gone')
  async function* source() {
    yield new Uint8Array(1)
    throw cause
  }
  await expect(client.uploadDataset(source(), {})).rejects.toMatchObject({ code: 'UNREADABLE_UPLOAD', cause })
})

test.each([301, 303, 307])(
  'a streamed upload that is redirected with %i says so, and is not followed',
  async (status) => {
    const { client, asked } = await setup(
      (response) => void response.writeHead(status, { location: '/moved' }).end(),
    )
    await expect(
      client.uploadDataset(new Blob(['a\n1\n']), {}, { onProgress: () => undefined }),
    ).rejects.toMatchObject({
      code: 'UPLOAD_REDIRECTED',
      message: expect.stringContaining('use the address that it redirects to'),
    })
    expect(asked).toHaveLength(1)
  },
)

test('a streamed upload does not keep the chunks that it has sent', async () => {
  // A process of its own can force a collection.
  const script = `
    import { createClient } from '${new URL('../dist/index.js', import.meta.url).href}'
    async function* chunks() {
      for (let count = 0; count < 16; count++) yield new Uint8Array(2 ** 20)
      gc()
      gc()
      console.log(process.memoryUsage().arrayBuffers / 2 ** 20)
    }
    await createClient({ server: process.argv[1] }).uploadDataset(chunks(), {})`
  const { url, asked } = await setup()
  const { stdout } = await promisify(execFile)(process.execPath, [
    '--expose-gc',
    '--input-type=module',
    '-e',
    script,
    url,
  ])
  expect(asked[0].body.length).toBe(16 * 2 ** 20)
  expect(Number.parseFloat(stdout)).toBeLessThan(8)
})
