/** A model that real MLflow saved, from its upload to a restore on a machine without its environment. */
import { execFile } from 'node:child_process'
import { mkdir, readFile, rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest'
import { Console, startBrowser } from '../../support/browser.ts'
import { inProcessCli, inProcessCommand } from '../../support/in-process-cli.ts'
import { Platform } from '../../support/platform.ts'
import { root, runCommand } from '../../support/processes.ts'

interface Direct {
  readonly rows: readonly Record<string, number | string>[]
  readonly predictions: readonly unknown[]
}

const python = process.env['CELERIAC_PYTHON'] ?? join(root, '.venv', 'bin', 'python')
let platform: Platform
let [folder, environments] = ['', '']
let direct: Record<'from-code' | 'array', Direct>

async function post(path: string, body: unknown, timeoutS = 60) {
  const { url, token } = platform.api
  const headers = {
    authorization: `Bearer ${token}`,
    'content-type': 'application/json',
    'x-request-timeout': String(timeoutS),
  }
  const response = await fetch(url + path, { method: 'POST', headers, body: JSON.stringify(body) })
  return { status: response.status, text: await response.text() }
}
const invoke = async (name: keyof typeof direct): Promise<unknown> =>
  JSON.parse((await post(`/invocations?model=${name}`, { dataframe_records: direct[name].rows })).text)
const answerOf = (name: keyof typeof direct) => ({ predictions: direct[name].predictions })
const askFor = (city: string, timeoutS?: number) =>
  post('/api/v1/models/from-code/predict', { rows: [{ amount: 1, count: 1, city }] }, timeoutS)

async function cli(...args: string[]): Promise<void> {
  const { code, stdout, stderr } = await inProcessCli(platform, ...args)
  expect(code, stdout + stderr).toBe(0)
}

/** Tells for each process of an environment whether it leads a session. A warm parent does not, and its hosts do. */
async function listProcesses(): Promise<boolean[]> {
  const { stdout } = await promisify(execFile)('ps', ['-ww', '-eo', 'pid=,sid=,args='])
  const rows = stdout.split('\n').map((line) => line.trim().split(/\s+/))
  return rows.filter((row) => row[2]?.startsWith(environments)).map(([pid, session]) => pid === session)
}

/** Counts the hosts that hold a model. Each warm parent also keeps a spare one, which has run none of the user's code. */
async function countProcesses(): Promise<number> {
  const processes = await listProcesses()
  const hosts = processes.filter(Boolean).length
  return hosts - (processes.length - hosts)
}

beforeAll(async () => {
  platform = await Platform.create('embedded')
  folder = join(platform.scratchDir, 'models')
  environments = platform.env['CELERIAC_ENVIRONMENTS_DIR'] = join(platform.scratchDir, 'environments')
  await mkdir(folder)
  const saving = [join(root, 'test/e2e/mlflow/pyfunc_models.py'), folder, 'from-code', 'array']
  await promisify(execFile)(python, saving, { env: { ...process.env, ...platform.env } })
  direct = JSON.parse(await readFile(join(folder, 'answers.json'), 'utf8')) as typeof direct
  await platform.start({ concurrency: 1 })
}, 600_000)
afterAll(() => platform?.destroy())

test('the command registers a folder for an admin, and not for an editor', async () => {
  const register = ['models', 'register', 'from-code', join(folder, 'from-code')]
  const body = JSON.stringify({ name: 'editor', role: 'editor' })
  const { secret } = await platform.api.json<{ secret: string }>('POST', '/api/v1/tokens', body)
  expect(
    await inProcessCommand(register, { CELERIAC_SERVER: platform.api.url, CELERIAC_API_TOKEN: secret }),
  ).toMatchObject({ code: 1, stdout: expect.stringContaining('only an admin may register it') })
  await cli(...register)
})

test('the console registers a folder', async () => {
  const browser = await startBrowser()
  onTestFinished(() => browser.close())
  const console = await Console.open(browser, { server: platform.api.url, token: platform.api.token })
  const page = await console.goto('/models')
  await page.getByRole('button', { name: 'Upload a model' }).click()
  const dialog = page.getByRole('dialog')
  const chooser = dialog.locator('input[webkitdirectory]')
  await chooser.setInputFiles(join(folder, 'source'))
  await dialog.getByText('This folder has no MLmodel file').waitFor()
  await chooser.setInputFiles(join(folder, 'array'))
  await dialog.getByLabel('Name').fill('array')
  await dialog.getByRole('button', { name: 'Register', exact: true }).click()
  const open = dialog.getByRole('link', { name: 'Open the model' })
  await open.waitFor()
  expect(await console.findings()).toEqual([])
  await open.click()
  await page.getByRole('tab', { name: 'Versions' }).click()
  await page.getByRole('region', { name: 'Versions' }).getByText('candidate').waitFor()
  await console.close()
})

test('every protocol and a batch give the answers of MLflow', async () => {
  const { rows, predictions } = direct['from-code']
  expect(await invoke('from-code')).toEqual(answerOf('from-code'))
  expect(JSON.parse((await post('/api/v1/models/from-code/predict', { rows })).text)).toMatchObject({
    predictions: predictions.map((each) => ({ predict_result: each })),
  })
  const inputs = Object.entries(rows[0]!).map(([name, value]) => {
    const datatype = typeof value === 'string' ? 'BYTES' : 'FP64'
    return { name, datatype, shape: [rows.length], data: rows.map((row) => row[name]) }
  })
  expect(JSON.parse((await post('/v2/models/from-code/infer', { inputs })).text)).toMatchObject({
    outputs: [{ datatype: 'BYTES', data: predictions.map((each) => JSON.stringify(each)) }],
  })

  const [table, out] = [join(folder, 'rows.csv'), join(folder, 'scored.csv')]
  await writeFile(table, ['amount,count,city', ...rows.map((row) => Object.values(row).join())].join('\n'))
  await cli('datasets', 'add', table, '--id', '1')
  await cli('batch-predict', 'array', '--dataset', '1', '--keep', 'count', '--format', 'csv', '-o', out)
  const [, ...lines] = (await readFile(out, 'utf8')).trim().split('\n')
  expect(lines.map((line) => Number(line.split(',')[1]))).toEqual(direct.array.predictions)
})

test('a param is refused unless it has its default', async () => {
  const withScale = (scale: number) =>
    post('/invocations?model=from-code', { instances: direct['from-code'].rows, params: { scale } })
  expect((await withScale(1)).status).toBe(200)
  expect(await withScale(2)).toMatchObject({ status: 400, text: expect.stringContaining('params.scale') })
})

test('a model that raises, dies or hangs fails only its own calls', async () => {
  expect(await invoke('array')).toEqual(answerOf('array'))
  expect(await askFor('raise')).toMatchObject({
    status: 422,
    text: expect.stringContaining('pricing.py, line 12: ValueError: no rate for this city'),
  })
  expect((await askFor('die')).text).toContain('TASK_PROCESS_DIED')
  expect(await invoke('from-code')).toEqual(answerOf('from-code'))
  const hanging = askFor('hang', 5)
  expect(await invoke('array')).toEqual(answerOf('array'))
  expect((await hanging).text).toContain('PREDICT_DEADLINE')
  expect(await invoke('from-code')).toEqual(answerOf('from-code'))
})

test('after a restore the environment is built again, and unloading leaves no process', async () => {
  await platform.schedulers[0]!.process.stop()
  expect(await listProcesses()).not.toContain(true)
  const copy = join(platform.scratchDir, 'copy')
  expect((await runCommand(['backup', copy], platform.env)).code).toBe(0)
  for (const lost of [platform.dataDir, environments]) await rm(lost, { recursive: true })
  expect((await runCommand(['restore', copy], platform.env)).code).toBe(0)
  await platform.start({ concurrency: 1 })
  await expect.poll(() => invoke('from-code'), { timeout: 300_000 }).toEqual(answerOf('from-code'))
  expect(await invoke('array')).toEqual(answerOf('array'))

  expect(await countProcesses()).toBeGreaterThan(0)
  for (const name of ['from-code', 'array'])
    expect((await post(`/v2/repository/models/${name}/unload`, {})).status).toBe(200)
  await expect.poll(countProcesses).toBe(0)
}, 600_000)
