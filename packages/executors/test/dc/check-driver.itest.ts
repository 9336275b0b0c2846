import { spawn, type ChildProcess } from 'node:child_process'
import { mkdtemp, readdir, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileUrlOf } from '@celeriac/artifacts'
import { expect, onTestFinished, test } from 'vitest'
import { checkDriver } from '../../src/dc/check-driver.ts'
import type { Finding } from '../../src/dc/check-probe.ts'
import type { ComputeDriver } from '../../src/dc/driver.ts'

/** Checks a platform that runs the real probe here, in a Python without any package. */
async function check(faults: Partial<ComputeDriver> = {}, { seesStore = true, timeoutMs = 120_000 } = {}) {
  const folder = await mkdtemp(join(tmpdir(), 'celeriac-check-'))
  const storePath = join(folder, 'store')
  let child: ChildProcess | undefined
  let output = ''
  onTestFinished(async () => {
    child?.kill()
    await rm(folder, { recursive: true })
  })
  const driver: ComputeDriver = {
    describe: async () => 'this machine',
    room: async () => ({ fits: 'now' }),
    async submit({ code }) {
      if (!seesStore) await rm(storePath, { recursive: true })
      await writeFile(join(folder, 'starter.py'), code.starter)
      await writeFile(join(folder, 'job.zip'), code.archive)
      child = spawn('python3', ['-I', '-S', 'starter.py', 'job.zip'], { cwd: folder })
      child.stdout?.on('data', (chunk) => (output += chunk))
      return 'job-1'
    },
    adopt: async () => null,
    status: async () => ({ state: child?.killed ? 'stopped' : 'running' }),
    logs: async (_, offset) => ({ text: output.slice(offset), offset: output.length }),
    stop: async () => void child?.kill(),
    close: async () => undefined,
    ...faults,
  }
  const found: Record<string, string> = {}
  const tell = ({ step, verdict, message, advice }: Finding): void =>
    void (found[step] = `${verdict}: ${message}; ${advice}`)
  await checkDriver({
    driver,
    env: {},
    artifactUrl: fileUrlOf(storePath),
    usesSpark: true,
    timeoutMs,
    signal: new AbortController().signal,
    tell,
  })
  return { found, storePath }
}

test('missing packages are named with the command that installs them, and the store is left clean', async () => {
  const { found, storePath } = await check()
  expect(found['packages']).toMatch(/^failed.*-m pip install numpy pandas pyarrow scikit-learn/)
  expect(found['session']).toMatch(/^failed: No module named 'pyspark'/)
  for (const step of ['log', 'store', 'stop']) expect(found[step]).toMatch(/^ok/)
  expect(await readdir(storePath)).toEqual([])
})

test('a cluster that does not see the store is told to mount it', async () => {
  const { found } = await check({}, { seesStore: false })
  expect(found['store']).toMatch(/^failed.*No such file.*Mount the artifact store/)
})

test('without logs the other steps are still judged', async () => {
  const { found } = await check({ logs: () => Promise.reject(new Error('no way to the worker')) })
  expect(found['log']).toMatch(/^failed: no way to the worker/)
  expect(found['store']).toMatch(/^ok/)
})

test('a job that never begins is given up with its reason, and stopped', async () => {
  const stopped: string[] = []
  const { found } = await check(
    {
      submit: async () => 'job-2',
      status: async () => ({ state: 'waiting', reason: 'the queue is closed' }),
      stop: async (id) => void stopped.push(id),
    },
    { timeoutMs: 0 },
  )
  expect(found['run']).toMatch(/^failed: no report.*the queue is closed/)
  expect(stopped).toEqual(['job-2'])
})
