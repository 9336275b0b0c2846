/** `standalone` on a machine that has no Python environment yet. */
import * as systems from '@celeriac/runtime/system'
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, onTestFinished, test, vi } from 'vitest'
import type { Io } from '../../../apps/cli/src/io.ts'
import { prepareOrDeferPython } from '../../../apps/cli/src/services/prepare-python.ts'
import type { StandaloneConfig } from '../../../apps/cli/src/services/standalone-config.ts'
import { withFileLock } from '../../../apps/worker/src/python/file-lock.ts'
import * as place from '../../../apps/worker/src/python/place.ts'
import { writeStamp } from '../../../apps/worker/src/python/stamp.ts'
import { finalStates, type ApiClient } from '../../support/api-client.ts'
import { createConfig, startStandalone } from './in-process.ts'

const python = process.env['CELERIAC_PYTHON'] ?? 'python3'
const home = await mkdtemp(join(tmpdir(), 'celeriac-'))
const environment = join(home, '.venv')
let config: StandaloneConfig

beforeAll(async () => {
  config = { ...(await createConfig(join(home, 'data'))), python: null }
  // The checkout has a finished environment, so the platform is told that it is installed elsewhere.
  vi.spyOn(place, 'readInstallation').mockResolvedValue({
    root: home,
    sources: home,
    requirements: [],
    hashes: {},
  })
  const onlyPath = { ...systems.pythonSystem(), commands: [['python3']] }
  vi.spyOn(systems, 'pythonSystem').mockReturnValue(onlyPath)
  for (const name of ['PATH', 'UV_PYTHON_BIN_DIR', 'XDG_CACHE_HOME']) vi.stubEnv(name, join(home, 'bin'))
})
afterAll(async () => {
  vi.unstubAllEnvs()
  vi.restoreAllMocks()
  await rm(home, { recursive: true, force: true })
})

async function start(): ReturnType<typeof startStandalone> {
  const { deferredPython } = await prepareOrDeferPython(config, { err: () => undefined } as unknown as Io)
  const platform = await startStandalone({ ...config, deferredPython })
  onTestFinished(platform.stop)
  return platform
}

const document = (): string => {
  const step = { algo_name: 'sql', params: { query: 'SELECT 1 AS one' }, retries: 0 }
  return JSON.stringify({ name: 'first', dag: { operator_details: { step } } })
}
const preview = (api: ApiClient): Promise<unknown> =>
  api.json('POST', '/api/v1/dags/validate/data', document(), 'application/yaml')

test('without any Python it is healthy, and whatever needs Python says how to get it', async () => {
  const { api } = await start()
  expect(await api.json('GET', '/readyz')).toMatchObject({ checks: { worker: 'ok' } })
  expect(await api.json('GET', '/api/v1/attention')).toMatchObject({ items: [] })
  expect(await (await api.request('GET', '/metrics')).text()).not.toMatch(/^celeriac_\w*ready\S* 0$/m)

  const message = expect.stringMatching(/none is installed; next step: .*python install/)
  await expect.poll(() => preview(api)).toMatchObject({ unchecked: { code: 'no_python', message } })
  const run = await api.waitFor((await api.submit(document())).id, finalStates)
  expect(run).toMatchObject({ state: 'failed', operators: [{ error: { message } }] })
})

test('a run waits for the environment, through a failed build and a restart, at no cost', async () => {
  const first = await start()
  await expect.poll(() => preview(first.api)).toMatchObject({ unchecked: { code: 'no_python' } })
  // Without its site packages, this Python needs an environment.
  await mkdir(join(home, 'bin'), { recursive: true })
  await writeFile(join(home, 'bin', 'python3'), `#!/bin/sh\nexec "${python}" -S "$@"\n`, { mode: 0o755 })

  const waiting = expect.stringContaining('creating the Python environment')
  const untilWaiting = (api: ApiClient, id: string) =>
    expect
      .poll(() => api.run(id))
      .toMatchObject({ operators: [{ progress: { message: waiting, preparing: true } }] })
  // The test plays another process that is building, which decides when the build ends.
  const { api, id } = await withFileLock(`${environment}.lock`, { python, onWait: vi.fn() }, async () => {
    const run = await first.api.submit(document())
    await untilWaiting(first.api, run.id)
    await first.stop()
    const second = await start()
    await expect
      .poll(() => preview(second.api))
      .toMatchObject({ unchecked: { code: 'python_pending', message: waiting } })
    await writeStamp(environment, {
      hashes: {},
      source: 'venv',
      python,
      sources: null,
      versions: { python: '3' },
    })
    return { api: second.api, id: run.id }
  })
  expect(await api.waitFor(id, finalStates)).toMatchObject({ state: 'succeeded' })
  expect(await preview(api)).toMatchObject({ unchecked: null })
})
