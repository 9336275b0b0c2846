import { mkdir, readFile, writeFile } from 'node:fs/promises'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { builtinAlgorithmsDir } from '@celeriac/runtime'
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest'
import { finalStates } from '../../support/api-client.ts'
import { Console, startBrowser } from '../../support/browser.ts'
import { registerDag } from '../../support/editor.ts'
import { inProcessCli } from '../../support/in-process-cli.ts'
import { Platform } from '../../support/platform.ts'

/** Every spelling of the password starts with this, however the rest is escaped. */
const mark = 'Zq7hunter'
const password = `${mark}@:/#%'"\\ä x`

const careless = `
import json, os, sys
from celeriac.connections import find_connection

def run(ctx):
    api = find_connection(ctx, "connection", ["http"])
    print("given:", sorted(ctx.connections), [name for name in os.environ if "CELERIAC_CONNECTION" in name])
    print(api.password, api.url, repr(api.password), api.password.encode(), json.dumps(api.password), api.headers)
    os.write(2, f"{api.password}\\n".encode())
    ctx.progress(1, 1, f"connecting with {api.password}")
    if ctx.operator_id == "warns":
        ctx.warn("careless", f"used {api.password}")
        return
    try:
        raise KeyError(api.password)
    except KeyError as cause:
        error = RuntimeError(f"cannot log in with {api.password}")
        error.details = {"tried": [api.password]}
        raise error from cause
`

const authorization = `Basic ${Buffer.from(`ann:${password}`).toString('base64')}`
const server = createServer(({ headers }, answer) =>
  answer.writeHead(headers.authorization === authorization ? 200 : 401).end(),
)
const asForm = { 'Content-Type': 'application/x-www-form-urlencoded' }
let platform: Platform

beforeAll(async () => {
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve))
  const host = `127.0.0.1:${(server.address() as AddressInfo).port}`
  platform = await Platform.create('embedded')
  const algorithms = join(platform.scratchDir, 'algorithms')
  const model = JSON.parse(await readFile(join(builtinAlgorithmsDir(), 'algo_local_test_fail.json'), 'utf8'))
  const connection = {
    ...model.params.properties.message,
    title: 'Connection',
    default: 'api',
    'x-connection': true,
  }
  const params = { ...model.params, properties: { connection } }
  await mkdir(algorithms)
  await writeFile(join(algorithms, 'algo_careless.py'), careless)
  await writeFile(
    join(algorithms, 'algo_careless.json'),
    JSON.stringify({ ...model, algo_name: 'algo_careless', plain_name: undefined, outputs: [], params }),
  )
  Object.assign(platform.env, {
    CELERIAC_ALGORITHMS_DIR: algorithms,
    CELERIAC_LOG_LEVEL: 'debug',
    CELERIAC_CONNECTION_API: JSON.stringify({
      url: `http://${host}`,
      user: 'ann',
      password,
      headers: asForm,
    }),
    CELERIAC_CONNECTION_TOKEN: `${mark}-key`,
    CELERIAC_CONNECTION_STALE: `http://ann:${mark}-old@${host}`,
  })
  await platform.start({ concurrency: 1 })
})
afterAll(async () => {
  server.close()
  await platform?.destroy()
})

const documentOf = (connection: string, more = {}): string => {
  const step = { algo_name: 'algo_careless', params: { connection }, retries: 0 }
  return JSON.stringify({
    ...more,
    dag: { operator_rels: {}, operator_details: { warns: step, fails: step } },
  })
}
const byParameter = (name: string): string =>
  documentOf('${{ parameters.source }}', { parameters: { source: { type: 'string', default: name } } })
const textOf = async (path: string): Promise<string> => {
  const answer = await platform.api.request('GET', `/api/v1/${path}`)
  expect(answer.status, path).toBe(200)
  return answer.text()
}

test('connections are listed, and a check tries each of them', async () => {
  await expect
    .poll(async () => (await inProcessCli(platform, 'connections', 'list')).stdout)
    .toMatch(/api +http +worker-/)
  const all = await inProcessCli(platform, 'connections', 'check', '--timeout', '60')
  expect(all.stdout).toMatch(/^ok +api on worker-\S+: HTTP 200\nfailed +stale on worker-\S+: HTTP 401: /)
  expect(all.stdout).toMatch(/^ok +token on worker-\S+: is set/m)
  expect(all.code).toBe(1)
  const one = await inProcessCli(platform, 'connections', 'check', 'api', '--timeout', '60', '--json')
  expect([one.code, JSON.parse(one.stdout)]).toMatchObject([
    0,
    { items: [{ name: 'api', kind: 'http', ok: true }] },
  ])
  const misspelt = await inProcessCli(platform, 'connections', 'check', 'stael')
  expect(misspelt).toMatchObject({ code: 3, stderr: expect.stringContaining('did you mean stale?') })
})

test('an operator gets only the connection that it names, and cannot leak its password', async () => {
  const { id } = await platform.api.submit(byParameter('API'))
  const run = await platform.api.waitFor(id, finalStates)
  expect(run.operators).toMatchObject([
    { state: 'succeeded', warnings: [{ message: 'used ***' }] },
    { state: 'failed', error: { code: 'TASK_FAILED', message: 'cannot log in with ***' } },
  ])
  const log = await textOf(`runs/${id}/operators/fails/logs`)
  expect(log).toContain("given: ['api'] []")
  const paths = [
    `runs/${id}`,
    `runs/${id}/explain`,
    `runs/${id}/operators/warns/logs`,
    'workers',
    'connections',
  ]
  const printed = [...platform.workers, platform.schedulers[0]!.process].map(({ output }) => output)
  const everything = [log, ...printed, ...(await Promise.all(paths.map(textOf)))].join('\n')
  expect(everything).toContain('KeyError')
  expect(everything).not.toMatch(/CELERIAC_CONNECTION\w* is not a setting/)
  for (const secret of [mark, authorization.slice(6)]) expect(everything).not.toContain(secret)
})

test('a Python operator gets the connections that it names, and their secrets are masked', async () => {
  const code = `import requests
def run(inputs, params, ctx):
    api, key = ctx.connection(params["server"]), ctx.connection("token")
    print(api, key.value)
    ctx.value("seen", [requests.get(api.address, headers=api.headers).status_code, key.value])
    if params["skips"]: ctx.skip("a holiday")`
  const server = { type: 'string', 'x-connection': true, enum: ['api', 'stale'] }
  const operatorOf = (connections: string[], skips = false) => ({
    algo_name: 'python',
    retries: 0,
    params: {
      code,
      connections,
      outputs: [],
      schema: { properties: { server, skips: {} } },
      params: { server: '${{ parameters.server }}', skips },
    },
  })
  const details = {
    named: operatorOf(['token']),
    skips: operatorOf(['token'], true),
    unnamed: operatorOf([]),
  }
  const document = { parameters: { server: 'api' }, dag: { operator_details: details } }
  const { id } = await platform.api.submit(JSON.stringify(document))
  expect((await platform.api.waitFor(id, finalStates)).operators).toMatchObject([
    { state: 'succeeded' },
    { state: 'skipped' },
    { state: 'failed', error: { message: expect.stringContaining('does not name the connection "token"') } },
  ])
  expect(JSON.parse(await textOf(`runs/${id}/operators/named`)).values).toEqual({ seen: [200, '***'] })
  expect(await textOf(`runs/${id}/operators/named/logs`)).toContain("Connection(name='api', kind='http') ***")
})

test('a value that would break a form is not sent if only the connection names the form', async () => {
  const post = (headers = {}) => ({
    http: { connection: 'api', method: 'POST', headers, body: 'team=${{ parameters.team }}' },
    retries: 0,
  })
  const details = { bare: post(), typed: post(asForm) }
  const document = { parameters: { team: 'R&D' }, dag: { operator_details: details } }
  const { id } = await platform.api.submit(JSON.stringify(document))
  expect((await platform.api.waitFor(id, finalStates)).operators).toMatchObject([
    { state: 'failed', error: { message: expect.stringContaining("a reference holds '&'") } },
    { state: 'succeeded' },
  ])
})

test('standalone prints no sign-in link into a pipe', async () => {
  const { process } = platform.schedulers[0]!
  await expect.poll(() => process.stdout).toContain('celeriac console')
  expect(process.output).not.toContain('#link=')
})

test('a misspelt name is reported when the run is submitted, and explains why it waits', async () => {
  const warning = { code: 'unknown_connection', suggestion: 'stale', operator_id: 'warns' }
  const verdict = await platform.api.json(
    'POST',
    '/api/v1/dags/validate',
    documentOf('stael'),
    'application/yaml',
  )
  expect(verdict).toMatchObject({ valid: true, problems: [warning] })
  expect(await platform.api.submit(documentOf('stael'))).toMatchObject({ warnings: [warning] })
  const { id } = await platform.api.submit(byParameter('stael'))
  await expect
    .poll(async () => (await inProcessCli(platform, 'explain', id)).stdout.replaceAll(/\s+/g, ' '))
    .toContain('no worker has the connection stael (did you mean stale?); set CELERIAC_CONNECTION_STAEL')
})

test('a URL in place of a name is refused without being repeated', async () => {
  const refusal = await platform.api.submit(documentOf(`mysql://u:${mark}@db/shop`)).catch(String)
  expect(refusal).toContain('must be the name of a connection')
  expect(refusal).not.toContain(mark)
})

test('the console shows the connections of each worker, and suggests them in the editor', async () => {
  const browser = await startBrowser()
  onTestFinished(() => browser.close())
  const { id } = await registerDag(platform.api, 'suggested', documentOf('api'))
  const console = await Console.open(browser, { server: platform.api.url, token: platform.api.token })
  const page = await console.goto('/connections')
  await page.getByRole('row').filter({ hasText: 'stale' }).getByRole('link').first().click()
  await page.getByText('api (http), stale (http)').waitFor()
  await console.goto(`/dags/${id}`)
  await page.locator('.react-flow__node').first().click()
  await page.locator('datalist option[value=stale]').waitFor({ state: 'attached' })
  expect(await page.getByRole('combobox', { name: 'Connection' }).inputValue()).toBe('api')
  const step = { algo_name: 'python', params: { code: 'x', connections: ['token'] } }
  const python = await registerDag(
    platform.api,
    'python',
    JSON.stringify({ dag: { operator_details: { step } } }),
  )
  await console.goto(`/dags/${python.id}`)
  await page.locator('.react-flow__node').first().click()
  expect(await page.getByRole('textbox', { name: 'Connections' }).inputValue()).toContain('token')
})
