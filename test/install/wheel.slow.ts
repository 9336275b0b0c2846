/** `pip install` is enough: the wheel in a new environment, with only Node.js and the system's programs on the PATH. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdir, readdir, readFile, writeFile } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { useTestRedis } from '@celeriac/testkit'
import { afterAll, beforeAll, expect, onTestFinished, test, vi } from 'vitest'
import { Console, startBrowser } from '../support/browser.ts'
import { freePort } from '../support/processes.ts'
import { packCheckout } from './pack-checkout.ts'
import { Projects } from './project.ts'

const env: Record<string, string> = { PATH: `${dirname(process.execPath)}:/usr/bin:/bin` }
let projects: Projects
let wheels: { wheel: string; lightWheel: string }

const program = (name: string): string => join(projects.directory, 'venv', 'bin', name)
const run = async (name: string, ...args: string[]): Promise<string> =>
  (await projects.run(projects.directory, program(name), args, env)).stdout

beforeAll(async () => {
  projects = await Projects.create()
  wheels = await packCheckout(projects)
  await projects.run(projects.directory, process.env['CELERIAC_PYTHON'] ?? 'python3', ['-m', 'venv', 'venv'])
}, 900_000)

afterAll(() => projects.remove())

const shop = `
import os, sys
from celery import Celery
from celeriac import Client
from celeriac.history import install
app = Celery("shop", broker=os.environ["SHOP_BROKER"], backend="file://results")
app.conf.beat_schedule = {"often": {"task": "shop.greet", "schedule": 1, "args": ["acme"]}}
app.conf.broker_transport_options = {"global_keyprefix": os.environ["SHOP_PREFIX"]}
install(app)

@app.task(celeriac={"concurrency": {"key": "tenant", "max": 1}})
def greet(tenant):
    print(f"hello {tenant} from {sys.prefix}")
`

/** Runs a limited task on its schedule, and stops the worker. */
async function expectWorker(): Promise<void> {
  const redis = await useTestRedis()
  await writeFile(join(projects.directory, 'shop.py'), shop)
  await mkdir(join(projects.directory, 'results'), { recursive: true })
  const worker = spawn(program('celeriac'), ['worker', '-A', 'shop', '-B', '-c', '1', '--http-port', '0'], {
    cwd: projects.directory,
    env: { ...projects.environment, ...env, SHOP_BROKER: redis.url, SHOP_PREFIX: redis.keyPrefix },
  })
  const closed = once(worker, 'close')
  let printed = ''
  for (const stream of [worker.stdout, worker.stderr]) stream.on('data', (text) => (printed += text))
  try {
    await vi.waitFor(() => expect(printed).toMatch(/hello acme from \S+\/venv|^error/m), { timeout: 120_000 })
  } finally {
    worker.kill('SIGTERM')
    await closed
    await redis.close()
  }
  expect(await closed, printed).toEqual([0, null])
}

// The later tests use the environment that this one leaves.
test('the light wheel runs Celery tasks without the scientific stack, and yields to the full wheel', async () => {
  await run('pip', 'install', '--no-compile', wheels.lightWheel, 'celery[redis]')
  expect(await run('pip', 'freeze')).not.toMatch(/scikit|duckdb|pyarrow|numpy|pandas/i)
  await run('python', '-c', 'from celeriac import Client; Client()')
  await expectWorker()
  await run('pip', 'install', '--no-compile', wheels.wheel)
  await run('pip', 'install', '--no-compile', '--force-reinstall', '--no-deps', wheels.lightWheel)
  await expectWorker()
}, 900_000)

// The environment has a newer wcwidth, which must not hide the one that the step asks for.
const flow = `
import sys
import pandas as pd
from celeriac import dag, operator, ops

@operator
def make() -> pd.DataFrame:
    assert sys.prefix.endswith("/venv"), sys.prefix
    return pd.DataFrame({"word": ["a" * n for n in range(1, 41)], "long": [0] * 20 + [1] * 20})

@operator(requirements=["wcwidth==0.2.12"], row_wise=True)
def measure(rows: pd.DataFrame) -> pd.DataFrame:
    import wcwidth
    assert wcwidth.__version__ == "0.2.12"
    return rows.assign(width=rows["word"].map(wcwidth.wcswidth))

@dag
def words():
    ops.deploy(ops.logistic_regression(measure(make()), target="long", features=["width"]), name="words")
`
const ask = `
import pandas as pd
from celeriac import Client
print(list(Client().model("words").predict(pd.DataFrame({"word": ["a", "a" * 39]}))["predict_result"]))
`

test('the platform trains, serves and shows its console from the one environment, and stops on a signal', async () => {
  const port = String(await freePort())
  const server = (env['CELERIAC_SERVER'] = `http://127.0.0.1:${port}`)
  const platform = spawn(program('celeriac'), ['standalone', '--http-port', port], {
    cwd: projects.directory,
    env: { ...projects.environment, ...env },
  })
  onTestFinished(() => void platform.kill('SIGKILL'))
  const exited = once(platform, 'exit')
  let printed = ''
  for (const stream of [platform.stdout, platform.stderr]) stream.on('data', (text) => (printed += text))
  await vi.waitFor(() => expect(printed).toContain(' is ready'), { timeout: 300_000, interval: 200 })
  expect(printed).not.toMatch(/\bnp[mx]\b|WHEEL_PYTHON/)

  await writeFile(join(projects.directory, 'flow.py'), flow)
  await run('celeriac', 'run', 'flow.py', '--watch')
  expect(await run('python', '-c', ask)).toBe('[0, 1]\n')

  const browser = await startBrowser()
  onTestFinished(() => browser.close())
  const token = (await readFile(join(projects.directory, '.celeriac', 'token'), 'utf8')).trim()
  const page = await (await Console.open(browser, { server, token })).goto('/models')
  await page.getByRole('link', { name: 'words' }).first().waitFor()

  platform.kill('SIGTERM')
  expect(await exited, printed).toEqual([0, null])
  const files = await readdir(projects.directory, { recursive: true })
  expect(files.filter((file) => file.endsWith('.celeriac-venv'))).toEqual([])
}, 900_000)

test('setup adds an extra to that environment, and repairs it even without pip', async () => {
  const { python } = JSON.parse(await run('celeriac', 'setup', '--extra', 'tracing', '--json'))
  expect(dirname(python)).toBe(program(''))
  await run('pip', 'uninstall', '--yes', 'PyMySQL', 'pip')
  await run('celeriac', 'setup')
  await run('python', '-c', 'import opentelemetry.sdk, pymysql')
}, 600_000)
