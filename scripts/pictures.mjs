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
    context.setDefaultTimeout(120_000)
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
    }
    for (const [name, [path, operator]] of Object.entries(pictures)) {
      await page.goto(server + path)
      if (operator !== undefined) await page.locator(`.react-flow__node[data-id*=${operator}]`).click()
      if (name === 'grid') await page.locator('[role=gridcell] [data-state=failed]').last().click()
      await savePicture(page, name)
    }
    await followTutorial(page)
  } finally {
    await browser.close()
  }
}

/** @param {import('playwright-core').Page} page @param {string} name */
async function savePicture(page, name) {
  await page.waitForTimeout(3_000) // Charts and graphs are drawn after the last answer.
  writeFileSync(join(root, 'docs', 'images', `console-${name}.png`), await page.screenshot())
  console.log(`docs/images/console-${name}.png`)
}

/**
 * Does what docs/getting-started/console.md says, so it fails if the console has changed under the tutorial.
 * @param {import('playwright-core').Page} page
 */
async function followTutorial(page) {
  const dialog = page.getByRole('dialog')
  /** @param {string} name */
  const open = (name) => page.getByRole('navigation', { name: 'Pages' }).getByRole('link', { name }).click()
  /** @param {string} name */
  const press = (name, within = page.locator('main')) =>
    within.getByRole('button', { name, exact: true }).click()

  await open('Data sets')
  await press('Upload')
  const buffer = gunzipSync(readFileSync(join(root, 'apps', 'cli', 'templates', 'credit.csv.gz')))
  await dialog.locator('input[type=file]').setInputFiles({ name: 'credit.csv', mimeType: 'text/csv', buffer })
  await press('Upload', dialog)
  await page.waitForURL(/\/datasets\/\d+/)
  const id = /\/datasets\/(\d+)/.exec(page.url())?.[1]
  await savePicture(page, 'data-set')

  await open('DAGs')
  await page.getByText('New DAG').first().click()
  await page.getByRole('button', { name: /^Classify/ }).click()
  await dialog.getByRole('button', { name: /Data set/ }).click()
  await page.locator(`[role=option][data-key="${id}"]`).click()
  await dialog.getByRole('button', { name: /Label column/ }).click()
  await page.getByRole('option', { name: /^next_month/ }).click()
  await press('Create', dialog)
  await page.getByRole('button', { name: 'Run draft' }).click()
  await page.getByRole('group', { name: 'Last draft run' }).getByText('succeeded').waitFor()
  await page.locator('.react-flow__node[data-id=evaluate]').click()
  await savePicture(page, 'draft-run')

  await page.getByRole('button', { name: 'Fit to view' }).click()
  await page.locator('.react-flow__node[data-id=train]').click()
  await page.getByRole('button', { name: 'Deploy model', exact: true }).dblclick()
  await page.getByRole('textbox', { name: 'Model name' }).fill('risk')
  await page.getByRole('button', { name: 'Fit to view' }).click()
  const deploy = page.locator('.react-flow__node', { hasText: 'Deploy model' })
  await page
    .locator('[data-nodeid=evaluate][data-handleid=out-0]')
    .dragTo(deploy.locator('[data-handleid=in-1]'))
  await press('Publish')
  await dialog.getByRole('textbox', { name: 'Name' }).fill('credit-risk')
  await press('Publish', dialog)
  await page.getByText('published as v1').waitFor()
  await open('DAGs')
  await press('Run credit-risk')
  await page.waitForURL(/\/runs\/[^/]+$/)
  await deploy.locator('[data-state=succeeded]').first().waitFor()

  await open('Models')
  await page.getByRole('link', { name: 'risk', exact: true }).click()
  await page.getByRole('button', { name: 'Promote' }).click()
  await press('Promote', dialog)
  await savePicture(page, 'model')
  await page.getByRole('link', { name: 'Try the model' }).click()
  await page.waitForTimeout(3_000) // The form fills itself with a training row.
  await press('Predict', page.getByRole('form', { name: 'One row' }))
  await savePicture(page, 'predict')
}
