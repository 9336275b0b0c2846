import { execFile } from 'node:child_process'
import { mkdtemp, rm, symlink } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { expect, onTestFinished, test } from 'vitest'
import { writeCeleryWheel } from '../../scripts/celery-wheel.mjs'
import { root } from '../support/processes.ts'

const python = process.env['CELERIAC_PYTHON'] ?? join(root, '.venv', 'bin', 'python')
const program = `
import celery, celeriac.errbacks, celeriac.history, celeriac.signing
from importlib.metadata import requires
celeriac.history.install(celery.Celery(broker="memory://"))
print(celeriac.history.__file__.split("/")[-3], *requires("celeriac-celery"))
`

test('the small wheel has the plugins under their released names, and yields to the full package', async () => {
  const cwd = await mkdtemp(join(tmpdir(), 'celeriac-wheel-'))
  onTestFinished(() => rm(cwd, { recursive: true }))
  const run = async (...args) => (await promisify(execFile)(python, args, { cwd })).stdout
  const { file, size } = writeCeleryWheel({ version: '1.0.0', license: 'Apache-2.0' }, cwd)
  expect(size).toBeLessThan(100_000)
  await run('-m', 'zipfile', '--extract', file, '.')
  expect(await run('-c', program)).toBe('_celeriac_celery celery>=5.2\n')
  await symlink(join(root, 'packages/operators/src/celeriac'), join(cwd, 'celeriac'))
  expect(await run('-c', program)).toBe('celeriac celery>=5.2\n')
})
