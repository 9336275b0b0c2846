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
print("_celeriac_celery_platform" in celeriac.history.__file__, *requires("celeriac-celery"))
`
const client = `
import celeriac
for name in celeriac.__all__:
    getattr(celeriac, name)
try:
    celeriac.Client("http://127.0.0.1:1").model("price").predict({"size": 1})
except ImportError as error:
    print(error)
`

test('the small wheel has the plugins and the client under their released names, and yields to the full package', async () => {
  const cwd = await mkdtemp(join(tmpdir(), 'celeriac-wheel-'))
  onTestFinished(() => rm(cwd, { recursive: true }))
  const run = async (...args) => (await promisify(execFile)(python, args, { cwd })).stdout
  const { file } = writeCeleryWheel({ version: '1.0.0', license: 'Apache-2.0' }, cwd)
  await run('-m', 'zipfile', '--extract', file, '.')
  expect(await run('-c', program)).toBe('True celery>=5.2 urllib3>=1.26\n')
  // With -S, Python finds no installed library.
  expect(await run('-S', '-c', client)).toMatch(/^predict needs pandas, .* or use predict_rows/)
  await symlink(join(root, 'packages/operators/src/celeriac'), join(cwd, 'celeriac'))
  expect(await run('-c', program)).toBe('False celery>=5.2 urllib3>=1.26\n')
})
