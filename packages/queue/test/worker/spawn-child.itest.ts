import { execFile } from 'node:child_process'
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { expect, onTestFinished, test } from 'vitest'

test.for(['--max-old-space-size=512', '--expose-gc --title shop', '--title=shop --stack-size=900'])(
  'a worker that runs with %s starts threads, and they keep its other options',
  async (options) => {
    const folder = await mkdtemp(join(tmpdir(), 'celeriac-spawn-child-'))
    onTestFinished(() => rm(folder, { recursive: true }))
    const program = `
      import { spawnThread } from '${new URL('../../dist/worker/pool/spawn-child.js', import.meta.url).href}'
      spawnThread()({ onFrame() {}, onExit: console.log })`
    await writeFile(join(folder, 'main.mjs'), program)
    await writeFile(
      join(folder, 'hook.cjs'),
      `require('node:worker_threads').isMainThread || process.exit(7)`,
    )
    const args = [...options.split(' '), '--require', './hook.cjs', 'main.mjs']
    const { stdout } = await promisify(execFile)(process.execPath, args, { cwd: folder })
    expect(stdout).toBe('exit code 7\n')
  },
)
