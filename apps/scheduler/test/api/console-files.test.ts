import { createServer, type Server } from 'node:http'
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { ConsoleFiles, consolePages } from '../../src/api/console-files.ts'

let directory: string
let server: Server
let url: string
beforeAll(async () => {
  directory = await mkdtemp(join(tmpdir(), 'celeriac-console-'))
  await mkdir(join(directory, 'assets'))
  await writeFile(
    join(directory, 'index.html'),
    '<script src="./assets/a.js" nonce="CELERIAC_CSP_NONCE"></script>',
  )
  await writeFile(join(directory, 'assets', 'index-1a2b.js'), 'x'.repeat(5_000))
  await writeFile(join(directory, 'secret.txt'), 'not a file of the console')
  const files = new ConsoleFiles('/ml', directory)
  server = createServer((request, response) => {
    void files.answer(request, response).then((isAnswered) => isAnswered || response.writeHead(404).end())
  }).listen(0, '127.0.0.1')
  await new Promise((resolve) => server.once('listening', resolve))
  url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`
})
afterAll(async () => {
  server.close()
  await rm(directory, { recursive: true })
})

test('each page has a nonce of its own and a policy that lets in nothing else', async () => {
  const [one, other] = [await fetch(`${url}/`), await fetch(`${url}/runs/1?tab=log`)]
  const nonceOf = async (page: Response): Promise<string> => /nonce="([^"]+)"/.exec(await page.text())![1]!
  const nonce = await nonceOf(one)
  expect(await nonceOf(other)).not.toBe(nonce)
  const policy = one.headers.get('content-security-policy')!
  expect(policy).toContain(`'nonce-${nonce}'`)
  expect(policy).toContain("default-src 'none'")
  expect(policy).toContain("frame-ancestors 'none'")
  expect(one.headers.get('cache-control')).toBe('no-store')
})

test('a page at any depth refers to its files under the base path', async () => {
  expect(await (await fetch(`${url}/runs/1`)).text()).toContain('src="/ml/assets/a.js"')
})

test('what is named by its content is kept for a year, and sent compressed', async () => {
  const file = await fetch(`${url}/assets/index-1a2b.js`, { headers: { 'accept-encoding': 'br' } })
  expect(file.headers.get('cache-control')).toContain('immutable')
  expect(file.headers.get('content-encoding')).toBe('br')
  expect(Number(file.headers.get('content-length'))).toBeLessThan(1_000)
  expect(await file.text()).toHaveLength(5_000)
})

test.each([
  '/secret.txt',
  '/assets/../secret.txt',
  '/assets/%2e%2e/secret.txt',
  '/runsx',
  '/api/v1/runs',
  '/assets',
])('%s is none of its files', async (path) => {
  expect((await fetch(`${url}${path}`)).status).toBe(404)
})

test('a browser gets a page for an unknown address outside the API', async () => {
  const headers = { accept: 'text/html,application/xhtml+xml,application/xml;q=0.9,*/*;q=0.8' }
  const page = await fetch(`${url}/jobs/1`, { headers })
  expect([page.status, page.headers.get('content-type')]).toEqual([404, 'text/html; charset=utf-8'])
  for (const path of ['/api/v1/jobs', '/v2/jobs'])
    expect(await (await fetch(url + path, { headers })).text()).toBe('')
})

test('only reading is answered', async () => {
  for (const page of consolePages)
    expect((await fetch(`${url}/${page}`, { method: 'POST' })).status).toBe(404)
})

test('a console that was not built is no page', async () => {
  const files = new ConsoleFiles('', join(directory, 'missing'))
  const request = { method: 'GET', url: '/', headers: {} }
  expect(await files.answer(request as never, {} as never)).toBe(false)
})
