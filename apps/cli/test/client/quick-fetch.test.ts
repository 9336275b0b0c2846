import { once } from 'node:events'
import { createServer, type RequestListener } from 'node:http'
import type { AddressInfo } from 'node:net'
import { gzipSync } from 'node:zlib'
import { createClient } from '@celeriac/client'
import { expect, onTestFinished, test } from 'vitest'
import { getWithHttp } from '../../src/client/quick-fetch.ts'

const page = { items: [], next_cursor: 'é' }
const answer: RequestListener = (_, response) => response.end(JSON.stringify(page))

async function serve(listener: RequestListener): Promise<string> {
  const server = createServer(listener).listen(0, '127.0.0.1')
  await once(server, 'listening')
  onTestFinished(() => server.close().closeAllConnections())
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`
}

test.for<[string, RequestListener]>([
  ['an answer', answer],
  [
    'a compressed answer',
    (_, response) => response.setHeader('content-encoding', 'gzip').end(gzipSync(JSON.stringify(page))),
  ],
  [
    'a redirect',
    (request, response) =>
      request.url === '/moved'
        ? answer(request, response)
        : response.writeHead(302, { location: '/moved' }).end(),
  ],
  ['a refusal', (_, response) => response.writeHead(401).end('{"code":"AUTH_TOKEN","detail":"no"}')],
  ['a closed connection', (request) => request.socket.destroy()],
  [
    'half an answer',
    (request, response) =>
      response.writeHead(200, { 'content-length': 99 }).write('{', () => request.socket.destroy()),
  ],
])('%s reaches a command as it does through fetch', async ([, listener]) => {
  const server = await serve(listener)
  const list = (send: typeof getWithHttp) =>
    createClient({ server, fetch: send })
      .listRuns({})
      .catch((error: Error) => error.message)
  expect(await list(getWithHttp)).toEqual(await list(fetch))
})

test('a server that never answers is reported as timed out', async () => {
  const client = createClient({ server: await serve(() => {}), fetch: getWithHttp, timeoutMs: 20 })
  await expect(client.listRuns({})).rejects.toThrow('(timed out)')
})
