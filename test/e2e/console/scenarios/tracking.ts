import { createClient, type Client } from '@celeriac/client'
import { execFile } from 'node:child_process'
import { writeFile } from 'node:fs/promises'
import { delimiter, join } from 'node:path'
import { promisify } from 'node:util'
import { expect } from 'vitest'
import { inProcessCli } from '../../../support/in-process-cli.ts'
import type { Platform } from '../../../support/platform.ts'
import { root } from '../../../support/processes.ts'
import { openConsole, type Scene } from './scene.ts'

export const examples = join(root, 'examples', 'own-training')
const clientOf = ({ api }: Platform): Client => createClient({ server: api.url, token: api.token })

export async function checkInPython(platform: Platform, ...args: readonly string[]): Promise<string> {
  const python = process.env['CELERIAC_PYTHON'] ?? join(root, '.venv', 'bin', 'python')
  const env = {
    ...process.env,
    PYTHONPATH: [join(root, 'packages', 'operators', 'src'), examples].join(delimiter),
    CELERIAC_SERVER: platform.api.url,
    CELERIAC_API_TOKEN: platform.api.token,
  }
  const script = join(import.meta.dirname, '..', 'tracking_checks.py')
  return (await promisify(execFile)(python, [script, ...args], { env, cwd: platform.scratchDir })).stdout
}

export async function start(
  platform: Platform,
  name: string,
  content: string,
  ...flags: readonly string[]
): Promise<string> {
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

export async function succeed(platform: Platform, id: string): Promise<string> {
  const { state, operators } = await clientOf(platform).waitForRun(id)
  expect(state, JSON.stringify(operators.map(({ error }) => error))).toBe('succeeded')
  return id
}

/** Notes in the file's own document where the script ran, and what it could reach from there. */
const script = `<script>
  const attempt = (action) => Promise.resolve().then(action).then(() => 'allowed', () => 'denied')
  const actions = [() => top.localStorage.setItem('ran', 'yes'), () => document.cookie, () => fetch('/api/v1/runs')]
  Promise.all(actions.map(attempt)).then((all) => document.documentElement.setAttribute('data-ran', [origin, ...all]))
</script>`
const confined = 'null,denied,denied,denied'
export const files = {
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
    for step in range(params["points"]):
        ctx.metric("long", step / 2, step=step)
    for step, value in enumerate([1, 0.5, float("nan")]):
        ctx.metric("<img src=x>", value, step=step)
    ctx.link("<b>board</b>", "https://board.example/runs/1")
    assert not params.get("fails")
    return {}
`
/** A DAG whose step `draw` records the files, and a curve with this many points. */
export const drawing = (points: number, more: object = {}, fails = false): string => {
  const params = { code, params: { files, points, fails }, outputs: [{ name: 'report', type: 'Report' }] }
  const draw = { algo_name: 'python', params, ...more }
  const last = { algo_name: 'test_sleep', params: { seconds: 0 }, depends_on: ['draw'] }
  return JSON.stringify({ name: 'drawing', dag: { operator_details: { draw, last } } })
}

export async function confineFiles(scene: Scene, id: string): Promise<void> {
  const user = await openConsole(scene)
  const page = await user.goto(`/runs/${id}?operator=draw&view=overview`)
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
}

export async function confineFilesInNotebook(scene: Scene, id: string, points: number): Promise<void> {
  const { platform } = scene
  const user = await openConsole(scene)
  const body = await checkInPython(platform, 'notebook', id, String(points))
  const tab = await user.context.newPage()
  await tab.route('**/notebook', (route) => route.fulfill({ contentType: 'text/html; charset=utf-8', body }))
  await tab.goto(`${user.server}/notebook`)
  expect(await tab.frameLocator('iframe').locator('[data-ran]').getAttribute('data-ran')).toBe(confined)
  await tab.locator('img').evaluate((image: HTMLImageElement) => image.decode())
  expect(await tab.locator('polyline').count()).toBe(4)
  expect(await tab.evaluate(`localStorage.getItem('ran')`)).toBeNull()
  await tab.close()
}

export async function hideSensitiveFiles(scene: Scene, points: number): Promise<void> {
  const { platform } = scene
  const user = await openConsole(scene)
  const client = clientOf(platform)
  const failed = await start(
    platform,
    'failing.json',
    drawing(points, { sensitive: true, retries: 1, retry_delay: 0 }, true),
  )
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
}
