// `npm run docs:pictures`: makes the pictures of the console in docs/images, from the running product with real data.
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { setTimeout as sleep } from 'node:timers/promises'
import { gunzipSync } from 'node:zlib'
import { chromium } from 'playwright-core'
import { followTutorial } from '../test/support/tutorial/follow-tutorial.ts'
import { ensureChromium } from './requirements.mjs'
import { build, ensurePackages, root } from './install.mjs'
import { ensurePython } from './python-env.mjs'

ensurePackages()
build()
const python = await ensurePython({ log: console.error })
const directory = mkdtempSync(join(tmpdir(), 'celeriac-pictures-'))
const command = join(root, 'apps', 'cli', 'bin', 'celeriac.mjs')
const env = { ...process.env, ...python.env, CELERIAC_PYTHON: python.python, CELERIAC_DATA_DIR: directory }
const tasks = join(root, 'scripts', 'pictures', 'tasks.mjs')
const flags = ['--http-port', '0', '--import', tasks, '--json']
const platform = spawn(process.execPath, [command, 'standalone', ...flags], {
  env,
  stdio: ['ignore', 'pipe', 'inherit'],
})
try {
  const [line] = await once(createInterface({ input: platform.stdout }), 'line')
  const { url, token_file: tokenFile } = JSON.parse(line)
  await takePictures(url, readFileSync(tokenFile, 'utf8').trim())
} finally {
  platform.kill('SIGTERM')
  await once(platform, 'exit')
  rmSync(directory, { recursive: true, force: true })
}

/** @param {string} server @param {string} token */
async function takePictures(server, token) {
  const browser = await chromium.launch({ executablePath: ensureChromium(), args: ['--disable-gpu'] })
  try {
    const page = await browser.newPage({ viewport: { width: 1_440, height: 900 } })
    page.setDefaultTimeout(120_000)
    await followTutorial(page, {
      server,
      token,
      folder: join(directory, 'tutorial'),
      async look(name) {
        if (name !== undefined) await savePicture(page, name)
      },
    })
    const run = await addExamples(server, token)
    // Each address, with a text that appears once the page has loaded.
    const pictures = {
      home: ['/', 'exchange rates'],
      editor: [`/dags/credit-default?run=${run}&operator=by_delay&panel=output`, /^risk$/],
      grid: ['/dags/nightly-limits/runs', 'nightly-limits'],
      tasks: ['/tasks', 'payment provider'],
      run: [`/runs/${run}?operator=evaluate&view=outputs`, 'Confusion matrix'],
    }
    for (const [name, [path, text]] of Object.entries(pictures)) {
      await page.goto(server + path)
      await page.getByText(text).filter({ visible: true }).first().waitFor()
      if (name === 'grid') await page.locator('[role=gridcell] [data-state=failed]').last().click()
      await savePicture(page, name)
    }
  } finally {
    await browser.close()
  }
}

/**
 * Fills the platform with runs and calls, and returns the id of the run that trains a model.
 * @param {string} server @param {string} token @returns {Promise<string>}
 */
async function addExamples(server, token) {
  const call = async (method, path, body, type = 'application/json') => {
    const headers = { authorization: `Bearer ${token}`, 'content-type': type }
    const answer = await fetch(server + path, { method, headers, ...(body === undefined ? {} : { body }) })
    if (!answer.ok) throw new Error(`${method} ${path}: ${await answer.text()}`)
    return answer.json()
  }
  const data = gunzipSync(readFileSync(join(root, 'test', 'data', 'UCI_Credit_Card.csv.gz')))
  const rename = 'rename=default.payment.next.month:next_month'
  await call('POST', `/api/v1/datasets?id=40&name=clients&${rename}`, data, 'text/csv')
  const document = readFileSync(join(root, 'scripts', 'pictures', 'credit.yaml'), 'utf8')
  const run = await call('POST', '/api/v1/runs', document, 'application/yaml')
  const nightly = readFileSync(join(root, 'scripts', 'pictures', 'nightly.yaml'), 'utf8')
  await call('POST', '/api/v1/dags', nightly, 'application/yaml')
  await call('POST', '/api/v1/dags/nightly-limits/backfill', '{"from": "2026-10-01", "to": "2026-10-30"}')
  for (let order = 1_041; order < 1_065; order++) {
    const name = order % 3 === 0 ? 'mail.send_receipt' : 'billing.charge'
    await call('POST', '/api/v1/task-calls', JSON.stringify({ name, kwargs: { order } }))
  }
  await call('PATCH', '/api/v1/pools/reports', '{"max_running": 0}')
  while ((await call('GET', '/api/v1/runs?state=queued&state=running')).items.length > 0) await sleep(500)
  return run.id
}

/** @param {import('playwright-core').Page} page @param {string} name */
async function savePicture(page, name) {
  await page.mouse.move(0, 0)
  await page.getByText('Loading …').first().waitFor({ state: 'hidden' })
  await page.waitForTimeout(3_000) // Charts and graphs are drawn after the last answer.
  writeFileSync(join(root, 'docs', 'images', `console-${name}.png`), await page.screenshot())
  console.log(`docs/images/console-${name}.png`)
}
