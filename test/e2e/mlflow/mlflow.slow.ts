/** Steps that use the real MLflow client, against a real server behind a proxy that asks for credentials. */
import { execFile, spawn, type ChildProcess } from 'node:child_process'
import { once } from 'node:events'
import { createServer, request, type Server } from 'node:http'
import { join } from 'node:path'
import { buffer } from 'node:stream/consumers'
import { promisify } from 'node:util'
import { afterAll, beforeAll, expect, test, vi } from 'vitest'
import { ensureSideEnvironment } from '../../../scripts/side-environment.mjs'
import { Platform } from '../../support/platform.ts'
import { freePort, root } from '../../support/processes.ts'

const python = process.env['CELERIAC_PYTHON'] ?? join(root, '.venv', 'bin', 'python')
const quiet = { MLFLOW_DISABLE_TELEMETRY: 'true', DO_NOT_TRACK: 'true', MLFLOW_MODEL_CATALOG_URI: '' }
const [token, login] = ['canary-4f9c1e7b20', 'trainer:canary-77d0a3c5e1']
let platform: Platform
let mlflow: ChildProcess
let proxy: Server
let env: NodeJS.ProcessEnv

beforeAll(async () => {
  const withMlflow = ensureSideEnvironment('mlflow', [join(import.meta.dirname, 'requirements.txt')])
  platform = await Platform.create('embedded')
  const [port, proxyPort] = [await freePort(), await freePort()]
  const [direct, url] = [`http://127.0.0.1:${port}`, `http://127.0.0.1:${proxyPort}`]
  mlflow = spawn(
    withMlflow,
    ['-m', 'mlflow', 'server', '--host=127.0.0.1', `--port=${port}`, '--workers=1'],
    {
      cwd: platform.scratchDir,
      env: { ...process.env, ...quiet, MLFLOW_SERVER_ENABLE_JOB_EXECUTION: 'false' },
      stdio: ['ignore', 'ignore', 'inherit'],
      detached: true,
    },
  )
  const forward = async (incoming, outgoing) => {
    const { method, headers } = incoming
    if (![`Bearer ${token}`, `Basic ${btoa(login)}`].includes(headers.authorization ?? ''))
      return void outgoing.writeHead(401).end()
    const body = await buffer(incoming)
    // Databricks caps the experiments in one search, as mlflow/mlflow#13590 reports.
    if (
      method === 'POST' &&
      incoming.url.endsWith('/search') &&
      JSON.parse(body.toString()).experiment_ids?.length > 10
    )
      return void outgoing
        .writeHead(400)
        .end('{"error_code":"INVALID_PARAMETER_VALUE","message":"Too many experiment_ids"}')
    const passed = request(direct + incoming.url, { method, headers, agent: false }, (answer) =>
      answer.pipe(outgoing.writeHead(answer.statusCode!, answer.headers)),
    )
    passed.on('error', () => outgoing.destroy()).end(body)
  }
  proxy = createServer(
    (incoming, outgoing) => void forward(incoming, outgoing).catch(() => outgoing.destroy()),
  ).listen(proxyPort, '127.0.0.1')
  Object.assign(platform.env, quiet, {
    CELERIAC_CONNECTION_TRACKING: JSON.stringify({ url, token }),
    CELERIAC_CONNECTION_EXPIRED: JSON.stringify({ url, token: 'canary-0b1d5e92aa' }),
    CELERIAC_CONNECTION_BASIC: url.replace('//', `//${login}@`),
    CELERIAC_PUBLIC_URL: 'https://celeriac.example.org',
    CELERIAC_ENVIRONMENTS_DIR: join(platform.scratchDir, 'environments'),
    // MLflow would prefer this login to the connection's token.
    MLFLOW_TRACKING_USERNAME: 'worker',
    MLFLOW_TRACKING_PASSWORD: 'canary-93ab60d4-worker',
    MLFLOW_TRACKING_TOKEN: 'canary-5c28e1f7-worker',
  })
  await platform.start({ concurrency: 1 })
  await vi.waitFor(() => fetch(`${direct}/health`), { timeout: 300_000, interval: 500 })
  env = {
    ...process.env,
    ...quiet,
    CELERIAC_SERVER: platform.api.url,
    CELERIAC_API_TOKEN: platform.api.token,
    MLFLOW_TRACKING_URI: direct,
    TEST_MLFLOW_PYTHON: withMlflow,
  }
}, 900_000)

afterAll(async () => {
  proxy?.close()
  if (mlflow?.exitCode === null) {
    process.kill(-mlflow.pid!, 'SIGKILL')
    await once(mlflow, 'exit')
  }
  await platform?.destroy()
})

test.each([
  ["a script's run is linked, and its logged or registered model answers as in MLflow", 'logged'],
  ['a PythonModel class of the script is served', 'own_class'],
  ['a function logs a model that loads elsewhere, and the next step has none of its credentials', 'function'],
  ['the client of MLflow 2 works too', 'older_client'],
  ['each mistake gets its message, and a crash ends the MLflow run', 'mistakes'],
  ['all traces reach the server before the attempt ends', 'traces'],
  ['a server that searches only 10 experiments at once is asked in parts', 'many_experiments'],
])(
  '%s',
  async (_title, check) => {
    const checking = promisify(execFile)(python, [join(import.meta.dirname, 'checks.py'), check], { env })
    const failure = await checking.then(() => '', String)
    expect(failure, failure).toBe('')
  },
  600_000,
)
