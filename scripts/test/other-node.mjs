// Fetches the other versions of Node.js that the tests run on from the npm registry, and keeps them in .cache.
// `node scripts/test/other-node.mjs [ci|full]` prints the path of each.
import { spawnSync } from 'node:child_process'
import { existsSync, mkdirSync, renameSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { root } from '../install.mjs'

const [oldest, current, newest] = ['20.19.0', '24.24.0', '26.15.1']
const versionsByTier = { ci: [oldest, current], full: [oldest, current, newest] }

/** The versions that repeat each tier's tests. A fault that neither end of the range shows is unlikely in between. */
export const repeatingVersions = { ci: [oldest, current], full: [oldest, newest] }

/**
 * @typedef {{ version: string, program: string, isNear: boolean }} OtherNode
 *   `isNear`: of the same major version as this one, so that little can differ
 * @param {{ tier?: keyof typeof versionsByTier, log?: (line: string) => void }} [options]
 * @returns {OtherNode[]} all but the version that this process has; ends the process where one cannot be fetched
 */
export function ensureOtherNodes({ tier = 'ci', log = console.error } = {}) {
  if (!Object.hasOwn(versionsByTier, tier)) throw new Error(`the tier must be ci or full, not ${tier}`)
  const lineOf = (version) => version.split('.', 2).join('.')
  const majorOf = (version) => version.split('.', 1)[0]
  return versionsByTier[tier]
    .filter((version) => lineOf(version) !== lineOf(process.versions.node))
    .map((version) => ({
      version,
      program: ensureNode(version, log),
      isNear: majorOf(version) === majorOf(process.versions.node),
    }))
}

function ensureNode(version, log) {
  const system = `${process.platform === 'win32' ? 'win' : process.platform}-${process.arch}`
  const name = system === 'darwin-arm64' ? `node-bin-${system}` : `node-${system}`
  const folder = join(root, '.cache', 'node', version)
  const program = join(
    folder,
    'node_modules',
    name,
    'bin',
    process.platform === 'win32' ? 'node.exe' : 'node',
  )
  if (existsSync(program)) return program
  log(`Fetching Node.js ${version} (npm install ${name}) …`)
  const draft = `${folder}.${process.pid}`
  mkdirSync(draft, { recursive: true })
  const args = ['install', '--prefix', draft, '--no-save', '--no-package-lock', '--no-audit', '--no-fund']
  const { status } = spawnSync('npm', [...args, `${name}@${version}`], { stdio: ['ignore', 2, 2] })
  if (status !== 0) {
    rmSync(draft, { recursive: true, force: true })
    console.error(
      `Node.js ${version} could not be fetched from the npm registry: npm install ${name}@${version}`,
    )
    process.exit(69)
  }
  rmSync(folder, { recursive: true, force: true })
  renameSync(draft, folder)
  return program
}

if (import.meta.url === pathToFileURL(process.argv[1] ?? '').href) {
  for (const { program } of ensureOtherNodes({ tier: process.argv[2] })) console.log(program)
}
