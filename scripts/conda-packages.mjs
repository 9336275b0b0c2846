// Servers for slow tests and benchmarks, from conda-forge. They are kept in the user's cache, where every checkout finds
// them. `node scripts/conda-packages.mjs NAME` installs one set and prints its `bin` folder.
import { spawnSync } from 'node:child_process'
import { existsSync, rmSync, writeFileSync } from 'node:fs'
import { homedir } from 'node:os'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { findProgram } from './requirements.mjs'

const sets = {
  minio: ['minio-server=2025.01.20'],
  rabbitmq: ['rabbitmq-server=4.2.5'],
  kubernetes: ['kubernetes-server=1.34.3', 'etcd=3.4.16', 'kubernetes-helm=4.2.0'],
  actionlint: ['actionlint=1.7.12'],
  python39: ['python=3.9.23'],
  temporal: ['temporalio-cli=1.7.0'],
}

/**
 * @param {keyof typeof sets} name
 * @returns {string} the folder of its programs; throws if they cannot be installed
 */
export function ensureCondaPackages(name) {
  const cache = process.env.XDG_CACHE_HOME || join(homedir(), '.cache')
  const prefix = join(cache, 'celeriac-tests', sets[name][0].replace('=', '-'))
  const stamp = join(prefix, '.celeriac-finished')
  if (!existsSync(stamp)) {
    const listed = sets[name].join(', ')
    if (findProgram('micromamba') === null)
      throw new Error(`these tests need ${listed} from conda-forge: install micromamba and run them again`)
    console.error(`Installing ${listed} (micromamba); this happens once …`)
    rmSync(prefix, { recursive: true, force: true })
    const options = ['--quiet', '--yes', '--prefix', prefix, '--channel', 'conda-forge']
    const { status } = spawnSync('micromamba', ['create', ...options, ...sets[name]], {
      stdio: ['ignore', 2, 2],
    })
    if (status !== 0) throw new Error(`micromamba could not install ${listed}`)
    writeFileSync(stamp, '')
  }
  return join(prefix, 'bin')
}

if (import.meta.url === pathToFileURL(process.argv[1] ?? '').href)
  console.log(ensureCondaPackages(process.argv[2]))
