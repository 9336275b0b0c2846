import { execFile } from 'node:child_process'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { root } from '../support/processes.ts'

const vitest = join(root, 'node_modules', 'vitest', 'vitest.mjs')

test.each([
  'python-calls.interop.ts',
  'python-canvas.interop.ts',
  'calling-celery.interop.ts',
  'controlling-celery.interop.ts',
  'task-history.slow.ts',
  'celery-command.slow.ts',
  'flower.slow.ts',
])('%s passes with Redis as the broker', async (file) => {
  const failure = await new Promise<string | null>((resolve) => {
    const env = { ...process.env, CELERIAC_TEST_BROKER: 'redis', NO_COLOR: '1' }
    execFile(
      process.execPath,
      [vitest, 'run', `test/interop/${file}`],
      { cwd: root, env },
      (error, out, err) => resolve(error === null ? null : out + err),
    )
  })
  expect(failure).toBeNull()
})
