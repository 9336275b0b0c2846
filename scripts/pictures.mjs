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

async function takePictures(server, token) {
  const call = async (method, path, body, type = 'application/json') => {
    const headers = { authorization: `Bearer ${token}`, 'content-type': type }
    const answer = await fetch(server + path, { method, headers, ...(body === undefined ? {} : { body }) })
    if (!answer.ok) throw new Error(`${method} ${path}: ${await answer.text()}`)
    return answer.json()
  }
  const data = gunzipSync(readFileSync(join(root, 'test', 'data', 'UCI_Credit_Card.csv.gz')))
  const rename = 'rename=default.payment.next.month:next_month'
  await call('POST', `/api/v1/datasets?id=40&name=credit&${rename}`, data, 'text/csv')
  const document = readFileSync(join(root, 'test', 'data', 'credit-default.yaml'), 'utf8')
  const run = await call('POST', '/api/v1/runs?name=credit-default', document, 'application/yaml')
  const training = {
    algorithm: 'algo_local_model_gbdt',
    dataset: 40,
    target: 'next_month',
    split: 0.2,
    deploy: { name: 'credit' },
  }
  await call('POST', '/api/v1/train', JSON.stringify(training))
  const nightly = readFileSync(join(root, 'scripts', 'pictures', 'nightly.yaml'), 'utf8')
  await call('POST', '/api/v1/dags', nightly, 'application/yaml')
  await call('POST', '/api/v1/dags/nightly-limits/backfill', '{"from": "2026-10-01", "to": "2026-10-30"}')
  for (let order = 1_041; order < 1_065; order++) {
    const name = order % 3 === 0 ? 'mail.send_receipt' : 'billing.charge'
    await call('POST', '/api/v1/task-calls', JSON.stringify({ name, kwargs: { order } }))
  }
  await call('PATCH', '/api/v1/pools/reports', '{"max_running": 0}')
  while ((await call('GET', '/api/v1/runs?state=queued&state=running')).items.length > 0) await sleep(500)
  const browser = await chromium.launch({ executablePath: ensureChromium(), args: ['--disable-gpu'] })
  try {
    const context = await browser.newContext({
      viewport: { width: 1_280, height: 760 },
      deviceScaleFactor: 1,
    })
    const page = await context.newPage()
    const { link } = await call('POST', '/api/v1/auth/session/links')
    await page.goto(`${server}/#link=${link}`)
    await page.locator('main').waitFor()
    const pictures = {
      home: ['/'],
      editor: [`/dags/credit-default?run=${run.id}`, 'gbdt'],
      grid: ['/dags/nightly-limits/runs'],
      tasks: ['/tasks'],
      run: [`/runs/${run.id}?view=outputs`, 'read_file'],
      model: ['/models/credit'],
    }
    for (const [name, [path, operator]] of Object.entries(pictures)) {
      await page.goto(server + path)
      if (operator !== undefined) await page.locator(`.react-flow__node[data-id*=${operator}]`).click()
      if (name === 'grid') await page.locator('[role=gridcell] [data-state=failed]').last().click()
      await page.waitForTimeout(3_000) // Charts and graphs are drawn after the last answer.
      writeFileSync(join(root, 'docs', 'images', `console-${name}.png`), await page.screenshot())
      console.log(`docs/images/console-${name}.png`)
    }
  } finally {
    await browser.close()
  }
}
