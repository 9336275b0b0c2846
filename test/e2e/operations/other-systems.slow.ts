/** The embedded platform with every fallback for macOS, and its clients as on Windows. */
import { execFile } from 'node:child_process'
import { readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { needs } from '@celeriac/testkit'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { imitateSystem } from '../../support/other-systems.ts'
import { Platform } from '../../support/platform.ts'
import { root, runCommand } from '../../support/processes.ts'

const run = promisify(execFile)
const python = process.env['CELERIAC_PYTHON'] ?? join(root, '.venv', 'bin', 'python')
const windows = imitateSystem('win32')
let platform: Platform

beforeAll(async () => {
  needs('ps')
  platform = await Platform.create('embedded')
  Object.assign(platform.env, imitateSystem('darwin'))
  // A crash has left this lock, and another process has its id by now.
  await writeFile(join(platform.dataDir, 'pglite.lock'), `${process.pid} Thu Jan  1 00:00:00 2015`)
  await platform.start({ concurrency: 1, args: ['--start-method', 'exec', '--task-memory-mib', '1024'] })
})
afterAll(() => platform?.destroy())

test('the demo runs on macOS, and does not warn of code that it never runs', async () => {
  const args = ['demo', '--data-dir', join(platform.scratchDir, 'demo')]
  const { code, stdout, stderr } = await runCommand(args, imitateSystem('darwin'))
  expect(code, stderr).toBe(0)
  expect(stdout).toMatch(/^auc +0\.9983 +0\.99/m)
  expect(stdout + stderr).not.toContain('confinement')
})

const script = `
import os, sys
import pandas as pd
from celeriac import Client, dag, operator, ops

@operator(row_wise=True)
def add_area(rows: pd.DataFrame) -> pd.DataFrame:
    assert os.environ["OBJC_DISABLE_INITIALIZE_FORK_SAFETY"] == "YES"
    # The serving check starts an interpreter of its own, and would hold the model if this failed there.
    assert "--child" in sys.argv or sys.argv[0] == "-c"
    return rows.assign(area=rows.side * rows.side)

client = Client()
squares = client.upload(pd.DataFrame({"side": range(60), "size": ["small"] * 30 + ["large"] * 30}), "squares")

@dag
def sizes():
    ops.deploy(ops.random_forest(add_area(ops.read_file(dataset=squares.id)), target="size"), name="sizes")

run = client.run(sizes).wait()
print(*client.model("sizes").predict(pd.DataFrame({"side": [2, 55]}))["predict_result"])
print(pd.read_parquet(run.output("add_area").download("areas.parquet")).area.max())
`

test('the SDK without POSIX modules trains, predicts and downloads', async () => {
  const cwd = platform.scratchDir
  await writeFile(join(cwd, 'sizes.py'), script)
  await writeFile(join(cwd, 'token'), `\uFEFF${platform.api.token}\r\n`, 'utf16le')
  const env = {
    ...process.env,
    ...windows,
    CELERIAC_SERVER: platform.api.url,
    CELERIAC_API_TOKEN_FILE: 'token',
  }
  const { stdout, stderr } = await run(python, ['sizes.py'], { cwd, env })
  expect(stderr).not.toContain('sitecustomize')
  expect(stdout).toBe('small large\n3481\n')
})

test('the platform says once that confinement is off, and why', () => {
  const { output } = platform.schedulers[0].process
  expect(output.match(/confinement is off/g)).toHaveLength(1)
  expect(output).toContain('only Linux can hide it')
})

test('the memory of the worker is measured', async () => {
  const headers = { authorization: `Bearer ${platform.api.token}` }
  await expect
    .poll(async () => (await fetch(`${platform.api.url}/metrics`, { headers })).text())
    .toMatch(/^celeriac_worker_memory_bytes \d{9,10}$/m)
})

test('the lock of the database holds against a process in another time zone', async () => {
  expect(await readFile(join(platform.dataDir, 'pglite.lock'), 'utf8')).toMatch(/^\d+ .* \d\d:\d\d:\d\d /)
  const { stderr } = await runCommand(['migrate'], { ...platform.env, TZ: 'Asia/Tokyo' })
  expect(stderr).toContain('another process uses the data directory')
})

test.each(['utf8', 'utf16le'] as const)(
  'the command reads files in %s with a byte order mark',
  async (encoding) => {
    const [config, token] = ['config.json', 'token.txt'].map((name) => join(platform.scratchDir, name))
    await writeFile(config, `\uFEFF${JSON.stringify({ server: platform.api.url })}\r\n`, encoding)
    await writeFile(token, `\uFEFF${platform.api.token}\r\n`, encoding)
    const ended = await runCommand(['runs', '--json', '--config', config], {
      ...windows,
      CELERIAC_API_TOKEN_FILE: token,
    })
    expect(ended).toMatchObject({ code: 0, stderr: '' })
  },
)

test.each(['demo', 'standalone', 'setup', 'worker'])(
  'on Windows, celeriac %s points to WSL',
  async (command) => {
    // No broker is needed, because the refusal comes before any connection.
    const broker = platform.api.url.replace('http', 'amqp')
    const ended = await runCommand([command], { ...platform.env, ...windows, CELERIAC_AMQP_URL: broker })
    expect(ended).toMatchObject({ code: 69, stderr: expect.stringContaining('next: install WSL') })
  },
)

test.each(['demo', 'start'])('on Windows, npm run %s points to WSL', async (name) => {
  const ended = run(process.execPath, [join(root, 'scripts', `${name}.mjs`)], {
    env: { ...process.env, ...windows },
  })
  await expect(ended).rejects.toMatchObject({
    code: 69,
    stderr: expect.stringMatching(/^npm .*\nnext: install WSL/),
  })
})
