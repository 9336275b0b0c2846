/** Curves, files and checkpoints on real workers, as the console, a notebook and the command line show them. */
import { createClient, type Client } from '@celeriac/client'
import { execFile } from 'node:child_process'
import { readdir, readFile, rm, writeFile } from 'node:fs/promises'
import { delimiter, join } from 'node:path'
import { promisify } from 'node:util'
import type { Browser } from 'playwright-core'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { Console, startBrowser } from '../../support/browser.ts'
import { inProcessCli } from '../../support/in-process-cli.ts'
import { Platform } from '../../support/platform.ts'
import { root } from '../../support/processes.ts'

const examples = join(root, 'examples', 'own-training')
let platform: Platform
let browser: Browser
let user: Console
let client: Client

beforeAll(async () => {
  platform = await Platform.create('distributed')
  await platform.startScheduler()
  await platform.startWorker(1, [], { HOLD_AT: '12' })
  const access = { server: platform.api.url, token: platform.api.token }
  browser = await startBrowser()
  user = await Console.open(browser, access)
  client = createClient(access)
})
afterAll(async () => {
  await browser?.close()
  await platform?.destroy()
})

async function checkInPython(...args: readonly string[]): Promise<string> {
  const python = process.env['CELERIAC_PYTHON'] ?? join(root, '.venv', 'bin', 'python')
  const env = {
    ...process.env,
    PYTHONPATH: [join(root, 'packages', 'operators', 'src'), examples].join(delimiter),
    CELERIAC_SERVER: platform.api.url,
    CELERIAC_API_TOKEN: platform.api.token,
  }
  const script = join(import.meta.dirname, 'tracking_checks.py')
  return (await promisify(execFile)(python, [script, ...args], { env, cwd: platform.scratchDir })).stdout
}

async function start(name: string, content: string, ...flags: readonly string[]): Promise<string> {
  await writeFile(join(platform.scratchDir, name), content)
  const { code, stdout, stderr } = await inProcessCli(
    platform,
    'run',
    join(platform.scratchDir, name),
    '--json',
    ...flags,
  )
  expect(code, stdout + stderr).toBe(0)
  return JSON.parse(stdout).id
}

async function succeed(id: string): Promise<string> {
  const { state, operators } = await client.waitForRun(id)
  expect(state, JSON.stringify(operators.map(({ error }) => error))).toBe('succeeded')
  return id
}

const folderOf = (run: string): string => join(platform.dataDir, 'artifacts', 'runs', run)

test('the example resumes on another worker, and ends equal to an uninterrupted training', async () => {
  // The first worker stops after it has recorded an epoch, and before it has saved it.
  const hold = 'import os, signal; os.environ.get("HOLD_AT") == str(epoch) and signal.pause(); '
  const example = await readFile(join(examples, 'resumable_network.py'), 'utf8')
  const id = await start('held.py', example.replace('np.savez(', `${hold}np.savez(`))
  const page = await user.goto(`/runs/${id}?operator=train`)
  await page.getByRole('img', { name: /^loss: .* at iteration 12$/ }).waitFor()
  await platform.workers[0]!.stop('SIGKILL')
  await platform.startWorker(1)
  await succeed(id)
  await page.getByRole('img', { name: /^loss: .* at iteration 29$/ }).waitFor()
  const log = (await client.getLogs(id, 'train')).lines.map(({ text }) => text).join('\n')
  expect(log).toMatch(/resuming from the checkpoint of attempt 1\nepoch 12 is done/)
  expect(await readdir(join(folderOf(id), 'train', 'checkpoints'))).toEqual([])
  await checkInPython('resumed', id)
  expect((await inProcessCli(platform, 'experiments', '--json')).stdout).toMatch(/loss": ?0\.\d/)
  expect(await user.findings()).toEqual([])
})

/** Notes in the file's own document where the script ran, and what it could reach from there. */
const script = `<script>
  const attempt = (action) => Promise.resolve().then(action).then(() => 'allowed', () => 'denied')
  const actions = [() => top.localStorage.setItem('ran', 'yes'), () => document.cookie, () => fetch('/api/v1/runs')]
  Promise.all(actions.map(attempt)).then((all) => document.documentElement.setAttribute('data-ran', [origin, ...all]))
</script>`
const confined = 'null,denied,denied,denied'
const files = {
  'page "一".html': `<p>report</p>${script}`,
  'shape.svg': `<svg xmlns="http://www.w3.org/2000/svg" width="40" height="40"><circle r="30"/>${script}</svg>`,
  'code.js': 'localStorage.setItem("ran", "yes")',
}
const code = `
from pathlib import Path
def run(inputs, params, ctx):
    for name, text in params["files"].items():
        Path(name).write_text(text)
        ctx.file(name)
    for step in range(60_000):
        ctx.metric("long", step / 2, step=step)
    for step, value in enumerate([1, 0.5, float("nan")]):
        ctx.metric("<img src=x>", value, step=step)
    ctx.link("<b>board</b>", "https://board.example/runs/1")
    assert not params.get("fails")
    return {}
`
const drawing = (more: object = {}, fails = false): string => {
  const params = { code, params: { files, fails }, outputs: [{ name: 'report', type: 'Report' }] }
  const draw = { algo_name: 'python', params, ...more }
  const last = { algo_name: 'test_sleep', params: { seconds: 0 }, depends_on: ['draw'] }
  return JSON.stringify({ name: 'drawing', dag: { operator_details: { draw, last } } })
}

describe('a step with files', () => {
  let id: string
  beforeAll(async () => {
    id = await succeed(await start('drawing.json', drawing({ cache: true })))
  })

  test("its HTML and SVG never run in the console's origin, even at their own URLs", async () => {
    const page = await user.goto(`/runs/${id}?operator=draw`)
    await page.getByRole('img', { name: 'shape.svg' }).evaluate((image: HTMLImageElement) => image.decode())
    await page.getByRole('img', { name: '<img src=x>: NaN at iteration 2' }).waitFor()
    const hrefOf = (name: string) => page.getByRole('link', { name }).getAttribute('href')
    expect(await hrefOf('<b>board</b>')).toBe('https://board.example/runs/1')
    expect(await user.findings()).toEqual([])
    const tab = await user.context.newPage()
    for (const name of ['page "一".html', 'shape.svg']) {
      await tab.goto(user.server + (await hrefOf(name)))
      expect(await tab.locator('[data-ran]').getAttribute('data-ran')).toBe(confined)
    }
    await tab.goto(`${user.server}/runs`)
    await expect(tab.addScriptTag({ url: (await hrefOf('code.js'))! })).rejects.toThrow(/Failed to load/)
    expect(await page.evaluate(`localStorage.getItem('ran')`)).toBeNull()
    await tab.close()
  })

  test("a notebook shows them, and no script runs in the notebook's origin", async () => {
    const body = await checkInPython('notebook', id)
    const tab = await user.context.newPage()
    await tab.route('**/notebook', (route) =>
      route.fulfill({ contentType: 'text/html; charset=utf-8', body }),
    )
    await tab.goto(`${user.server}/notebook`)
    expect(await tab.frameLocator('iframe').locator('[data-ran]').getAttribute('data-ran')).toBe(confined)
    await tab.locator('img').evaluate((image: HTMLImageElement) => image.decode())
    expect(await tab.locator('polyline').count()).toBe(4)
    expect(await tab.evaluate(`localStorage.getItem('ran')`)).toBeNull()
    await tab.close()
  })

  test('the command line lists them, prints a whole curve and downloads a file', async () => {
    const cli = async (verb: string, ...args: string[]) =>
      (await inProcessCli(platform, 'tracking', verb, id, 'draw', ...args)).stdout
    expect(await cli('show')).toMatch(/long +29999.5 +60000[^]*shape\.svg[^]*board\.example/)
    const rows = Array.from({ length: 60_000 }, (_, step) => `${step},${step / 2}`)
    expect((await cli('curve', 'long')).trim()).toBe(`step,value\n${rows.join('\n')}`)
    await cli('download', 'shape.svg', '-o', join(platform.scratchDir, 'shape'))
    expect(await readFile(join(platform.scratchDir, 'shape'), 'utf8')).toBe(files['shape.svg'])
  })

  test('a failed attempt keeps them, and only admins see those of a sensitive operator', async () => {
    const failed = await start('failing.json', drawing({ sensitive: true, retries: 1, retry_delay: 0 }, true))
    expect((await client.waitForRun(failed)).state).toBe('failed')
    const page = await user.goto(`/runs/${failed}?operator=draw`)
    await page.getByRole('button', { name: /Attempt to show/ }).click()
    await page.getByRole('option', { name: 'Attempt 1' }).click()
    await page.locator('img[src*="attempt=1"]').evaluate((image: HTMLImageElement) => image.decode())
    const { secret: token } = await client.createToken({ name: 'editor', role: 'editor' })
    for (const path of ['', '?attempt=1', '/curve?name=long', '/file?name=shape.svg']) {
      const url = `${client.server}/api/v1/runs/${failed}/operators/draw/tracking${path}`
      expect((await fetch(url, { headers: { authorization: `Bearer ${token}` } })).status).toBe(403)
    }
  })

  test('a cache hit and a partial run have them after the first run is gone, and can be compared', async () => {
    const expected = await client.getTracking(id, 'draw')
    const hit = await succeed(await start('drawing.json', drawing({ cache: true })))
    const taken = await succeed(
      await start('drawing.json', drawing({ cache: true }), '--from', 'last', '--reuse', id),
    )
    await rm(folderOf(id), { recursive: true })
    for (const [kind, run] of Object.entries({ hit, taken })) {
      expect((await client.getOperator(run, 'draw')).reuse?.kind).toBe(kind)
      expect(await client.getTracking(run, 'draw')).toEqual(expected)
      const path = `/api/v1/runs/${run}/operators/draw/tracking/file?name=code.js`
      expect(await (await platform.api.request('GET', path)).text()).toBe(files['code.js'])
    }
    const page = await user.goto(`/compare?runs=${hit}.${taken}`)
    await page.getByRole('img', { name: /^draw · long: A .* 59999, B .* 59999$/ }).waitFor()
    expect(await user.findings()).toEqual([])
  })
})
