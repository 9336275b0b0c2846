// Python environments beside the project's own, for peers and platforms of tests and benchmarks. Some weigh more than a
// gigabyte, so they are kept in the user's cache, where every checkout with the same requirements finds them.
import { execFileSync } from 'node:child_process'
import { createHash } from 'node:crypto'
import { existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { homedir } from 'node:os'
import { join } from 'node:path'

/**
 * @param {string} name
 * @param {readonly string[]} requirements paths of requirements files
 * @param {() => string} findBase the interpreter to make it with
 * @returns {string} the interpreter; throws when pip cannot install what is required
 */
export function ensureSideEnvironment(
  name,
  requirements,
  findBase = () => process.env.CELERIAC_PYTHON ?? 'python3',
) {
  const hash = createHash('sha256')
  for (const file of requirements) hash.update(readFileSync(file))
  const cache = process.env.XDG_CACHE_HOME || join(homedir(), '.cache')
  const venv = join(cache, 'celeriac-tests', `${name}-${hash.digest('hex').slice(0, 12)}`)
  const python = join(venv, 'bin', 'python')
  const stamp = join(venv, '.celeriac-finished')
  if (existsSync(stamp) && existsSync(python)) return python
  console.error(`Making the Python environment ${venv}; this happens once …`)
  rmSync(venv, { recursive: true, force: true })
  const run = (file, args) => execFileSync(file, args, { stdio: ['ignore', 2, 2] })
  run(findBase(), ['-m', 'venv', venv])
  // Python compiles the few modules that it loads; pip would compile all of Spark and Ray.
  const pip = ['-m', 'pip', 'install', '--no-compile', '--quiet', '--disable-pip-version-check']
  run(python, [...pip, ...requirements.flatMap((file) => ['--requirement', file])])
  writeFileSync(stamp, '')
  return python
}
