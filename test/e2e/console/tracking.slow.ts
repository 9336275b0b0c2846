/** Curves, files and checkpoints on real workers, as the console, a notebook and the command line show them. */
import { createClient, type Client } from '@celeriac/client'
import { readdir, readFile, rm } from 'node:fs/promises'
import { join } from 'node:path'
import type { Browser } from 'playwright-core'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { Console, startBrowser } from '../../support/browser.ts'
import { inProcessCli } from '../../support/in-process-cli.ts'
import { Platform } from '../../support/platform.ts'
import {
  checkInPython,
  confineFiles,
  confineFilesInNotebook,
  drawing,
  examples,
  files,
  hideSensitiveFiles,
  start,
  succeed,
} from './scenarios/tracking.ts'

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

const folderOf = (run: string): string => join(platform.dataDir, 'artifacts', 'runs', run)

test('the example resumes on another worker, and ends equal to an uninterrupted training', async () => {
  // The first worker stops after it has recorded an epoch, and before it has saved it.
  const hold = 'import os, signal; os.environ.get("HOLD_AT") == str(epoch) and signal.pause(); '
  const example = await readFile(join(examples, 'resumable_network.py'), 'utf8')
  const id = await start(platform, 'held.py', example.replace('np.savez(', `${hold}np.savez(`))
  const page = await user.goto(`/runs/${id}?operator=train&view=overview`)
  await page.getByRole('img', { name: /^loss: .* at iteration 12$/ }).waitFor()
  await platform.workers[0]!.stop('SIGKILL')
  await platform.startWorker(1)
  await succeed(platform, id)
  await page.getByRole('img', { name: /^loss: .* at iteration 29$/ }).waitFor()
  const log = (await client.getLogs(id, 'train')).lines.map(({ text }) => text).join('\n')
  expect(log).toMatch(/resuming from the checkpoint of attempt 1\nepoch 12 is done/)
  expect(await readdir(join(folderOf(id), 'train', 'checkpoints'))).toEqual([])
  await checkInPython(platform, 'resumed', id)
  expect((await inProcessCli(platform, 'experiments', '--json')).stdout).toMatch(/loss": ?0\.\d/)
  expect(await user.findings()).toEqual([])
})

describe('a step with files', () => {
  const points = 60_000
  let id: string
  beforeAll(async () => {
    id = await succeed(platform, await start(platform, 'drawing.json', drawing(points, { cache: true })))
  })

  test("its HTML and SVG never run in the console's origin, even at their own URLs", () =>
    confineFiles({ platform, browser }, id))

  test("a notebook shows them, and no script runs in the notebook's origin", () =>
    confineFilesInNotebook({ platform, browser }, id, points))

  test('the command line lists them, prints a whole curve and downloads a file', async () => {
    const cli = async (verb: string, ...args: string[]) =>
      (await inProcessCli(platform, 'tracking', verb, id, 'draw', ...args)).stdout
    expect(await cli('show')).toMatch(/long +29999.5 +60000[^]*shape\.svg[^]*board\.example/)
    const rows = Array.from({ length: points }, (_, step) => `${step},${step / 2}`)
    expect((await cli('curve', 'long')).trim()).toBe(`step,value\n${rows.join('\n')}`)
    await cli('download', 'shape.svg', '-o', join(platform.scratchDir, 'shape'))
    expect(await readFile(join(platform.scratchDir, 'shape'), 'utf8')).toBe(files['shape.svg'])
  })

  test('a failed attempt keeps them, and only admins see those of a sensitive operator', () =>
    hideSensitiveFiles({ platform, browser }, points))

  test('a cache hit and a partial run have them after the first run is gone, and can be compared', async () => {
    const expected = await client.getTracking(id, 'draw')
    const hit = await succeed(
      platform,
      await start(platform, 'drawing.json', drawing(points, { cache: true })),
    )
    const taken = await succeed(
      platform,
      await start(
        platform,
        'drawing.json',
        drawing(points, { cache: true }),
        '--from',
        'last',
        '--reuse',
        id,
      ),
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

test('Compare draws the curves of items, a few at a time', async () => {
  const code = 'def run(inputs, params, ctx):\n    for step in (0, 1): ctx.metric("loss", params["n"], step)'
  const run = async (items: number[]) => {
    const fit = {
      algo_name: 'python',
      for_each: items,
      params: { code, params: { n: '${{ item }}' }, outputs: [] },
    }
    const document = JSON.stringify({ name: 'items', dag: { operator_details: { fit } } })
    return succeed(platform, await start(platform, 'items.json', document))
  }
  const page = await user.goto(`/compare?runs=${await run([7])}.${await run([1, 2, 3, 4, 5])}`)
  await page.getByRole('img', { name: /^fit\.0 · loss: A .*: 7 at .*, B .*: 1 at / }).waitFor()
  await page.getByRole('button', { name: 'Show more items' }).click()
  await page.getByRole('img', { name: /^fit\.4 · loss: B .*: 5 at / }).waitFor()
  expect(await user.findings()).toEqual([])
})
