/** One DAG's life, through the command line, the Python SDK and the console. */
import { execFile } from 'node:child_process'
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { promisify } from 'node:util'
import type { Browser } from 'playwright-core'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { Console, startBrowser } from '../../support/browser.ts'
import { operatorNamed, publish, registerDag } from '../../support/editor.ts'
import { inProcessCli } from '../../support/in-process-cli.ts'
import { Platform } from '../../support/platform.ts'
import { root } from '../../support/processes.ts'

let platform: Platform
let browser: Browser

beforeAll(async () => {
  platform = await Platform.create('embedded')
  browser = await startBrowser()
  await platform.start()
})
afterAll(async () => {
  await browser?.close()
  await platform?.destroy()
})

async function dags(...args: string[]): Promise<string> {
  const { stdout, stderr } = await inProcessCli(platform, 'dags', ...args)
  return `${stderr}\n${stdout}`
}

async function writeDag(name: string, top = ''): Promise<string> {
  const file = join(platform.scratchDir, `${name}.yaml`)
  await writeFile(
    file,
    `name: ${name}\nschedule: '0 2 1 1 *'\n${top}\ndag:\n  operator_details:\n    a: { wait: 1s }\n`,
  )
  return file
}

test('a DAG from a file is edited, rolled back, renamed, archived and deleted', async () => {
  const file = await writeDag(
    'loans',
    'description: "Scores <b>new</b> loans.\\nRuns once a year."\ntags: [risk]',
  )
  await dags('register', file)
  await dags('register', await writeDag('untagged'))
  const console = await Console.open(browser, { server: platform.api.url, token: 'test-token' })
  const page = await console.goto('/dags/loans')
  const press = (name: string) => page.getByRole('button', { name, exact: true }).last().click()
  await page.getByText('This DAG comes from loans.yaml').waitFor()
  await page.getByRole('textbox', { name: 'Owner' }).fill('risk-desk')
  await publish(page, 2)
  expect(await dags('list', '--owner', 'risk-desk')).toContain('loans')
  const rollback = await dags('register', file)
  expect(rollback).toContain('loans is now v1, was v2 by console (console)')
  expect(rollback).not.toContain('(unchanged)')
  expect(await dags('versions', 'loans')).toMatch(/loans +1 .* live/)

  await console.goto('/dags/loans')
  await page.getByRole('textbox', { name: 'Name', exact: true }).fill('credit')
  await press('Publish')
  await press('Rename loans instead')
  await page.getByText('loans is now called credit').waitFor()
  await press('Publish')
  await page.getByText('published as v3').waitFor()
  expect(await dags('register', file)).toContain('loans was renamed to credit')

  await console.goto('/dags')
  await page.getByRole('link', { name: 'risk', exact: true }).click()
  await page.getByRole('link', { name: 'untagged', exact: true }).waitFor({ state: 'detached' })
  await page.getByText('Scores <b>new</b> loans.').waitFor()
  expect(await console.findings()).toEqual([])
  await page.getByRole('region', { name: 'DAGs' }).getByRole('link', { name: 'credit', exact: true }).click()
  await page.getByRole('tab', { name: 'Versions' }).click()
  async function manage(action: string, name?: string): Promise<void> {
    await press('Manage the DAG')
    await page.getByRole('menuitem', { name: action }).click()
    if (name !== undefined) await page.getByRole('textbox', { name: 'New name' }).fill(name)
    await press(action)
    await page.getByRole('dialog').waitFor({ state: 'detached' })
  }
  await manage('Rename', 'debt')
  await manage('Archive')
  await page.getByText('Archived by console').waitFor()
  expect(await console.findings()).toEqual([])
  expect(await dags('run', 'debt')).toContain('debt is archived')
  await manage('Restore')
  await manage('Archive')
  await manage('Delete')
  expect(await dags('list', '--archived')).toContain('no DAGs match')
  expect(console.faults).toEqual([])
  await console.close()
})

test('the command line has the same steps', async () => {
  await dags('register', await writeDag('first'))
  expect(await dags('rename', 'first', 'second')).toContain('change the name in first.yaml too')
  expect(await dags('archive', 'second')).toContain('schedule second disabled')
  expect(await dags('show', 'second')).toMatch(/former names: first\narchived: .* by admin token/)
  expect(await dags('restore', 'second')).toContain('schedule second enabled')
  await dags('archive', 'second')
  expect(await dags('delete', 'second')).toContain('--yes')
  expect(await dags('delete', 'second', '--yes')).toContain('deleted second')
})

test('the Python SDK has the same steps', async () => {
  await dags('register', await writeDag('销售'))
  const script = `
import sys, celeriac
client = celeriac.Client()
client.register(sys.argv[1])
assert client.dag_versions("销售")[0]["origin"] == {"kind": "sdk", "file": "销售.yaml"}
client.rename_dag("销售", "sales")
client.archive_dag("sales")
assert [dag["name"] for dag in client.dags(tag="python", archived=True)] == ["sales"]
assert client.restore_dag("sales")["schedules"] == ["sales"]
client.archive_dag("sales")
client.delete_dag("sales")
assert client.dags(tag="python", archived=True) == []`
  const python = process.env['CELERIAC_PYTHON'] ?? join(root, '.venv', 'bin', 'python')
  const env = { ...process.env, CELERIAC_SERVER: platform.api.url, CELERIAC_API_TOKEN: platform.api.token }
  const { stderr } = await promisify(execFile)(
    python,
    ['-c', script, await writeDag('销售', 'tags: [python]')],
    { env },
  )
  expect(stderr).toContain('销售 is now v2, was v1 by admin token (销售.yaml)')
})

test("the editor hides the controls that would change another team's DAG", async () => {
  const { api } = platform
  const send = (method, path, body) =>
    api.json(method, `/api/v1/${path}`, JSON.stringify(body), 'application/json')
  for (const name of ['ours', 'theirs'])
    await registerDag(
      api,
      name,
      'dag:\n  operator_details:\n    a: { algo_name: sql, params: { query: SELECT 1 } }\n',
    )
  const login = { username: 'analyst', password: 'a long enough password' }
  await send('POST', 'users', { ...login, role: 'editor' })
  for (const args of [
    ['add', 'risk'],
    ['move', 'risk', '--dag', 'theirs'],
  ])
    expect(await inProcessCli(platform, 'teams', ...args)).toMatchObject({ code: 0 })
  const { token } = await send('POST', 'auth/login', login)
  const console = await Console.open(browser, { server: api.url, token })
  const controls = console.page.getByRole('button', {
    name: /^(Publish|Run draft|Run this|Operators|Undo.*)$/,
  })
  for (const [name, count] of Object.entries({ ours: 5, theirs: 0 })) {
    await operatorNamed(await console.goto(`/dags/${name}`), 'SQL').click()
    await console.page.getByRole('region', { name: 'Operator SQL' }).waitFor()
    await expect.poll(() => controls.count()).toBe(count)
  }
  expect(await console.findings()).toEqual([])
  await console.close()
})
