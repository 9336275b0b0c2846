import type { RequestListener } from 'node:http'
import { startHttpServer } from '@celeriac/runtime'
import { expect, onTestFinished, test } from 'vitest'
import { z } from 'zod'
import { platformHttp, type PlatformHttpOptions } from '../../src/dc/platform-http.ts'

async function ask(listener: RequestListener, options: Partial<PlatformHttpOptions> = {}): Promise<string> {
  const server = await startHttpServer(listener, { host: '127.0.0.1', port: 0, graceMs: 0 })
  onTestFinished(() => server.stop())
  const http = platformHttp({
    name: 'Livy',
    url: `http://etl:p%40ss@127.0.0.1:${server.port}/gateway/`,
    ...options,
  })
  return (await http.call('GET', '/version')).json(z.string())
}

test('the path of the address is kept, and a token or else its password is sent', async () => {
  const echo: RequestListener = ({ url, headers }, response) =>
    void response.end(`"${url} ${headers.authorization}"`)
  expect(await ask(echo)).toBe(`/gateway/version Basic ${btoa('etl:p@ss')}`)
  expect(await ask(echo, { token: 't' })).toBe('/gateway/version Bearer t')
})

test.each([
  [503, 'EXECUTOR_UNAVAILABLE', 'cannot be reached'],
  [401, 'CONFIG_INVALID', 'denies access'],
  [302, 'EXECUTOR_PROTOCOL', 'refused GET /version'],
  [200, 'EXECUTOR_PROTOCOL', 'gave an unexpected answer'],
])('a page with the status %i is %s, told without the password', async (status, code, words) => {
  await expect(
    ask((_, response) => void response.writeHead(status, { location: '/' }).end('<html>')),
  ).rejects.toMatchObject({
    code,
    message: expect.stringMatching(`^Livy at http://127.0.0.1:\\d+/gateway ${words}`),
  })
})

test.each([
  [['Negotiate'], /asks for Kerberos.*such as Apache Knox$/],
  [['Negotiate', 'Basic realm="livy"'], /asks for Kerberos.*so check those$/],
  [['Basic realm="Negotiate"'], /denies access/],
])('the challenge %s is explained', async (challenges, message) => {
  await expect(
    ask((_, response) => void response.writeHead(401, { 'www-authenticate': challenges }).end()),
  ).rejects.toMatchObject({ code: 'CONFIG_INVALID', message: expect.stringMatching(message) })
})

test('an answer that never ends is given up', async () => {
  await expect(ask((_, response) => void response.write('"'), { timeoutMs: 50 })).rejects.toThrow(
    'no answer within',
  )
})
