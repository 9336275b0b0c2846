// `npm run lock:python`: writes the locks of packages/operators from its pyproject.toml, with markers for every system and
// Python version. Pins stay where they still fit. Arguments go to uv: `npm run lock:python -- --upgrade-package pandas`.
import { execFileSync } from 'node:child_process'
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { extras, extrasInTests } from '../apps/worker/src/python/extras.ts'
import { supportedVersions } from '../apps/worker/src/python/interpreters.ts'
import { root } from './install.mjs'
import { ensurePython } from './python-env.mjs'

const operators = join(root, 'packages', 'operators')
const lockFile = (name) => join(operators, `requirements${name === 'base' ? '' : `-${name}`}.lock`)
const names = ['base', ...Object.keys(extras), 'test']
const header = '# Generated from pyproject.toml by `npm run lock:python`.'

// An outdated environment has uv too, and the locks that it would be updated from may be the broken ones.
const own = join(root, '.venv', 'bin', 'python')
const python = existsSync(own) ? own : (await ensurePython({ log: console.error })).python

function resolvePins(...options) {
  const compile = ['-m', 'uv', 'pip', 'compile', 'pyproject.toml', '--no-header', '--no-annotate']
  // With `fewest`, all Python versions get the same release where possible, so that they can load each other's models.
  const universal = ['--universal', '--python-version', supportedVersions[0], '--fork-strategy', 'fewest']
  const args = [...compile, ...universal, ...options]
  return execFileSync(python, args, { cwd: operators, encoding: 'utf8' }).match(/^\S+==.*$/gm)
}

const scratch = mkdtempSync(join(tmpdir(), 'celeriac-lock-'))
try {
  // One resolution of everything constrains each lock, so that any of them can be installed together.
  const everything = join(scratch, 'everything.txt')
  const current = names.map(lockFile).filter((file) => existsSync(file))
  writeFileSync(everything, current.map((file) => readFileSync(file, 'utf8')).join('\n'))
  resolvePins('--all-extras', '--output-file', everything, ...process.argv.slice(2))

  // Only Celery's own workers import Celery, so the environment of ours does without it.
  const excluded = join(scratch, 'excluded.txt')
  writeFileSync(excluded, 'celery\n')

  const pins = new Map()
  for (const name of names) {
    const extra = name === 'base' ? [] : ['--extra', name === 'spark-connect' ? 'spark' : name]
    const excludes = name === 'test' ? [] : ['--excludes', excluded]
    const installedWith = name === 'test' ? ['base', ...extrasInTests] : ['base']
    const inherited = new Set(installedWith.flatMap((each) => pins.get(each) ?? []))
    const resolved = resolvePins('--constraints', everything, ...extra, ...excludes)
    pins.set(
      name,
      resolved.filter((pin) => !inherited.has(pin)),
    )
  }
  // pyspark-client is plain Python, but is published only as source.
  pins.get('spark-connect').unshift('--no-binary pyspark-client')
  for (const [name, lines] of pins) writeFileSync(lockFile(name), `${[header, ...lines].join('\n')}\n`)
} finally {
  rmSync(scratch, { recursive: true, force: true })
}
