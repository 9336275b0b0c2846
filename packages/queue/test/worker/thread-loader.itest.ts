import { execFile } from 'node:child_process'
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { expect, onTestFinished, test } from 'vitest'

test('a thread loads TypeScript if its worker was started with tsx', async () => {
  const folder = await mkdtemp(join(tmpdir(), 'celeriac-thread-loader-'))
  onTestFinished(() => rm(folder, { recursive: true }))
  const program = `
    import { isMainThread, Worker } from 'node:worker_threads'
    import { inheritTsx } from '${new URL('../../dist/worker/pool/thread-loader.js', import.meta.url).href}'
    if (isMainThread) new Worker(import.meta.filename)
    else await inheritTsx().then(() => import('./tasks.mts'))`
  await writeFile(join(folder, 'main.mjs'), program)
  await writeFile(join(folder, 'tasks.mts'), 'enum State { loaded }; console.log(State[0])')
  const { stdout } = await promisify(execFile)(process.execPath, [
    '--import',
    'tsx',
    join(folder, 'main.mjs'),
  ])
  expect(stdout).toBe('loaded\n')
})
