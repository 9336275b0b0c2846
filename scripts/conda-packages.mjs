// Servers for slow tests and benchmarks, from conda-forge. They are kept in the user's cache, where every checkout finds
// them. `node scripts/conda-packages.mjs NAME` installs one set and prints its `bin` folder.
import { spawnSync } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { existsSync, lstatSync, realpathSync, rmSync, symlinkSync, unlinkSync } from 'node:fs'
import { homedir } from 'node:os'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { findProgram } from './requirements.mjs'

const sets = {
  minio: ['minio-server=2025.01.20'],
  rabbitmq: ['rabbitmq-server=4.2.5'],
  mysql: ['mysql-server=9.6.0'],
  kubernetes: ['kubernetes-server=1.34.3', 'etcd=3.4.16', 'kubernetes-helm=4.2.0'],
  actionlint: ['actionlint=1.7.12'],
  python39: ['python=3.9.23'],
  temporal: ['temporalio-cli=1.7.0'],
}

/** A download can break off, and installations share micromamba's cache of packages. */
const maxAttempts = 3

/**
 * @param {keyof typeof sets} name
 * @returns {string} the folder of its programs; throws if they cannot be installed
 */
export function ensureCondaPackages(name) {
  const cache = process.env.XDG_CACHE_HOME || join(homedir(), '.cache')
  const stem = join(cache, 'celeriac-tests', sets[name][0].replace('=', '-'))
  const link = `${stem}.ready`
  if (!existsSync(link)) {
    // The link is left dangling if someone deletes its folder.
    if (lstatSync(link, { throwIfNoEntry: false }) && !existsSync(link)) unlinkSync(link)
    // Tests run side by side, and an installed prefix cannot be renamed. So each installs its own, and one link wins.
    const prefix = `${stem}-${randomBytes(4).toString('hex')}`
    installPackages(sets[name], prefix)
    try {
      symlinkSync(prefix, link)
    } catch (error) {
      rmSync(prefix, { recursive: true })
      if (!existsSync(link)) throw error
    }
  }
  return join(realpathSync(link), 'bin')
}

/**
 * @param {readonly string[]} packages
 * @param {string} prefix
 */
function installPackages(packages, prefix) {
  const listed = packages.join(', ')
  if (findProgram('micromamba') === null)
    throw new Error(`these tests need ${listed} from conda-forge: install micromamba and run them again`)
  console.error(`Installing ${listed} (micromamba); this happens once …`)
  const args = ['create', '--yes', '--prefix', prefix, '--channel', 'conda-forge', ...packages]
  for (let attempt = 1; attempt <= maxAttempts; attempt++) {
    // Its option --quiet would hide the errors too.
    const { status, signal, stderr } = spawnSync('micromamba', args, {
      stdio: ['ignore', 'ignore', 'pipe'],
      encoding: 'utf8',
    })
    if (status === 0) return
    console.error(`Attempt ${attempt} of ${maxAttempts} ended with ${signal ?? status}:\n${stderr}`)
    rmSync(prefix, { recursive: true, force: true })
  }
  throw new Error(`micromamba could not install ${listed}`)
}

if (import.meta.url === pathToFileURL(process.argv[1] ?? '').href)
  console.log(ensureCondaPackages(process.argv[2]))
