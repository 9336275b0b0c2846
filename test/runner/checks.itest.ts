import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { runChecks } from '../../scripts/test/run-checks.mjs'

test('a check that fails or does not exist is counted with its output, and the others still run', async () => {
  const cwd = await mkdtemp(join(tmpdir(), 'celeriac-checks-'))
  onTestFinished(() => rm(cwd, { recursive: true }))
  const scripts = { bad: 'echo unused import >&2; exit 3', good: 'test --build =' }
  await writeFile(join(cwd, 'package.json'), JSON.stringify({ scripts }))
  const result = await runChecks({
    scripts: [['bad'], ['missing'], ['good', '--', '--build']],
    cwd,
    log: () => undefined,
  })
  expect(result).toMatchObject({
    passed: 1,
    failures: [{ name: 'npm run bad', message: 'unused import' }, { name: 'npm run missing' }],
  })
})
