import { execFileSync } from 'node:child_process'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'

const command = join(import.meta.dirname, '../../bin/celeriac.mjs')

test('a worker has turned pretenuring off when it imports its tasks', () => {
  const folder = mkdtempSync(join(tmpdir(), 'celeriac-pretenuring-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  // V8 cannot report a flag, but this tag changes with each one.
  const tasks = join(folder, 'tasks.mjs')
  writeFileSync(
    tasks,
    `import { cachedDataVersionTag } from 'node:v8'
     console.log('tag', cachedDataVersionTag())
     process.exit(0)`,
  )
  const readTag = (...args) =>
    /^tag (\d+)$/m.exec(execFileSync(process.execPath, args, { encoding: 'utf8', env: {}, cwd: folder }))[1]

  const inWorker = readTag(command, 'worker', '--import', tasks, '--data-dir', folder, '--log-level', 'error')
  expect(inWorker).toBe(readTag('--no-allocation-site-pretenuring', tasks))
  expect(inWorker).not.toBe(readTag(tasks))
})
